package access

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func userExplain(a *command.App) *cobra.Command {
	var asJSON bool
	var object string
	cmd := &cobra.Command{
		Use:   "explain USER RIGHT",
		Short: "Explain why a user has a right, or lacks it",
		Long: `Explain why a user has a right, or lacks it: which group grants it, or what is missing.
The exit code is 3 if the user does not have the right.`,
		Example: "  bcm user explain ada backups:run",
		Args:    usage.Args("USER", "RIGHT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := a.Grid()
			if err != nil {
				return err
			}

			query := &client.ExplainAccessParams{User: &args[0], Right: args[1], Object: command.Optional(object)}
			x, data, err := command.Decode[client.Explanation](g.API.ExplainAccess(cmd.Context(), query))
			if err != nil {
				return err
			}

			return printExplanation(cmd, x, data, asJSON)
		},
	}

	cmd.Flags().StringVar(&object, "object", "", "check the right for this object, such as tasks/web")
	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func printExplanation(cmd *cobra.Command, x client.Explanation, data []byte, asJSON bool) error {
	if asJSON {
		if err := format.JSON(cmd.OutOrStdout(), json.RawMessage(data)); err != nil {
			return err
		}
	}

	if !x.Allowed {
		return usage.Unmetf("%s", x.Text)
	}
	if !asJSON {
		fmt.Fprintln(cmd.OutOrStdout(), format.Line(x.Text))
	}

	return nil
}
