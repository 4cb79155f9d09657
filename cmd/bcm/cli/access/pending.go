package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// A command waits for SEP sesam servers to get a change. It waits longer if its exit code depends on that.
const (
	pendingChecks = 20
	endingChecks  = 75
	pendingPause  = 200 * time.Millisecond
)

// namePending makes a command that changes users say on which SEP sesam servers the change has not
// taken effect. A command without arguments changes its own user.
func namePending(a *command.App, cmd *cobra.Command) *cobra.Command {
	return namePendingOf(a, cmd, nil)
}

// userRemove reads each user before the removal, because the accounts can't be asked for afterwards.
func userRemove(a *command.App) *cobra.Command {
	before := map[string]client.User{}

	return namePendingOf(a, command.Remove(a, command.Removal{
		Noun:     "user",
		Request:  command.ByRef(command.API.RemoveUser),
		Short:    "Remove a user with all sessions and tokens",
		Question: "remove user %s with all sessions and tokens",
		Check: func(cmd *cobra.Command, _ *command.Grid, ref string) error {
			before[ref] = currentUser(a, cmd, ref)
			return nil
		},
	}), before)
}

func namePendingOf(a *command.App, cmd *cobra.Command, before map[string]client.User) *cobra.Command {
	cmd.PostRunE = func(cmd *cobra.Command, refs []string) error {
		if len(refs) == 0 {
			refs = []string{""}
		}

		checks := 0
		var unended []string
		for _, ref := range refs {
			removed := before[ref]
			ref = cmp.Or(removed.Name, ref)
			u := currentUser(a, cmd, ref)
			for ; isWorthWaiting(cmd, u, checks); checks++ {
				if checks == pendingChecks {
					fmt.Fprintln(cmd.ErrOrStderr(), format.Line("waiting for "+strings.Join(awaited(u), ", ")))
				}
				if backoff.Sleep(cmd.Context(), pendingPause) != nil {
					break
				}
				u = currentUser(a, cmd, ref)
			}

			servers := awaited(u)
			if len(servers) > 0 {
				warnAbout(cmd, u, pendingText(u, servers))
			}

			unended = append(unended, unendedAccounts(cmd, u, servers)...)
			if removed.Name != "" {
				u = removed
				unended = append(unended, unendedAccounts(cmd, u, nil)...)
			}

			warnOfAccounts(cmd, u, servers)
			warnOfTokens(cmd, u)
		}

		if len(unended) > 0 && endsAccounts(cmd) {
			return usage.Unmetf("these accounts may still work: %s", strings.Join(table.SortedSet(unended), ", "))
		}

		return nil
	}

	return cmd
}

func endsAccounts(cmd *cobra.Command) bool { return cmd.Name() == "disable" || cmd.Name() == "remove" }

func isWorthWaiting(cmd *cobra.Command, u client.User, checks int) bool {
	servers := awaited(u)
	if len(servers) == 0 || u.Sync == "reserved" {
		return false
	}

	isAboutToEnd := func(a client.Account) bool { return a.Unended == nil && isAwaited(a, servers) }

	return checks < pendingChecks ||
		checks < endingChecks && endsAccounts(cmd) && slices.ContainsFunc(u.Accounts, isAboutToEnd)
}

// isAwaited reports whether a pending server has yet to disable an account, or to confirm that it is disabled.
func isAwaited(a client.Account, pending []string) bool {
	return slices.Contains(pending, a.Server) && (a.Enabled || !a.Differs)
}

// awaited returns the pending servers that may still get a change without a person's help.
func awaited(u client.User) []string {
	return slices.DeleteFunc(slices.Clone(format.Value(u.Pending)), func(server string) bool {
		return slices.ContainsFunc(u.Accounts, func(a client.Account) bool {
			return a.Server == server && (a.State == "unknown" || format.Value(a.Blocks))
		})
	})
}

// unendedAccounts returns the accounts that should have ended, but may still work. One that is the server's own
// belongs to another person.
func unendedAccounts(cmd *cobra.Command, u client.User, pending []string) (all []string) {
	for _, a := range u.Accounts {
		mayWork := a.Unended != nil || isAwaited(a, pending)
		if mayWork && a.State != "local" && shouldEnd(cmd, u, a) {
			all = append(all, a.Name+" on "+a.Server)
		}
	}

	return all
}

// warnOfAccounts names the accounts that a command can't reach. The pending servers have been named already.
func warnOfAccounts(cmd *cobra.Command, u client.User, pending []string) {
	for _, a := range u.Accounts {
		switch ends := shouldEnd(cmd, u, a) && a.Unended != nil; {
		case ends && (a.State == "unknown" || !a.Enabled):
			warnAbout(cmd, u, "an account may still work on "+a.Server+", because "+*a.Unended+"; check it there")
		case ends && (a.State != "linked" || !slices.Contains(pending, a.Server)):
			warnAbout(cmd, u, "the account "+a.Name+" still works on "+a.Server+", because "+*a.Unended)
		case a.State == "unknown" && a.Managed:
			warnAbout(cmd, u, "not in effect on "+a.Server+", because "+format.Value(a.Reason))
		case format.Value(a.Blocks) && cmd.Name() != "remove":
			warnAbout(cmd, u, fmt.Sprintf("no account on %s, which has its own %s; decide with: "+
				"bcm server sync resolve user %s --link %s (one person) or --local %s (two)",
				a.Server, a.Name, advice.Quote(u.Name), advice.Quote(a.Server), a.Server))
		}
	}
}

// warnOfTokens names the tokens of other users whose secret a leaver has seen. Scripts may depend on them.
func warnOfTokens(cmd *cobra.Command, u client.User) {
	if u.Enabled && cmd.Name() != "remove" {
		return
	}

	for _, t := range format.Value(u.CreatedTokens) {
		warnAbout(cmd, u, fmt.Sprintf("the token %q that they have created for %s still works; "+
			"replace it, and then run: bcm token revoke --api %s", cmp.Or(t.Name, t.Id), t.User, t.Id))
	}
}

// shouldEnd reports whether the person who runs a command expects that an account no longer works.
func shouldEnd(cmd *cobra.Command, u client.User, a client.Account) bool {
	belongs := false
	for _, s := range u.Servers {
		if s.Server == a.Server && s.Enabled != nil {
			return !*s.Enabled
		}
		belongs = belongs || s.Server == a.Server || s.Server == fsm.AllServers
	}

	return cmd.Name() == "remove" || !u.Enabled || !belongs && a.State == "linked"
}

func warnAbout(cmd *cobra.Command, u client.User, text string) {
	fmt.Fprintln(cmd.ErrOrStderr(), format.Line("warning: user "+u.Name+": "+text))
}

// currentUser returns a user, or the caller for "". A removed user is found while a server has it. The
// result is empty after an error, because the change itself has succeeded.
func currentUser(a *command.App, cmd *cobra.Command, ref string) client.User {
	if ref == "" {
		me, _, _ := command.Decode[client.Me](a.API().GetMe(cmd.Context(), nil))
		return me.User
	}

	u, _, _ := command.Decode[client.User](a.API().GetUser(cmd.Context(), ref, nil))
	return u
}

// pendingText names the servers on which a user is not known to be as in the cluster.
func pendingText(u client.User, pending []string) string {
	servers := strings.Join(pending, ", ")
	if u.Sync == "reserved" {
		return "changes have no effect on " + servers + ", where the account of this name is the server's own"
	}

	return "not in effect yet on " + servers + "; to see why, run: bcm server sync status"
}
