package placement

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/fsm"
)

// HomeOf returns the machine with which a task stays. It returns nil if the task names its nodes, its client
// has an agent, or nothing tells yet where its data is.
func HomeOf(v *fsm.View, t *fsm.Task) *fsm.Home {
	c, ok := v.Clients.Get(t.Client)
	switch {
	case !ok || c.Node != "" || len(t.Nodes) > 0:
		return nil
	case t.Home == nil:
		return guessHome(v, t, c)
	case len(t.Shares()) == 0:
		return &fsm.Home{Node: t.Home.Node, Machine: t.Home.Machine}
	}

	return t.Home
}

// guessHome is for a task without a backup that has recorded its machine. It prefers the backup manager that the
// client is named after, then the usual reader of the task, then the machine of the client's other tasks.
func guessHome(v *fsm.View, t *fsm.Task, c *fsm.Client) *fsm.Home {
	if id := cmp.Or(namesake(v, c), usualReader(v, t)); id != "" {
		return &fsm.Home{Node: id}
	}

	for other := range v.Tasks.By("bound", c.ID) {
		if len(other.Nodes) == 1 {
			return &fsm.Home{Node: other.Nodes[0]}
		}

		return &fsm.Home{Node: other.Home.Node, Machine: other.Home.Machine}
	}

	return nil
}

// namesake returns the id of the only backup manager that has a client's name or address, "" if there is none.
func namesake(v *fsm.View, c *fsm.Client) string {
	isClient := func(name string) bool { return isSameHost(name, c.Name) || isSameHost(name, c.Address) }

	var similar []string
	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		ip, _ := fsm.SplitPort(n.Addresses.Gossip)

		switch {
		case n.WhyUnfit(&c.Placement.Managers) != "":
		case n.Name == c.Name:
			return n.ID
		case isClient(n.Name), isClient(n.Machine.Host), isClient(ip):
			similar = append(similar, n.ID)
		}
	}

	if len(similar) != 1 {
		return ""
	}
	return similar[0]
}

// isSameHost reports whether two host names are equal, or one is the other without its domain.
func isSameHost(a, b string) bool {
	shortA, _, _ := strings.Cut(a, ".")
	shortB, _, _ := strings.Cut(b, ".")

	return a != "" && (strings.EqualFold(a, b) || strings.EqualFold(shortA, b) || strings.EqualFold(a, shortB))
}

// usualReader returns the id of the node that has made most backups of a task. Older versions let any node step
// in, so the newest backup may be from the wrong one. A removed node counts only if it has made the newest.
func usualReader(v *fsm.View, t *fsm.Task) (usual string) {
	counts := map[string]int{}
	for i, b := range slices.Backward(v.GoodBackups(t.ID)) { // of equals, the earlier one wins
		if b.Host != "" || i > 0 && !v.Nodes.Has(b.Node) {
			continue // a backup with a host has set the home, unless it is suspicious
		}
		if counts[b.Node]++; counts[b.Node] > counts[usual] {
			usual = b.Node
		}
	}

	return usual
}

// Runners says which backup managers may make a backup, whatever their present state.
type Runners struct {
	v      *fsm.View
	task   *fsm.Task
	home   *fsm.Home
	backup string // id
}

// RunnersOfTask returns the backup managers that may run a task.
func RunnersOfTask(v *fsm.View, t *fsm.Task) Runners {
	r := Runners{v: v, task: t, home: HomeOf(v, t)}
	if r.home == nil || !t.Source.IsRemoteDatabase() {
		return r
	}

	usual, ok := v.Nodes.Get(r.home.Node)
	if !ok || !usual.Ready(fsm.RoleBackupManager) {
		r.home = nil // the log must not wait for it
	}

	return r
}

// RunnersOfBackup returns the backup managers that may get the next attempt of a backup. If nothing tells where
// the data is, that is the client's preferred one: a full slot must not decide which machine a task means.
func RunnersOfBackup(v *fsm.View, b *fsm.Backup) Runners {
	t, ok := v.Tasks.Get(b.Task)
	if !ok {
		t = &fsm.Task{Client: b.Client, Source: *v.SourceOf(b), AvoidsManagers: b.AvoidsManagers}
	}

	r := RunnersOfTask(v, t)
	r.backup = b.ID
	if r.home != nil || len(t.Nodes) > 0 || b.Why() == fsm.CauseStall {
		return r
	}

	a, ok := v.Assignments.Get(b.Client)
	if ok && len(a.Managers) > 0 {
		n, ok := v.Nodes.Get(a.Managers[0])
		if ok && n.Ready(fsm.RoleBackupManager) && n.Machine.IsKnown() && !r.avoids(n) {
			r.home = &fsm.Home{Node: n.ID}
		}
	}

	return r
}

// IsLimited reports whether [Runners.Has] may be false for any node.
func (r Runners) IsLimited() bool {
	return r.home != nil || len(r.task.Nodes) > 0 || r.task.AvoidsManagers
}

// Has reports whether a node may get the backup. Away from the task's home, it still has to see the shares.
func (r Runners) Has(n *fsm.Node) bool {
	if r.avoids(n) {
		return false
	}
	if r.home == nil {
		return len(r.task.Nodes) == 0 || slices.Contains(r.task.Nodes, n.ID)
	}

	mayProve := len(r.home.Shares) > 0 && !r.home.HasDeclined(r.backup, n.ID)

	return mayProve || r.v.IsAtHome(n, r.home)
}

// avoids reports whether the task must stay off a node, which is on a manager's machine. It goes on where it was
// bound to before a manager came there, or where a user with cluster:write has bound it.
func (r Runners) avoids(n *fsm.Node) bool {
	t := r.task
	isBound := len(t.Nodes) > 0 || t.Home != nil && r.v.IsAtHome(n, t.Home)

	return t.AvoidsManagers && !isBound && r.v.IsBesideManager(n.ID)
}

// IDs returns the ids of the nodes.
func (r Runners) IDs() (ids []string) {
	for n := range r.v.Nodes.By("role", fsm.RoleBackupManager) {
		if r.Has(n) {
			ids = append(ids, n.ID)
		}
	}

	return ids
}

// explain says why other backup managers don't step in, as the end of a [Wait]'s text.
func (r Runners) explain() string {
	if slices.ContainsFunc(slices.Collect(r.v.Nodes.By("role", fsm.RoleBackupManager)), r.avoids) {
		return "; it stays off the machines of managers, unless a user with cluster:write chooses one with --node"
	}
	if r.home == nil || len(r.IDs()) == r.v.Nodes.Count("role", fsm.RoleBackupManager) {
		return ""
	}

	why := "; other machines don't have the data of " + r.v.NodeName(r.home.Node)
	if len(r.home.Shares) > 0 {
		why = "; other machines don't see " + strings.Join(r.home.Shares.Names(), " and ")
	}
	if r.task.ID == "" {
		return why
	}

	return fmt.Sprintf("%s. To choose another one: bcm task update %s --node NAME", why, advice.Quote(r.task.Name))
}

// HasAddressOfOtherMachine reports whether a client without an agent has an address that no backup manager has.
func HasAddressOfOtherMachine(v *fsm.View, c *fsm.Client) bool {
	address, _ := fsm.SplitPort(c.Address)
	isLoopback := strings.EqualFold(address, "localhost") || address == "::1" || strings.HasPrefix(address, "127.")
	if c.Node != "" || address == "" || isLoopback {
		return false
	}

	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		ip, _ := fsm.SplitPort(n.Addresses.Gossip)
		if ip == address || isSameHost(n.Name, address) || isSameHost(n.Machine.Host, address) {
			return false
		}
	}

	return true
}
