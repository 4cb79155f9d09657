package report

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns status, history, upcoming and report.
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{status(a), history(a), upcoming(a), report(a)}
}

// selection has the flags that limit a command to some clients.
type selection struct{ clients, labels, origins []string }

func (s *selection) flags(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&s.clients, "client", nil, "only this client; may be repeated")
	cmd.Flags().StringSliceVar(&s.labels, "label", nil, command.LabelHelp)
}

func (s *selection) originFlag(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&s.origins, "origin", nil, "only this origin: cluster, or a SEP sesam server")
}

// nonEmpty returns the value of a parameter, or nil to leave it out.
func nonEmpty(values []string) *[]string {
	if len(values) == 0 {
		return nil
	}
	return &values
}
