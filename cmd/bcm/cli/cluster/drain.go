package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/sesam"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func nodeDrain(a *command.App) *cobra.Command {
	var r command.Output
	var f sesam.MoveFlags
	var to string
	cmd := &cobra.Command{
		Use:   "drain NODE",
		Short: "Move all work and data away from a node",
		Long: `Move all work and data away from a node. It finishes what is running and gets nothing new,
and other nodes take over its clients immediately. Its repositories are copied to other
storages; it drops each one when another complete copy exists.

A manager, or a node through which SEP sesam servers are reached, finishes its transfers to
these servers and refuses new ones.

The clients of a SEP sesam server move only with --to, also if it is dead; see "bcm server move".
Its savesets stay. With its own name after --to, it gets back the clients that it has lost.

With --wait, the command returns when nothing is left. To see what a node still has, run:
bcm node impact NODE`,
		Example: "  bcm storage drain storage-1 --wait\n" +
			"  bcm server drain sesam-1 --to sesam-2 --pool DISK=DISK2 --wait",
		Args: usage.Args("NODE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.Check(cmd, "to", cmd.Flags().Changed("to")); err != nil {
				return err
			}
			if cmd.Flags().Changed("to") {
				return f.Move(a, cmd, client.MoveInput{From: &args[0], To: to}, r)
			}

			return drain(a, cmd, args[0], f, r)
		},
	}

	cmd.Flags().StringVar(&to, "to", "", "SEP sesam server that gets the clients of this one")
	command.FlagNoun(cmd, "to", "node")
	f.Add(cmd, "no work, no transfer and no data is left")
	r.Flags(cmd)

	return cmd
}

func drain(a *command.App, cmd *cobra.Command, ref string, f sesam.MoveFlags, r command.Output) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	n, data, err := command.Decode[client.Node](g.API.DrainNode(cmd.Context(), ref, nil))
	if err != nil {
		return err
	}
	if n.Server != nil && f.Wait && !n.Drained {
		return usage.Unmetf("server %s is in mode draining, but %s; to reactivate it: bcm server mode %[1]s active",
			ref, n.Reason)
	}
	if n.Server != nil {
		return r.Write(cmd, data, "server %s is in mode draining: %s; to reactivate it: bcm server mode %[1]s active",
			ref, n.Reason)
	}
	if n.Reason != "" && !f.Wait {
		fmt.Fprintln(cmd.ErrOrStderr(), format.Line(n.Reason))
	}

	warnOfWaitingWork(cmd, g, ref)
	warnOfClosedProxy(cmd, g, n)
	if !f.Wait {
		return r.Write(cmd, data, "node %s is draining; to reactivate it: bcm node mode %[1]s active", ref)
	}
	if data, err = awaitDrained(a, cmd, g, ref, f.Timeout); err != nil {
		return err
	}

	if slices.Contains(n.Roles, fsm.RoleManager) {
		return r.Write(cmd, data, "node %s is drained: nothing runs on it; "+
			"to reactivate it: bcm node mode %[1]s active", ref)
	}

	var drained client.Node
	if json.Unmarshal(data, &drained) == nil && len(format.Value(drained.OldCopies)) > 0 {
		return r.Write(cmd, data, "node %s is drained: nothing runs on it, and no backup needs its old copies", ref)
	}

	return r.Write(cmd, data, "node %s is drained: nothing runs on it, and it has no data", ref)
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
			fmt.Fprintf(to, "%s is draining; after its restart: bcm node mode %s active\n", name, advice.Quote(name))
		case format.Value(p.Transfers.Count) > 0:
			fmt.Fprintf(to, "%s carries %s; before you restart it: bcm node drain %s --wait\n",
				name, format.Line(p.Transfers.Summary), advice.Quote(name))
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
