package placement

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
)

// replicas say where the data of a repository should be.
type replicas struct {
	storages  []string          // ids, the primary first; nil when all are lost
	leaving   map[string]string // storages to leave when the others have all data, with the reasons
	stay      []*fsm.Node       // the present storages that count as copies
	successor string            // the storage with a complete copy that replaces the primary
	missing   int               // number of copies for which there is no storage
}

// replicas returns where the data of a repository should be. Its storages keep their order.
// When one cannot stay, another one is added, and the old one is dropped as soon as all
// that stay are complete. The primary is dropped only after a complete copy has replaced
// it. A bucket without a working node stays, because its data is intact; after a while, it no longer
// counts as a copy.
func (c *Chooser) replicas(r *fsm.Repository, w requirements) replicas {
	s := c.presentReplicas(r, w)
	if s.leaving == nil {
		return s
	}

	nodes := storageNodes(c.v, s.storages)
	isIncomplete := func(n *fsm.Node) bool {
		mayLackData := !n.Up() || fsm.RefillSource(c.v.Tables, r) != ""
		return !c.v.HasCompleteCopy(r, n.ID) || n.ID == r.Primary() && mayLackData
	}
	if missing := w.copies - len(s.stay); missing > 0 {
		w.locks = nodes
		more := c.pickStorages(c.wishFor(r, s.stay), w, missing)
		s.storages, s.missing = append(s.storages, more...), missing-len(more)
		return s
	}
	if storage := c.correction(r, w, nodes, s.stay); storage != "" {
		s.storages = append(s.storages, storage)
		return s
	}

	for _, n := range nodes[1:] {
		if s.leaving[n.ID] == "" || c.awaitsReturn(r, n, s.stay) {
			continue
		}
		if !slices.ContainsFunc(s.stay, isIncomplete) || len(r.Moves) == 0 && c.isHopeless(r, n) {
			s.storages = slices.DeleteFunc(s.storages, func(id string) bool { return id == n.ID })
		}
	}

	return s
}

// presentReplicas says which of the present storages stay, and which one should be the primary. It leaves
// [replicas.leaving] nil while the primary is lost, when no storage may be added or dropped.
func (c *Chooser) presentReplicas(r *fsm.Repository, w requirements) replicas {
	if IsPrimaryEmptied(c.v, r) {
		if storage := MovedTo(c.v, r); storage != "" {
			return c.replicasAfterLostMove(r, storage)
		}
	}

	s := replicas{leaving: make(map[string]string)}
	var nodes []*fsm.Node
	var list []string
	for i, id := range r.Storages {
		n, exists := c.v.StorageNode(id)
		if !exists {
			if i == 0 && c.v.SuccessorStorage(r) != "" {
				return replicas{storages: r.Storages} // first, the successor has to become the primary
			}
			continue
		}

		list, nodes = append(list, id), append(nodes, n)
	}

	if len(list) == 0 {
		return replicas{}
	}

	nodes, byRank := c.withMove(r, nodes)
	move, stay := r.StartedMove(), c.staying(r, byRank, &w, s.leaving)
	if len(nodes) > len(list) {
		list = append(list, move.To)
	}
	if s.leaving[move.From] == enoughCopies {
		s.leaving[move.From] = "its copy moves to " + c.v.NodeName(move.To) + ", to even out the storages"
		if c.whySourceStays(r) != "" {
			delete(s.leaving, move.From)
		}
	}

	s.storages, s.stay = list, stay
	if list[0] == move.From {
		stay = stay[:min(len(stay), 1)] // the target takes its place
	}
	if s.leaving[list[0]] != "" {
		s.successor = c.successorAmong(r, stay)
	}

	return s
}

// staying returns the storages that keep their copies and count, in their order. It notes why the others
// leave. After the primary, those that protect best get the places.
func (c *Chooser) staying(
	r *fsm.Repository,
	nodes []*fsm.Node,
	w *requirements,
	leaving map[string]string,
) []*fsm.Node {
	var stay []*fsm.Node
	rest := slices.Clone(nodes)
	for next := 0; len(rest) > 0; next = c.strongest(r, stay, rest) {
		n := rest[next]
		rest = slices.Delete(rest, next, next+1)

		if why := c.whyLeaving(n, w, stay); why != "" {
			leaving[n.ID] = why
		} else if !c.offlineTooLong(n) {
			stay = append(stay, n)
		}
	}

	slices.SortFunc(stay, func(a, b *fsm.Node) int { return slices.Index(nodes, a) - slices.Index(nodes, b) })
	return stay
}

// successorAmong returns the best of the storages that can become the primary of a repository now, ""
// if none can.
func (c *Chooser) successorAmong(r *fsm.Repository, storages []*fsm.Node) string {
	for _, source := range c.v.Sources(r) {
		n, _ := c.v.Nodes.Get(source.Storage)
		if slices.Contains(storages, n) && n.TakesData() && n.Mode == fsm.Active && source.IsComplete() {
			return n.ID
		}
	}

	return ""
}

// Replacement returns the storage that should replace the primary of a repository, because the
// primary cannot stay or is further from the readers, and this one has all data; "" when there is none.
func (c *Chooser) Replacement(r *fsm.Repository) string {
	if !r.HasData || len(r.Storages) < 2 {
		return ""
	}

	first, exists := c.v.Nodes.Get(r.Primary())
	if !exists || !first.Up() {
		return "" // replacing a primary that is lost or offline is another decision
	}

	s := c.presentReplicas(r, requirementsOf(c.v, r.ID))
	return cmp.Or(s.successor, c.nearerPrimary(r, s.stay))
}

// WhyDrainStuck returns why a draining storage cannot get rid of its data, "" when other storages
// can take it.
func WhyDrainStuck(v *fsm.View, n *fsm.Node) string {
	if n.Mode != fsm.Draining {
		return ""
	}

	c := New(v, v.At.Time())
	for r := range v.Repositories.By("storage", n.ID) {
		whole, ok := v.Repositories.Get(v.WholeRepository(r.ID))
		if ok && r.HasData && v.Clients.Count("repository", whole.ID) == 0 {
			return fmt.Sprintf("repository %s has no client, so its data doesn't move: "+
				"give it one with bcm client add NAME --repository %s, and a task", whole.Name,
				advice.Quote(whole.Name))
		}

		if r.HasData && c.replicas(r, requirementsOf(v, r.ID)).missing > 0 {
			return fmt.Sprintf(
				"no other storage will do for its data: add one, "+
					"or keep this one with bcm node mode %s active; "+
					"bcm client explain says why the others are not suitable",
				advice.Quote(n.Name))
		}
	}

	if volume, verdict := v.DrainVerdict(n, v.At); verdict.Refuses() {
		return fmt.Sprintf("repository %s may need its old copy here, because %s%s",
			volume.Name, verdict, v.RepairAdvice(volume))
	}

	return ""
}

// WhyDrainWaits returns what must happen before a draining storage can go on, "" if it only copies.
func WhyDrainWaits(v *fsm.View, n *fsm.Node) string {
	for volume := range v.Repositories.By("storage", n.ID) {
		doubt := v.Doubt(volume)
		if volume.HasData && doubt.Refuses() {
			return fmt.Sprintf("the copy of repository %s may have to stay for now, because %s%s",
				volume.Name, doubt, v.RepairAdvice(volume))
		}
	}

	if volume, verdict := v.DrainVerdict(n, v.At); verdict.Pending {
		return "the drain waits for repository " + volume.Name + ": " + verdict.String()
	}

	return ""
}

const enoughCopies = "there are enough copies without it"

// whyLeaving returns why a storage with data cannot keep it beside those that stay, "" when
// it can.
func (c *Chooser) whyLeaving(n *fsm.Node, w *requirements, stay []*fsm.Node) string {
	switch {
	case !n.Has(fsm.RoleStorage):
		return "it is no " + fsm.RoleStorage
	case n.IsRemovable():
		return fsm.WhyRemovable
	case n.Mode == fsm.Draining:
		return "it is draining"
	case isStandby(c.v, n):
		return n.WhyBucketUnusable()
	case c.offlineTooLong(n) && !n.Bucket.Owner:
		return "it is " + string(n.Status) + " for more than " + copyOfflineGrace.String()
	case w.whyUnmet(n) != "":
		return w.whyUnmet(n)
	case len(stay) >= w.copies:
		return enoughCopies
	}

	other := w.sameDomain(stay, n)
	if other != nil && w.spread != "" {
		return fmt.Sprintf("it has %s %q in common with %s", w.spread, w.domain(n), other.Name)
	}

	return ""
}

// offlineTooLong reports whether a storage has been gone for so long that its copies count as
// lost. A storage that was shut down may just be rebooting; otherwise it soon becomes offline.
func (c *Chooser) offlineTooLong(n *fsm.Node) bool {
	if n.Status != fsm.Offline || n.Mode == fsm.Maintenance {
		return false
	}

	return n.OfflineSince().Add(copyOfflineGrace) <= c.now
}
