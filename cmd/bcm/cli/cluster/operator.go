package cluster

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func operator(a *command.App) *cobra.Command {
	return usage.Group("operator", "Operate the cluster of managers",
		usage.Group("raft", "Manage the raft group of managers",
			raftPeers(a), raftWait(a), raftRemove(a), raftTransfer(a)),
		usage.Group("snapshot", "Save, inspect and restore the cluster's state", snapshotSave(a),
			snapshotInspect(a), snapshotRestore(a)),
		recoveryKit(a),
		usage.Group("state-copies", "Manage the copies of the cluster's state on its storages",
			stateCopiesShow(a), stateCopiesSet(a), stateCopiesOff(a), stateCopiesCopy(a), stateCopiesRehearse(a)),
		usage.Group("gossip", "Manage the gossip key, with which nodes find the managers",
			gossipKeys(a), gossipRotate(a)),
		usage.Group("clock", "Show and confirm the cluster's time", clockShow(a), clockConfirm(a)),
		authorityCommands(a), operatorDebug(a), operatorLog(a),
	)
}

func raftPeers(a *command.App) *cobra.Command {
	var asJSON, quiet bool
	cmd := &cobra.Command{
		Use:   "list-peers",
		Short: "List the managers with their state, and how many may fail",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, data, err := command.Decode[client.ClusterState](a.API().GetCluster(cmd.Context(), nil))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			if quiet {
				for _, m := range c.Members {
					fmt.Fprintln(cmd.OutOrStdout(), format.Line(m.Id))
				}
				return nil
			}

			if err := command.Table(a, cmd, peerColumns(c), c.Members); err != nil {
				return err
			}

			fmt.Fprintf(cmd.ErrOrStderr(), "%s may be lost now; term %d\n",
				format.Plural(int(c.FailureTolerance), "manager"), c.Term)
			fmt.Fprintln(cmd.ErrOrStderr(), formatVersionText(c))

			return nil
		},
	}

	command.JSONFlag(cmd, &asJSON)
	cmd.Flags().BoolVarP(&quiet, "quiet", "q", false, "print only IDs")
	return cmd
}

// formatVersionText describes the version of the stored formats in use, and which managers delay
// a newer one.
func formatVersionText(c client.ClusterState) string {
	newest := c.FormatVersion
	for _, m := range c.Members {
		newest = max(newest, m.Understands)
	}

	var older []string
	for _, m := range c.Members {
		if m.Understands < newest && m.Name != "" { // a removed manager has no name
			older = append(older, m.Name)
		}
	}

	text := fmt.Sprintf("version %d of the stored formats is in use", c.FormatVersion)
	switch {
	case len(older) > 0 && newest == c.FormatVersion:
		text += "; it needs an upgrade of " + strings.Join(older, " and ")
	case len(older) > 0:
		text += fmt.Sprintf("; version %d follows after the upgrade of %s", newest, strings.Join(older, " and "))
	case newest > c.FormatVersion:
		text += fmt.Sprintf("; version %d follows once all managers run", newest)
	}

	return text
}

func peerColumns(c client.ClusterState) []format.Column[client.Member] {
	return []format.Column[client.Member]{
		{Title: "name", Cell: func(m client.Member) string { return m.Name }},
		{Title: "id", Cell: func(m client.Member) string { return m.Id }},
		{Title: "address", Cell: func(m client.Member) string { return m.Address }},
		{
			Title: "state",
			Cell: func(m client.Member) string {
				if m.Name == c.Leader || m.Id == c.Leader {
					return "leader"
				}
				if format.Value(m.Spare) {
					return "spare"
				}
				return "follower"
			},
		},
		{Title: "voter", Cell: func(m client.Member) string { return format.YesNo(m.Voter) }},
		{
			Title: "health",
			Cell: func(m client.Member) string {
				switch {
				case m.Damaged != nil && *m.Damaged:
					return "damaged state"
				case format.Value(m.DiskFault) != "":
					return "disk failing"
				case m.Full != nil && *m.Full != "":
					return "disk full"
				case format.Value(m.OtherCluster):
					return "another cluster answers"
				case format.Value(m.Clock) != "":
					return strings.TrimPrefix(*m.Clock, "its ")
				case m.Healthy:
					return "healthy"
				}

				return "unhealthy"
			},
			IsStatus: true,
		},
		{
			Title:      "index",
			Cell:       func(m client.Member) string { return strconv.FormatInt(m.LastIndex, 10) },
			AlignRight: true,
		},
		{Title: "version", Cell: func(m client.Member) string { return m.Version }},
		{
			Title:      "newest format",
			Cell:       func(m client.Member) string { return strconv.FormatInt(m.Understands, 10) },
			AlignRight: true,
		},
	}
}

func raftRemove(a *command.App) *cobra.Command {
	return command.Remove(a, command.Removal{
		Noun:  "manager",
		Use:   "remove-peer",
		Done:  "no longer a member",
		Short: "Take a stopped manager out of the raft group, until it starts again",
		Question: "take manager %s out of the raft group; it rejoins if it starts again " +
			"(bcm node remove is for good)",
		Request: command.ByRef(command.API.RemoveMember),
	})
}

func raftTransfer(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "transfer-leadership [MANAGER]",
		Short: "Transfer the leadership to another manager",
		Long: `Transfer the leadership to another manager. With fewer than three voters, the manager that
you name also gets the only vote, and the other one becomes a spare that you can stop or remove.
If that is interrupted, start both managers and repeat the command.`,
		Args: usage.Args("[MANAGER]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			var body client.LeaderInput
			if len(args) == 1 {
				body.To = &args[0]
			}

			data, err := command.Read(a.API().TransferLeadership(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			r := command.Output{JSON: asJSON}
			if len(args) == 1 {
				return r.Write(cmd, data, "manager %s is now the leader", args[0])
			}

			return r.Write(cmd, data, "another manager is now the leader")
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func gossipKeys(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "keys",
		Short: "Print the key that nodes need to find the managers by gossip",
		Long: `Print the cluster's ID and its gossip key, in the format of a gossip key file. The key is
secret: it lets its holder read the managers' gossip, but does not grant access.`,
		Example: `  (umask 077; bcm operator gossip keys > gossip.key)
  bcm agent --gossip-key-file gossip.key --gossip manager-1:7445 --join TOKEN --roles backup-manager`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			g, data, err := command.Decode[client.GossipState](a.API().GetGossip(cmd.Context(), nil))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			fmt.Fprintln(cmd.OutOrStdout(), format.Line(g.Cluster), base64.StdEncoding.EncodeToString(g.Key))
			if g.Changing {
				fmt.Fprintln(cmd.ErrOrStderr(),
					"the key is being rotated; run this again in a few seconds for the new one")
			}

			return nil
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func gossipRotate(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the gossip key on all managers",
		Long: `Rotate the gossip key. All managers learn the new key before any of them uses it, and
forget the old one when all use the new one, which takes a few seconds. Key files of
nodes that have not joined yet then become invalid. The key is also rotated automatically
after a manager is removed.`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			data, err := command.Read(a.API().RotateGossip(cmd.Context(), nil))
			if err != nil {
				return err
			}

			r := command.Output{JSON: asJSON}
			return r.Write(cmd, data, "the gossip key is being rotated")
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}
