package placement

import (
	"cmp"
	"path"

	"bcm/fsm"
)

// Overlap is a folder that two clients have on one machine or share.
type Overlap struct {
	Folder    string
	Neighbour string // id of the other client
}

// FindOverlap returns the first of some folders of a task that overlaps a folder of another client, or nil. The task
// need not be stored.
func FindOverlap(v *fsm.View, t *fsm.Task, folders []string) *Overlap {
	c, ok := v.Clients.Get(t.Client)
	if !ok || c.Node != "" || len(folders) == 0 { // a machine with an agent is its client's alone
		return nil
	}

	runners := RunnersOfTask(v, t)
	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		if !runners.Has(n) || n.WhyUnfit(&c.Placement.Managers) != "" {
			continue
		}

		for _, folder := range folders {
			folder = path.Clean(folder)
			if neighbour := cmp.Or(v.NeighbourAt(c.ID, n, folder), v.ReaderAt(c.ID, n, folder)); neighbour != "" {
				return &Overlap{Folder: folder, Neighbour: neighbour}
			}
		}
	}

	return nil
}
