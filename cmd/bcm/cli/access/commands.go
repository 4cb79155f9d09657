package access

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for users, groups, access lists, tokens, approvals and logins.
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{
		login(a), logout(a), whoami(a), users(a), groups(a), acls(a), tokens(a), approvals(a),
		sessions(a), factors(a), providers(a),
	}
}
