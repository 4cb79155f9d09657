package protection

import (
	"bcm/fsm/grid"
	"bcm/fsm/usage"
)

// storage is what the grid knows about a storage, whatever it holds.
type storage struct {
	name    string
	fault   string // why its copies don't count, as a clause; "" if they do
	down    bool   // it is known not to serve data
	reports bool   // it reports the size of each repository
}

// storage judges a storage. Its mode doesn't matter: maintenance excuses an absence, but restores
// nothing.
func (e *evaluator) storage(id string) storage {
	if s, ok := e.storages[id]; ok {
		return s
	}

	s := storage{name: e.View.NodeName(id), down: true}
	n, ok := e.View.StorageNode(id)
	switch {
	case !ok:
		s.fault = s.name + " was removed"
	case n.Status == grid.Left:
		s.fault = s.name + " was shut down"
	case !n.Up():
		s.fault = s.name + " is " + string(n.Status)
	case n.Sick:
		s.fault = s.name + " can't work: " + n.Reason
	case n.WhyBucketUnusable() != "":
		s.fault = s.name + " can't use its bucket"
	case n.IsUnreachable():
		s.fault = "no other node reaches " + s.name
	default:
		s.down, s.reports = false, min(n.Understands, e.View.Version()) >= usage.Since
		if !e.Cluster.HasReached(id) {
			s.fault = "no other node has lately reached " + s.name
		}
	}

	e.storages[id] = s
	return s
}
