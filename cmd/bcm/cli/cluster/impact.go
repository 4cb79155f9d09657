package cluster

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/sesam"
)

func nodeImpact(a *command.App) *cobra.Command {
	return command.Show(a, command.Object[client.Impact]{
		Use:     "impact NODE",
		Short:   "Show what depends on a node, and what would be lost if it failed",
		Request: command.ByRef(command.API.GetNodeImpact),
		Fields:  impactFields,
	})
}

func impactFields(a *command.App, i client.Impact) []format.Field {
	if i.Server != nil {
		return serverImpactFields(a, i)
	}

	vote := ""
	switch {
	case format.Value(i.OnlyVoter):
		vote = "stops without this node, the only manager with a vote\n" +
			"to pass the vote on: bcm operator raft transfer-leadership MANAGER"
	case format.Value(i.NeededForMajority):
		vote = "stops without this node, because the other managers are no majority"
	case format.Value(i.Spare):
		vote = "goes on without this node, a spare manager"
	}

	return []format.Field{
		{"Node", i.Node},
		{"Cluster", vote},
		{"Clients", listOrDash(i.Clients)},
		{"No other backup manager for", listOrDash(i.WithoutRunner)},
		{"Backups would wait for", listOrDash(i.Waiting)},
		{"Drills would wait for", strings.Join(format.Value(i.DrillTasks), ", ")},
		{"No other storage for", strings.Join(format.Value(i.LosingCopy), ", ")},
		{"Only complete copy of", listOrDash(repositoriesAtRisk(i))},
		{"Data stays in bucket", format.Value(i.Bucket)},
		{"Only way to servers", listOrDash(i.Servers)},
		{"Would cut", transfersText(a, i.Transfers)},
		{"Running", strings.Join(append(i.Backups, i.Jobs...), "\n")},
	}
}

func serverImpactFields(a *command.App, i client.Impact) []format.Field {
	var clients, lost, stuck []string
	for _, c := range i.Server.Clients {
		last := "no known backup"
		if c.BackedUpAt != nil {
			last = "last backup " + a.Ago(*c.BackedUpAt)
		}

		clients = append(clients, fmt.Sprintf("%s: %s, %s", c.Name, format.Plural(c.Tasks, "task"), last))
		if c.Lost {
			lost = append(lost, c.Name)
		}
		if len(c.Blockers) > 0 {
			stuck = append(stuck, c.Name+": "+strings.Join(c.Blockers, "; "))
		}
	}

	return []format.Field{
		{"Node", i.Node},
		{"Summary", sesam.LeftText(*i.Server)},
		{"Clients", strings.Join(clients, "\n")},
		{"Can't move", strings.Join(stuck, "\n")},
		{"Lost by the server", strings.Join(lost, ", ")},
		{"Deleted, but kept", strings.Join(i.Server.Deleted, ", ")},
		{"Moved, but not stopped", format.NonZero(i.Server.Unstopped, countClients)},
		{"Would cut", transfersText(a, i.Transfers)},
	}
}

func countClients(n int64) string { return format.Plural(n, "client") }

// forgottenText says what the cluster forgets with a SEP sesam server. It returns "" for other nodes.
func forgottenText(cmd *cobra.Command, g *command.Grid, ref string) string {
	i, _, _ := command.Decode[client.Impact](g.API.GetNodeImpact(cmd.Context(), ref, nil)) // it needs another right
	if i.Server == nil || len(i.Clients) == 0 {
		return ""
	}

	text := fmt.Sprintf("bcm forgets the definitions and results of its %s (%s)",
		format.Plural(len(i.Clients), "client"), format.Short(strings.Join(i.Clients, ", "), 200))
	if i.Server.Unstopped > 0 {
		text += ", and won't stop the old tasks of " + format.Plural(i.Server.Unstopped, "moved client")
	}

	return text + ". The server's accounts keep working, and bcm no longer renews its certificate"
}

// warnOfWaitingWork names the backups, drills and servers that don't move away from a draining node.
func warnOfWaitingWork(cmd *cobra.Command, g *command.Grid, ref string) {
	i, _, _ := command.Decode[client.Impact](g.API.GetNodeImpact(cmd.Context(), ref, nil)) // it needs another right
	warn := func(what, flag string, names []string) {
		if len(names) > 0 {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s wait for this node: %s\nTo move them: bcm task update TASK %s NODE\n",
				what, format.Line(strings.Join(names, ", ")), flag)
		}
	}

	warn("Backups of these clients", "--node", i.WithoutRunner)
	warn("The drills of these tasks", "--drill-node", format.Value(i.DrillTasks))
	if clients := format.Value(i.LosingCopy); len(clients) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "The drain ends only when another storage can take the copies of: %s\n",
			format.Line(strings.Join(clients, ", ")))
	}
	if len(i.Servers) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "New transfers to these servers are refused until the node is active: %s\n",
			format.Line(strings.Join(i.Servers, ", ")))
	}
}

// repositoriesAtRisk lists the repositories that would lose data, with their clients.
func repositoriesAtRisk(i client.Impact) []string {
	var all []string
	for _, o := range i.OnlyCopies {
		all = append(all, fmt.Sprintf("%s (of %s%s)", o.Repository, strings.Join(o.Clients, ", "), describeKept(o)))
	}
	return all
}

// describeKept says how many backups of a repository other storages have, "" if they have none.
func describeKept(o client.OnlyCopies) string {
	listed, onlyHere := format.Value(o.Backups), format.Value(o.OnlyHere)
	switch onlyHere {
	case listed:
		return ""
	case 0:
		return "; only data that the cluster does not list may be missing elsewhere"
	}

	return fmt.Sprintf("; %d of %d backups only here", onlyHere, listed)
}

func listOrDash(names []string) string {
	if len(names) == 0 {
		return "-"
	}
	return strings.Join(names, ", ")
}
