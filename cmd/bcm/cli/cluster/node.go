package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/sesam"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func nodes(a *command.App) *cobra.Command {
	return usage.Group("node", "Manage the nodes of the grid",
		nodeAdd(a), nodeList(a, anyNode), nodeShow(a, anyNode), sesam.UpdateCommand(a), nodeMode(a), nodeDrain(a),
		nodeImpact(a), nodeRemove(a, anyNode), nodeFiles(a), nodeEvents(a), nodeAccept(a))
}

func nodeList(a *command.App, k nodeKind) *cobra.Command {
	var filter client.ListNodesParams
	listing := command.Listing[client.Node]{
		Noun:    k.noun + "s",
		Request: command.Query(command.API.ListNodes, &filter),
		Columns: k.columns,
		ID:      func(n client.Node) string { return n.Id },
		Filters: []command.Filter{
			command.TextFilter(&filter.Status, "status", "filter by status",
				"joining", "online", "degraded", "offline", "left", "disabled"),
			command.TextFilter(&filter.Mode, "mode", "filter by mode", append(modes(), clusterModes()...)...),
			command.YesNoFilter(&filter.Enabled, "enabled", "false: only disabled servers; true: only other nodes"),
			command.TextFilter(&filter.Site, "site", "filter by site"),
			command.LabelFilter(&filter.Label),
		},
	}

	if k.role == "" {
		listing.Filters = append(listing.Filters,
			command.TextFilter(&filter.Role, "role", "filter by role", fsm.Roles()...))
	} else {
		filter.Role = &[]string{k.role}
	}

	return command.List(a, listing)
}

func nodeShow(a *command.App, k nodeKind) *cobra.Command {
	return sesam.WarnOfMissed(a, command.Show(a, command.Object[client.Node]{
		Noun:    k.noun,
		Request: command.ByRef(command.API.GetNode),
		Fields:  nodeFields,
	}))
}

func modes() []string {
	return []string{string(fsm.Active), string(fsm.Draining), string(fsm.Maintenance)}
}

func nodeColumns(a *command.App) []format.Column[client.Node] {
	return []format.Column[client.Node]{
		{Title: "name", Cell: func(n client.Node) string { return n.Name }},
		{Title: "roles", Cell: func(n client.Node) string { return strings.Join(n.Roles, ",") }},
		{
			Title:    "status",
			Cell:     func(n client.Node) string { return n.Status },
			IsStatus: true,
		},
		{
			Title:    "mode",
			Cell:     func(n client.Node) string { return n.Mode },
			IsStatus: true,
		},
		{Title: "site", Cell: func(n client.Node) string { return n.Site }},
		{Title: "address", Cell: func(n client.Node) string { return n.Address }},
		{Title: "version", Cell: func(n client.Node) string { return n.Version }},
		{
			Title:      "running",
			Cell:       func(n client.Node) string { return cmp.Or(runningText(n, "%d/%d"), loadText(n)) },
			AlignRight: true,
		},
		{Title: "last seen", Cell: func(n client.Node) string { return lastSeenText(a, n) }},
	}
}

// lastSeenText returns when an offline node was last online.
func lastSeenText(a *command.App, n client.Node) string {
	if n.Status == string(fsm.Online) || n.Status == string(fsm.Degraded) {
		return "now"
	}
	return a.Ago(format.Value(n.LastSeen))
}

// runningText returns the number of running backups and jobs of a backup manager, and its maximum.
func runningText(n client.Node, format string) string {
	if !slices.Contains(n.Roles, fsm.RoleBackupManager) {
		return ""
	}
	return fmt.Sprintf(format, n.Running, n.Slots)
}

// loadText returns the scheduled tasks of a SEP sesam server, and the size of their full backups.
func loadText(n client.Node) string {
	if n.Server == nil {
		return ""
	}
	return format.Plural(format.Value(n.Server.ScheduledTasks), "task") + ", " +
		format.Size(format.Value(n.Server.FullBytes))
}

// storageText returns how much data a storage has.
func storageText(n client.Node) string {
	if format.Value(n.Capacity.Unlimited) {
		return format.Size(n.Capacity.Used) + " in blobs; no limit"
	}
	if n.Capacity.Total == 0 {
		return ""
	}
	return fmt.Sprintf("%s in blobs; %s of %s free",
		format.Size(n.Capacity.Used), format.Size(n.Capacity.Free), format.Size(n.Capacity.Total))
}

func nodeFields(a *command.App, n client.Node) []format.Field {
	return slices.Concat([]format.Field{
		{"Name", n.Name},
		{"ID", n.Id},
		{"Roles", strings.Join(n.Roles, ", ")},
		{"Status", format.WithReason(n.Status, n.Reason)},
		{"Gossip", format.Value(n.Gossip)},
		{"Mode", modeText(n)},
		{"Site", n.Site},
		{"Labels", format.Labels(n.Labels)},
		{"Address", n.Address},
		{"Machine", machineText(n)},
		{"Version", n.Version},
		{"Running", runningText(n, "%d of %d")},
		{"Load", loadText(n)},
		{"Backups written at once", format.AtMost(n.Parallel)},
		{"Storage", storageText(n)},
		{"Bucket", format.Value(n.Bucket).Name},
		{"Old copies", a.OldCopiesText(format.Value(n.OldCopies)...)},
		{"Unknown repositories", command.UnknownDataText(n.UnknownRepositories)},
		{"Last seen", lastSeenText(a, n)},
		{"Carries", transfersText(a, n.Transfers)},
		{"Tunnels to", strings.Join(format.Value(n.Tunnels), ", ")},
		{"Certificate", validUntilText(a, format.Value(n.CertificateNotAfter))},
		{"Joined", a.Time(n.CreatedAt)},
	}, removableFields(a, n.Removable), sesam.ServerFields(n))
}

// modeText returns a node's mode, and whether draining is complete.
func modeText(n client.Node) string {
	if n.Drained && n.Server == nil {
		return n.Mode + ", drained"
	}
	return n.Mode
}

func validUntilText(a *command.App, t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return "until " + a.Time(t)
}

func nodeMode(a *command.App) *cobra.Command {
	var r command.Output
	var takeOver, yes bool
	var policy string
	cmd := &cobra.Command{
		Use:   "mode NODE active|draining|maintenance|standalone|managed",
		Short: "Set the mode of a node, or let the cluster manage a SEP sesam server",
		Long: `Set a node's mode: normal operation (active), finish running work and accept no more
(draining), or stop all work (maintenance).

For a SEP sesam server, also set who manages its users, groups and access lists: the
server itself (standalone), or the cluster (managed). To preview what managed would
change, run: bcm server sync diff NODE`,
		Args: usage.Args("NODE", "MODE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if known := append(modes(), clusterModes()...); !slices.Contains(known, args[1]) {
				return usage.Errorf("mode %q is not one of %s", args[1], strings.Join(known, ", "))
			}

			hasManagedFlags := cmd.Flags().Changed("take-over") || cmd.Flags().Changed("drift")
			if hasManagedFlags && args[1] != string(fsm.Managed) {
				return usage.Errorf("%s: --take-over and --drift need the mode managed", cmd.CommandPath())
			}

			body := client.NodeChange{Mode: &args[1]}
			if slices.Contains(clusterModes(), args[1]) {
				body = client.NodeChange{
					ClusterMode: &args[1],
					TakeOver:    command.Given(cmd, "take-over", takeOver),
					DriftPolicy: command.Given(cmd, "drift", policy),
				}
			}

			if err := sesam.ConfirmMode(a, cmd, args[0], &body, yes); err != nil {
				return err
			}

			data, err := command.Read(a.API().UpdateNode(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "node %s is now in mode %s", args[0], args[1])
		},
	}

	cmd.Flags().BoolVar(&takeOver, "take-over", false,
		"with managed: keep the server's accounts, and import those with free names; the default for a "+
			"standalone server, and =false disables them instead")
	cmd.Flags().StringVar(&policy, "drift", "",
		"with managed: how to treat changes made on the server: repair, report or adopt")

	command.YesFlag(cmd, &yes)
	command.FlagValues(cmd, "drift", []string{
		string(fsm.RepairDrift),
		string(fsm.ReportDrift),
		string(fsm.AdoptDrift),
	})

	r.Flags(cmd)
	return cmd
}

// clusterModes returns the cluster modes of a SEP sesam server.
func clusterModes() []string {
	return []string{string(fsm.Standalone), string(fsm.Managed)}
}

func storageLimit(a *command.App) *cobra.Command {
	var r command.Output
	cmd := &cobra.Command{
		Use:   "limit STORAGE BACKUPS",
		Short: "Limit how many backups write to a storage at once; 0 for no limit",
		Args:  usage.Args("STORAGE", "BACKUPS"),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.Atoi(args[1])
			if err != nil {
				return usage.Errorf("%s: %q is not a number of backups", cmd.CommandPath(), args[1])
			}

			body := client.NodeChange{Parallel: new(int64(n))}
			data, err := command.Read(a.API().UpdateNode(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			limit := "any number of backups"
			if n != 0 {
				limit = format.Count(int64(n)) + " backups"
			}

			return r.Write(cmd, data, "node %s now takes %s", args[0], limit)
		},
	}

	r.Flags(cmd)
	return cmd
}

func nodeEvents(a *command.App) *cobra.Command {
	return command.List(a, command.Listing[client.Event]{
		Noun:    "events",
		Use:     "events NODE",
		Short:   "List the events of a node",
		Request: command.ByRef(command.API.ListNodeEvents),
		Columns: eventColumns,
		ID:      func(e client.Event) string { return e.Id },
	})
}

func nodeRemove(a *command.App, k nodeKind) *cobra.Command {
	var force bool
	remove := func(ctx context.Context, api command.API, ref string, _ ...command.Editor) (command.Response, error) {
		return api.RemoveNode(ctx, ref, &client.RemoveNodeParams{Force: command.Optional(force)})
	}

	cmd := command.Remove(a, command.Removal{
		Noun:      k.noun,
		Request:   remove,
		Short:     "Remove a " + k.noun + " from the grid for good",
		Question:  "remove " + k.noun + " %s for good",
		Leftovers: forgottenText,
		Warn: func(cmd *cobra.Command, g *command.Grid, refs []string) (warning string, _ error) {
			for _, ref := range refs {
				if text := forgottenText(cmd, g, ref); text != "" {
					warning += "With " + ref + ", " + text + ". "
				}
			}

			return warning, nil
		},
		Check: func(cmd *cobra.Command, g *command.Grid, ref string) error {
			if !force {
				return nil
			}
			return confirmDataLoss(a, cmd, g, ref)
		},
	})

	cmd.Flags().BoolVar(&force, "force", false,
		"remove it even if it is online, has the only complete copy of data, or is the only way to a SEP sesam server")
	return cmd
}

// confirmDataLoss asks the user to type the node's name if its removal takes the only copy of data
// out of the grid. Without a terminal, --yes has confirmed that.
func confirmDataLoss(a *command.App, cmd *cobra.Command, g *command.Grid, ref string) error {
	i, _, err := command.Decode[client.Impact](g.API.GetNodeImpact(cmd.Context(), ref, nil))
	if err != nil {
		return err
	}
	if len(i.OnlyCopies) == 0 {
		return nil
	}
	if i.Bucket != nil {
		fmt.Fprintf(cmd.ErrOrStderr(),
			"The data stays in bucket %s. A storage with the same settings finds it.\n", format.Line(*i.Bucket))

		return nil
	}

	lost := format.Line(strings.Join(repositoriesAtRisk(i), ", "))
	fmt.Fprintf(cmd.ErrOrStderr(), "Node %s has the only complete copy of: %s\n"+
		"Nothing is deleted on its disk. Backups that no other storage has count as lost until a storage with that "+
		"disk joins.\n",
		format.Line(i.Node), lost)
	if !a.IsTerminal(cmd.InOrStdin()) {
		return nil
	}

	typed, err := a.Ask(cmd, "To remove the node, type its name: ")
	if err != nil {
		return err
	}
	if typed != i.Node {
		return errors.New("nothing was changed")
	}

	return nil
}
