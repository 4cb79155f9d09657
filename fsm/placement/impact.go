package placement

import (
	"maps"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Impact is what depends on one node: what stops or is lost when the node fails.
type Impact struct {
	Clients         []string // ids of the clients that it is responsible for
	StrandedClients []string // ids of the clients with a task that no other node could run now
	Waiting         []string // ids of the clients whose backups would wait, because their data is written here
	OnlyCopies      []string // ids of the repositories of which it has the only complete copy
	Backups         []string // ids of the backups that it runs
	Jobs            []string // ids of the jobs that it runs
	Servers         []string // ids of the servers that are reached through it alone
	DrillTasks      []string // ids of the tasks whose drills run only here
}

// ImpactOf returns what depends on a node.
func ImpactOf(v *fsm.View, n *fsm.Node) Impact {
	var i Impact
	for a := range v.Assignments.By("node", n.ID) {
		i.Clients = append(i.Clients, a.ID)
		if len(a.Storages) > 0 && a.Storages[0] == n.ID {
			i.Waiting = append(i.Waiting, a.ID)
		}
	}

	i.addClientsOfVolumes(v, n)

	stranded := make(map[string]bool)
	if n.Has(n.EffectiveRole(fsm.RoleBackupManager)) {
		for t := range v.Tasks.All() {
			c, ok := v.Clients.Get(t.Client)
			if ok && !runnableWithout(v, t, c, n) {
				stranded[c.ID] = true
			}
		}
	}

	i.StrandedClients = slices.Sorted(maps.Keys(stranded))
	for _, r := range v.RepositoriesOnlyOn(n) {
		i.OnlyCopies = append(i.OnlyCopies, r.ID)
	}

	for b := range v.Backups.By("active", n.ID) {
		i.Backups = append(i.Backups, b.ID)
	}

	for j := range v.Jobs.By("active", n.ID) {
		i.Jobs = append(i.Jobs, j.ID)
	}

	for _, s := range sesamsync.ReachedThrough(v.Tables, n.ID) {
		i.Servers = append(i.Servers, s.ID)
	}

	for t := range v.Tasks.All() {
		if t.Drill.Node == n.ID {
			i.DrillTasks = append(i.DrillTasks, t.ID)
		}
	}

	return i
}

// addClientsOfVolumes adds the clients that have further volumes on a storage.
func (i *Impact) addClientsOfVolumes(v *fsm.View, n *fsm.Node) {
	for volume := range v.Repositories.By("volume", n.ID) {
		for c := range v.Clients.By("repository", volume.Parent) {
			if !slices.Contains(i.Clients, c.ID) {
				i.Clients = append(i.Clients, c.ID)
			}
			if volume.Primary() == n.ID && !slices.Contains(i.Waiting, c.ID) {
				i.Waiting = append(i.Waiting, c.ID)
			}
		}
	}
}

// runnableWithout reports whether a node other than without could run a task now. It also returns
// true when without could not run it either, because nothing depends on that node then.
func runnableWithout(v *fsm.View, t *fsm.Task, c *fsm.Client, without *fsm.Node) bool {
	if c.Node != "" {
		return c.Node != without.ID
	}

	runsThere, runners := false, RunnersOfTask(v, t)
	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		works := n.Ready(fsm.RoleBackupManager) || n.ID == without.ID && n.Mode == fsm.Draining
		if !works || !runners.Has(n) || n.WhyUnfit(&c.Placement.Managers) != "" {
			continue
		}

		if n.ID != without.ID {
			return true
		}

		runsThere = true
	}

	return !runsThere
}

// WhileDraining returns a copy of the view in which some nodes are draining.
func WhileDraining(v *fsm.View, nodes ...*fsm.Node) *fsm.View {
	tx := v.Fork().Begin(v.Index+1, 0, v.At, "")
	for _, n := range nodes {
		draining := *n
		draining.Mode = fsm.Draining
		fsm.Put(tx, tx.Nodes, &draining)
	}

	return &fsm.View{Index: v.Index, At: v.At, Tables: tx.Tables}
}

// LosingCopy returns the ids of the clients whose copy on a storage no other storage could take over now. They have
// a copy fewer without it, and its drain doesn't end.
func LosingCopy(v *fsm.View, n *fsm.Node, now time.Time) []string {
	after := WhileDraining(v, n)
	chooser := New(after, now)

	var clients []string
	for r := range v.Repositories.All() {
		if !r.HasData || !slices.Contains(r.Storages, n.ID) {
			continue
		}
		if chooser.replicas(r, requirementsOf(after, r.ID)).missing == 0 {
			continue
		}

		for c := range v.Clients.By("repository", v.WholeRepository(r.ID)) {
			clients = append(clients, c.ID)
		}
	}

	return table.SortedSet(clients)
}
