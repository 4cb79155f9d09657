package progress

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Preview runs a dry run before a confirmation prompt, and returns its result. Like the prompt, the
// description goes to standard error, because standard output is for the job that follows.
func Preview(a *command.App, cmd *cobra.Command, j Job, body command.Changes, describe func(Run) string) (Run, error) {
	defer cmd.SetOut(cmd.OutOrStdout())

	cmd.SetOut(cmd.ErrOrStderr())

	var result Run
	err := Start(a, cmd, j, body, true, &command.Output{}, func(r Run) string {
		result = r
		return describe(r)
	})

	return result, err
}
