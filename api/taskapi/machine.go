package taskapi

import (
	"context"
	"path"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/internal/advice"
)

// checkMachine refuses paths that would be read from the disks of a backup manager, although the client has the
// address of another machine. /etc exists on both machines, so the backups of the wrong one would succeed.
func checkMachine(c *rest.Call, client *fsm.Client, t *fsm.Task, paths []string) error {
	if len(t.Nodes) > 0 || !placement.HasAddressOfOtherMachine(c.View, client) {
		return nil
	}

	ctx, cancel := context.WithTimeout(c.Context(), FolderTimeout)
	defer cancel()

	n := readerOf(c, client)
	for _, p := range paths {
		if n == nil || !isOnShare(ctx, c, n, p) {
			return rest.Invalid("nodes", "client %s has the address %s, but a backup manager would read %s from its "+
				"own disks, or has no share there. Enrol the machine with bcm client enroll %s, or name the backup "+
				"manager that has the files with --node", client.Name, client.Address, p, advice.Quote(client.Name))
		}
	}

	return nil
}

// checkNewAddress is like checkMachine for the tasks of a client that gets the address of another machine.
func checkNewAddress(c *rest.Call, id string, address *string) error {
	old, ok := c.View.Clients.Get(id)
	if !ok || address == nil || !c.Sees(old) {
		return nil
	}
	if placement.HasAddressOfOtherMachine(c.View, old) {
		return nil // its tasks go on
	}

	client := *old
	client.Address = *address
	for t := range c.View.Tasks.By("client", id) {
		if err := checkMachine(c, &client, t, t.Source.Paths); err != nil {
			return rest.Invalid("address", "task %s would back up a backup manager's own files as those of %s. First "+
				"enrol the machine with bcm client enroll %s, or name the backup manager that has the files: "+
				"bcm task update %s --node NAME", t.Name, *address, advice.Quote(old.Name), advice.Quote(t.Name))
		}
	}

	return nil
}

func isOnShare(ctx context.Context, c *rest.Call, n *fsm.Node, p string) bool {
	found, err := c.Cluster.ListFolder(ctx, n.ID, path.Clean("/"+p))
	return err == nil && found.OnShare
}
