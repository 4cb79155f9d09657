package taskapi

import (
	"context"
	"path"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/internal/advice"
)

// checkMachine refuses paths that would be read from the disks of a backup manager, although the client's address is
// that of another machine. /etc exists on both, so the backups of the wrong machine would succeed.
func checkMachine(c *rest.Call, t *fsm.Task, paths []string) error {
	client, _ := c.View.Clients.Get(t.Client)
	if len(t.Nodes) > 0 || !placement.HasAddressOfOtherMachine(c.View, client) {
		return nil
	}

	ctx, cancel := context.WithTimeout(c.Context(), FolderTimeout)
	defer cancel()

	n := readerOf(c, client)
	for _, p := range paths {
		if n == nil || !isOnShare(ctx, c, n, p) {
			return rest.Invalid("nodes", "client %s has the address %s, but a backup manager would read %s from its own "+
				"disks, or has no share there. Enrol the machine with bcm client enroll %s, or name the backup manager "+
				"that has the files with --node", client.Name, client.Address, p, advice.Quote(client.Name))
		}
	}

	return nil
}

func isOnShare(ctx context.Context, c *rest.Call, n *fsm.Node, p string) bool {
	found, err := c.Cluster.ListFolder(ctx, n.ID, path.Clean("/"+p))
	return err == nil && found.OnShare
}
