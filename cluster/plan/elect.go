package plan

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// takeoverAfter is how long the owner of a bucket must have been silent before another storage on the
// same bucket replaces it, so that a restart changes nothing.
const takeoverAfter = time.Minute

// Elect gives each bucket one owner among the storages that have reported it. An owner stays until it
// is removed, is no storage any more, or has been offline for a while outside of maintenance.
func Elect(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	for b := range v.Buckets.All() {
		n := bestCandidate(v, b)
		if n == nil {
			continue
		}

		owner, ok := v.Nodes.Get(b.Owner)
		if ok && owner.Has(fsm.RoleStorage) {
			if owner.Status != fsm.Offline || owner.Mode == fsm.Maintenance || !isHealthyCandidate(n) {
				continue
			}

			if at := owner.OfflineSince().Add(takeoverAfter).Time(); at.After(now) {
				next = earlier(next, at)
				continue
			}
		}

		cmds = append(cmds, &command.ElectOwner{ID: b.ID, Node: n.ID, From: b.Fence})
	}

	return cmds, next
}

// bestCandidate returns the storage that would be the next owner of a bucket, nil if there is none.
func bestCandidate(v *fsm.View, b *fsm.Bucket) (best *fsm.Node) {
	for n := range v.Nodes.By("bucket", b.ID) {
		if n.ID == b.Owner || !n.Up() || !n.Has(fsm.RoleStorage) {
			continue
		}

		if best == nil || isHealthyCandidate(n) && !isHealthyCandidate(best) {
			best = n
		}
	}

	return best
}

// isHealthyCandidate reports whether a storage could do all of an owner's work at once.
func isHealthyCandidate(n *fsm.Node) bool {
	return n.Mode == fsm.Active && n.Bucket.Outage.Since == 0 && n.Bucket.Problem == ""
}
