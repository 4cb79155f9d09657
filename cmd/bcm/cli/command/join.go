package command

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
)

// PrintJoin prints the line with which a machine joins: the one that also installs bcm, if the manager has one. With
// the flags of [Output], it prints the JSON in data, or the token.
func (a *App) PrintJoin(cmd *cobra.Command, made client.MadeJoinToken, data []byte, machine string) error {
	out := cmd.OutOrStdout()
	line := cmp.Or(format.Value(made.InstallCommand), made.ServiceCommand)

	switch {
	case cmd.Flag("json").Value.String() == "true":
		return format.JSON(out, json.RawMessage(data))
	case cmd.Flag("quiet").Value.String() == "true":
		line = made.Token
	default:
		fmt.Fprintf(cmd.ErrOrStderr(), "valid until %s; run this as root on %s:\n", a.Time(made.ExpiresAt), machine)
	}

	_, err := fmt.Fprintln(out, format.Clean(line))
	return err
}
