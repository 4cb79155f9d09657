package notification

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for receivers, notifications and the mail server.
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{receivers(a), notifications(a), mailServer(a)}
}
