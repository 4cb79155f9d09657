package command

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// Object describes a show command.
type Object[T any] struct {
	Noun       string // "node"
	Use, Short string // derived from Noun when empty
	Request    Request
	Fields     func(a *App, row T) []format.Field
}

// Show returns a show command.
func Show[T any](a *App, s Object[T]) *cobra.Command {
	var asJSON bool
	use := cmp.Or(s.Use, "show "+strings.ToUpper(s.Noun))
	cmd := &cobra.Command{
		Use:   use,
		Short: cmp.Or(s.Short, "Show one "+s.Noun+", given by name or ID"),
		Args:  usage.Args(strings.Fields(use)[1:]...),
		RunE: func(cmd *cobra.Command, args []string) error {
			data, err := Read(s.Request(cmd.Context(), a.API(), strings.Join(args, "")))
			if err != nil {
				return err
			}
			return PrintObject(a, cmd, asJSON, data, s.Fields)
		},
	}

	JSONFlag(cmd, &asJSON)
	return cmd
}
