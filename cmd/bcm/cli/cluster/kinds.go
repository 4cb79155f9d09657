package cluster

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/sesam"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// nodeKind is a kind of node that has a command of its own.
type nodeKind struct {
	noun    string
	role    string // "" for all nodes
	columns func(*command.App) []format.Column[client.Node]
}

var (
	anyNode     = nodeKind{"node", "", nodeColumns}
	storageNode = nodeKind{"storage", fsm.RoleStorage, storageColumns}
	serverNode  = nodeKind{"server", fsm.RoleSesam, nodeColumns}
)

// StorageCommand returns "bcm storage" with its commands for nodes.
func StorageCommand(a *command.App) *cobra.Command {
	k := storageNode
	return usage.Group("storage", "Manage the disks and buckets that keep the backups",
		storageAdd(a), nodeList(a, k), k.only(a, nodeShow(a, k)), k.only(a, nodeDrain(a)), k.only(a, nodeRemove(a, k)),
		storageSpace(a), storageReclaim(a), storageLimit(a), storageBalance(a))
}

// ServerCommand returns "bcm server" with its commands for nodes and for syncing.
func ServerCommand(a *command.App) *cobra.Command {
	k := serverNode
	cmd := usage.Group("server", "Manage SEP sesam servers",
		sesam.AddCommand(a), nodeList(a, k), k.only(a, nodeShow(a, k)), k.only(a, sesam.UpdateCommand(a)),
		k.only(a, nodeMode(a)), k.only(a, nodeDrain(a)), k.only(a, nodeRemove(a, k)))
	cmd.AddCommand(sesam.ServerCommands(a)...)

	return cmd
}

// only makes a command about nodes refuse those of other kinds.
func (k nodeKind) only(a *command.App, cmd *cobra.Command) *cobra.Command {
	cmd.Use = strings.Replace(cmd.Use, "NODE", strings.ToUpper(k.noun), 1)
	cmd.Short = strings.Replace(cmd.Short, "a node", "a "+k.noun, 1)

	cmd.PreRunE = func(cmd *cobra.Command, refs []string) error {
		if !strings.HasSuffix(cmd.Use, "...") {
			refs = refs[:1]
		}

		for _, ref := range refs {
			n, _, err := command.Decode[client.Node](a.API().GetNode(cmd.Context(), ref, nil))
			if err != nil {
				return err
			}
			if !slices.Contains(n.Roles, k.role) {
				return usage.Errorf("%s is not a %s; for other nodes, use bcm node %s", ref, k.noun, cmd.Name())
			}
		}

		return nil
	}

	return cmd
}

func storageColumns(a *command.App) []format.Column[client.Node] {
	size := func(title string, of func(client.Capacity) int64) format.Column[client.Node] {
		return format.Column[client.Node]{
			Title:      title,
			Cell:       func(n client.Node) string { return format.NonZero(of(n.Capacity), format.Size) },
			AlignRight: true,
		}
	}

	columns := slices.DeleteFunc(nodeColumns(a), func(c format.Column[client.Node]) bool {
		return c.Title == "roles" || c.Title == "running"
	})

	return append(columns,
		size("used", func(c client.Capacity) int64 { return c.Used }),
		size("free", func(c client.Capacity) int64 { return c.Free }),
		ofDisk("removable", func(d client.RemovableDisk) string { return d.State }),
		ofDisk("updated", func(d client.RemovableDisk) string { return updateText(a, d) }),
		ofDisk("newest backup", func(d client.RemovableDisk) string { return a.Time(format.Value(d.NewestBackupAt)) }))
}
