package placement

import (
	"cmp"
	"path"
	"slices"

	"bcm/fsm"
)

// Overlap is a folder that two clients have on one machine or share.
type Overlap struct {
	Client    string // id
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
				return &Overlap{Client: c.ID, Folder: folder, Neighbour: neighbour}
			}
		}
	}

	return nil
}

// FindOverlapOfTask is like [FindOverlap] for the folders that a change adds to a task. old is nil for a new task.
func FindOverlapOfTask(v *fsm.View, old, t *fsm.Task) *Overlap {
	folders := slices.Concat(t.Source.Paths, t.Source.As)
	if old != nil && slices.Equal(t.Nodes, old.Nodes) { // on other nodes, all folders are new
		folders = NewFolders(folders, slices.Concat(old.Source.Paths, old.Source.As))
	}

	return FindOverlap(v, t, folders)
}

// FindOverlapOfClient is like [FindOverlap] for folders that a client gets on each machine that reads its files.
func FindOverlapOfClient(v *fsm.View, client string, folders []string) *Overlap {
	if v.Tasks.Count("client", client) == 0 {
		return FindOverlap(v, &fsm.Task{Client: client}, folders)
	}

	for t := range v.Tasks.By("client", client) {
		if o := FindOverlap(v, t, folders); o != nil {
			return o
		}
	}

	return nil
}

// NewFolders returns the folders that are not among some clean ones.
func NewFolders(all, known []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(p string) bool { return slices.Contains(known, path.Clean(p)) })
}
