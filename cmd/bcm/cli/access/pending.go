package access

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/internal/backoff"
)

// A command waits this long for SEP sesam servers to get a change.
const (
	pendingChecks = 20
	pendingPause  = 200 * time.Millisecond
)

// namePending makes a command that changes users say on which SEP sesam servers the change has not
// taken effect. A command without arguments changes its own user.
func namePending(a *command.App, cmd *cobra.Command) *cobra.Command {
	cmd.PostRun = func(cmd *cobra.Command, refs []string) {
		if len(refs) == 0 {
			refs = []string{""}
		}

		checks := 0
		for _, ref := range refs {
			u := currentUser(a, cmd, ref)
			for ; u.Pending != nil && u.Sync != "reserved" && checks < pendingChecks; checks++ {
				if backoff.Sleep(cmd.Context(), pendingPause) != nil {
					break
				}
				u = currentUser(a, cmd, ref)
			}

			if u.Pending != nil {
				fmt.Fprintln(cmd.ErrOrStderr(), format.Line("warning: user "+u.Name+": "+pendingText(u)))
			}
		}
	}

	return cmd
}

// currentUser returns a user, or the caller for "". A removed user is found while a server has it. The
// result is empty after an error, because the change itself has succeeded.
func currentUser(a *command.App, cmd *cobra.Command, ref string) client.User {
	if ref == "" {
		me, _, _ := command.Decode[client.Me](a.API(cmd).GetMe(cmd.Context(), nil))
		return me.User
	}

	u, _, _ := command.Decode[client.User](a.API(cmd).GetUser(cmd.Context(), ref, nil))
	return u
}

// pendingText names the servers on which a user is not known to be as in the cluster.
func pendingText(u client.User) string {
	servers := strings.Join(format.Value(u.Pending), ", ")
	if u.Sync == "reserved" {
		return "changes have no effect on " + servers + ", where the account of this name is the server's own"
	}

	return "not in effect yet on " + servers + "; to see why, run: bcm sync status"
}
