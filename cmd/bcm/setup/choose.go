package setup

import (
	"fmt"
	"slices"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/host"
	"bcm/fsm"
	"bcm/pki"
)

// agentWish describes an agent that this host should run.
type agentWish struct {
	name  string // "" lets setup choose one
	roles []string
	disk  *disk      // only of a storage; may be nil
	token *pki.Token // nil if setup creates one itself
}

func (w agentWish) has(role string) bool { return slices.Contains(w.roles, role) }

func (w agentWish) isRemovable() bool { return w.disk != nil && w.disk.isRemovable }

// isMetBy reports whether a service runs the wished agent already, or one that must not be there twice.
func (w agentWish) isMetBy(s *host.Service) bool {
	if !s.HasJoined() {
		return false
	}

	// A second agent for this machine's files would make another client look protected.
	bothReadThisMachine := w.has(fsm.RoleClient) && slices.Contains(s.Roles(), fsm.RoleClient)
	hasThisDisk := w.disk != nil && w.disk.belongsTo(s)
	isAlike := w.name == "" && w.disk == nil && isSameSet(w.roles, s.Roles())
	isAnyAgent := len(w.roles) == 0

	isWished := w.name == s.Name() || isAlike || isAnyAgent
	wouldBeThereTwice := bothReadThisMachine || hasThisDisk

	return isWished || wouldBeThereTwice
}

// mayUse reports whether the wished agent can have the service of a host's first agent. Somebody may have configured
// that for it, or for another node.
func (w agentWish) mayUse(first *host.Service) bool {
	fitsRoles := len(first.Roles()) == 0 || isSameSet(w.roles, first.Roles())
	return !first.HasJoined() && w.disk == nil && fitsRoles
}

func isSameSet(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// defaultName returns a name for the wished agent that is not taken. A host's only node has the name of the host.
func (w agentWish) defaultName(hostName string, isTaken func(string) bool) string {
	var suffix string
	switch {
	case w.disk != nil:
		suffix = w.disk.label()
	case !isTaken(hostName):
		return hostName
	case w.has(fsm.RoleManager):
		suffix = "manager"
	case w.has(fsm.RoleBackupManager):
		suffix = "worker"
	case w.has(fsm.RoleStorage):
		suffix = "storage"
	default:
		suffix = "agent"
	}

	name := hostName + "-" + suffix
	for i := 2; isTaken(name); i++ {
		name = fmt.Sprintf("%s-%s-%d", hostName, suffix, i)
	}

	return name
}

// nodes are the services of this host.
type nodes struct {
	manager *host.Service
	agents  []*host.Service // the first agent, and then the instances
}

func readNodes() (n nodes, err error) {
	if n.manager, err = host.Manager(); err == nil {
		n.agents, err = host.Agents()
	}
	if err != nil {
		return n, usage.Errorf("%v", err)
	}

	return n, nil
}

func (n nodes) all() []*host.Service { return append([]*host.Service{n.manager}, n.agents...) }

// joined returns the services whose nodes belong to a grid.
func (n nodes) joined() []*host.Service {
	return slices.DeleteFunc(n.all(), func(s *host.Service) bool { return !s.HasJoined() })
}

// hasName reports whether a node on this host has a name.
func (n nodes) hasName(name string) bool {
	return slices.ContainsFunc(n.joined(), func(s *host.Service) bool { return s.Name() == name })
}

// meeting returns the agent that meets a wish, or nil.
func (n nodes) meeting(w agentWish) *host.Service {
	i := slices.IndexFunc(n.agents, w.isMetBy)
	if i < 0 {
		return nil
	}

	return n.agents[i]
}

// describeNode names a node with its first role, such as "storage nas-usb".
func describeNode(name string, roles []string) string {
	for _, r := range []struct{ role, word string }{
		{fsm.RoleManager, "manager"},
		{fsm.RoleStorage, "storage"},
		{fsm.RoleBackupManager, "backup manager"},
	} {
		if slices.Contains(roles, r.role) {
			return r.word + " " + name
		}
	}

	return "agent " + name
}
