package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func nodeDrain(a *command.App) *cobra.Command {
	var r command.Output
	var wait bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "drain NODE",
		Short: "Move all work and data away from a node",
		Long: `Move all work and data away from a node. It finishes what is running and gets nothing new,
and other nodes take over its clients immediately. Its repositories are copied to other
storages; it drops each one when another complete copy exists.

A manager, or a node through which SEP sesam servers are reached, finishes its transfers to
these servers and refuses new ones. A SEP sesam server itself keeps its tasks and backups.

With --wait, the command returns when nothing is left. To see what a node still has, run:
bcm node impact NODE`,
		Args: usage.Args("NODE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("timeout") && (timeout <= 0 || !wait) {
				return usage.Errorf("--timeout needs --wait, and a time such as 90s or 2h")
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			n, data, err := command.Decode[client.Node](g.API.DrainNode(cmd.Context(), args[0], nil))
			if err != nil {
				return err
			}
			if n.Server != nil {
				return r.Write(cmd, data, "server %s is in mode draining, but nothing moves: its clients, tasks and "+
					"backups stay on it, and its schedules still run; to reactivate it: bcm node mode %[1]s active",
					args[0])
			}
			if n.Reason != "" && !wait {
				fmt.Fprintln(cmd.ErrOrStderr(), format.Line(n.Reason))
			}

			warnOfWaitingWork(cmd, g, args[0])
			warnOfClosedProxy(cmd, g, n)
			if !wait {
				return r.Write(cmd, data, "node %s is draining; to reactivate it: bcm node mode %[1]s active", args[0])
			}
			if data, err = awaitDrained(a, cmd, g, args[0], timeout); err != nil {
				return err
			}

			if slices.Contains(n.Roles, fsm.RoleManager) {
				return r.Write(cmd, data, "node %s is drained: nothing runs on it; "+
					"to reactivate it: bcm node mode %[1]s active", args[0])
			}

			return r.Write(cmd, data, "node %s is drained: nothing runs on it, and it has no data", args[0])
		},
	}

	cmd.Flags().BoolVar(&wait, "wait", false, "wait until no work, no transfer and no data is left")
	cmd.Flags().DurationVar(&timeout, "timeout", 0, "with --wait: exit with 3 after this time; the drain goes on")
	r.Flags(cmd)
	return cmd
}

// awaitDrained waits until a node has nothing left, and returns the node. It prints what is left whenever that
// changes. A limit of 0 means none.
func awaitDrained(
	a *command.App,
	cmd *cobra.Command,
	g *command.Grid,
	ref string,
	limit time.Duration,
) (node json.RawMessage, err error) {
	last, start := "", time.Now()
	err = a.Poll(cmd.Context(), cmd.ErrOrStderr(), func() (bool, error) {
		n, data, err := g.Node(cmd.Context(), ref)
		switch node = data; {
		case err != nil:
			return false, err
		case n.Mode != string(fsm.Draining):
			return false, fmt.Errorf("node %s is now in mode %s and no longer draining", ref, n.Mode)
		case n.Drained:
			return true, nil
		}

		left := leftText(n)
		if limit > 0 && time.Since(start) >= limit {
			return false, usage.Unmetf("node %s is still draining after %v: %s; see bcm node impact %[1]s",
				ref, limit, left)
		}
		if left != last {
			fmt.Fprintln(cmd.ErrOrStderr(), left)
		}

		last = left
		return false, nil
	})

	return node, err
}

func leftText(n client.Node) string {
	switch {
	case n.Running > 0:
		return format.Plural(int(n.Running), "run") + " left"
	case mayHaveTransfers(n.Transfers):
		return "waiting for " + format.Line(n.Transfers.Summary)
	case n.Reason != "":
		return "nothing is running, but data is left: " + format.Line(n.Reason)
	}

	return "nothing is running; its clients and data are moving to other nodes"
}

func mayHaveTransfers(t *client.OpenTransfers) bool {
	return t != nil && (t.Count == nil || *t.Count > 0)
}

// transfersText returns the number of transfers, and a line for each group.
func transfersText(a *command.App, t *client.OpenTransfers) string {
	if t == nil {
		return ""
	}

	lines := []string{t.Summary}
	for _, g := range t.Groups {
		lines = append(lines, fmt.Sprintf("%d from %s to %s (%s), since %s",
			g.Count, g.Manager, cmp.Or(g.Server, "the leader"), g.Way, a.Time(g.Since)))
	}

	return strings.Join(lines, "\n")
}

// warnOfClosedProxy warns if a draining manager was the last one that took transfers.
func warnOfClosedProxy(cmd *cobra.Command, g *command.Grid, n client.Node) {
	if n.Transfers == nil || !slices.Contains(n.Roles, fsm.RoleManager) {
		return
	}

	c, _, err := command.Decode[client.ClusterState](g.API.GetCluster(cmd.Context(), nil))
	takesOver := func(p client.ManagerProxy) bool {
		isHealthy := func(m client.Member) bool { return m.Name == p.Manager && m.Healthy }
		return !p.Draining && slices.ContainsFunc(c.Members, isHealthy)
	}

	if err == nil && !slices.ContainsFunc(format.Value(c.Proxies), takesOver) {
		fmt.Fprintln(cmd.ErrOrStderr(),
			"No other manager is active. Until one is, clients can't reach SEP sesam servers through the cluster.")
	}
}

// warnOfTransfers names the managers that a restart would disturb, and those that were left draining.
func warnOfTransfers(to io.Writer, proxies []client.ManagerProxy) {
	for _, p := range proxies {
		switch name := format.Line(p.Manager); {
		case p.Draining:
			fmt.Fprintf(to, "%s is draining; after its restart: bcm node mode %[1]s active\n", name)
		case format.Value(p.Transfers.Count) > 0:
			fmt.Fprintf(to, "%s carries %s; before you restart it: bcm node drain %[1]s --wait\n",
				name, format.Line(p.Transfers.Summary))
		case p.Transfers.Count == nil:
			fmt.Fprintf(to, "%s carries %s\n", name, format.Line(p.Transfers.Summary))
		}
	}
}

// unfinishedDrains describes the draining managers that may still have transfers.
func unfinishedDrains(c client.ClusterState) (all []string) {
	for _, p := range format.Value(c.Proxies) {
		if p.Draining && mayHaveTransfers(&p.Transfers) {
			all = append(all, p.Manager+" is draining and still has "+p.Transfers.Summary)
		}
	}

	return all
}
