package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// maxCopyLag is how long a storage may lack data of a repository before its copy counts as missing.
const maxCopyLag = 24 * time.Hour

// incompleteSince returns since when a storage lacks data of a repository, or 0 if its copy is
// complete.
func incompleteSince(v *fsm.View, r *fsm.Repository, storage string) table.Time {
	if v.HasCompleteCopy(r, storage) {
		return 0
	}

	replica := v.CopyOn(r, storage)
	if replica.AsOf == 0 {
		return r.UpdatedAt // when the storage was chosen
	}
	if replica.Lost > 0 || replica.HasChanged() {
		return replica.AsOf
	}

	var first table.Time // end of the first backup that the copy lacks
	for c := range v.Clients.By("repository", v.WholeRepository(r.ID)) {
		for b := range v.Backups.By("restorable", c.ID) {
			if b.FinishedAt > replica.AsOf && (first == 0 || b.FinishedAt < first) {
				first = b.FinishedAt
			}
		}
	}

	return first
}

// copyCount says on how many storages a backup could be read now.
type copyCount struct {
	wanted  int
	current int // reached, undamaged, and with the backup
	pending int // reached, and about to get the backup
	// possible counts the storages from which some backup may be restorable: the current ones, and
	// those that are behind, damaged, or not tried yet.
	possible int

	faults []string // why the other storages don't count, as clauses
	damage string   // the first fault that is a loss of data

	provedDespiteLoss bool // the primary has lost blobs, but none that the backup needs
}

// countCopies counts the copies of a backup. The volume with the fewest decides.
func (e *evaluator) countCopies(b *fsm.Backup, wanted int) copyCount {
	r, ok := e.View.Repositories.Get(b.Repository)
	if !ok {
		return copyCount{wanted: wanted}
	}

	all := e.countCopiesOfVolume(b, r)
	for _, volume := range fsm.FurtherVolumes(e.View.Tables, r) {
		c := e.countCopiesOfVolume(b, volume)
		expected := min(all.current+all.pending, c.current+c.pending)
		all.current = min(all.current, c.current)
		all.pending = expected - all.current
		all.possible = min(all.possible, c.possible)
		all.provedDespiteLoss = all.provedDespiteLoss && c.damage == ""
		all.damage = cmp.Or(all.damage, c.damage)
		all.faults = append(all.faults, c.faults...)
	}

	all.wanted = wanted
	return all
}

func (e *evaluator) countCopiesOfVolume(b *fsm.Backup, r *fsm.Repository) (c copyCount) {
	c.possible = len(fsm.Without(e.View.LeftoversWith(r, b), r.Storages)) // old copies

	for _, id := range r.Storages {
		s := e.storage(id)
		if s.down {
			c.faults = append(c.faults, s.fault)
			continue
		}

		replica := e.View.CopyOn(r, id)
		received, damage := replica.HasReceived(b), describeDamage(e.View, replica)
		if received || replica.AsOf != 0 || replica.IsLeftover() {
			c.possible++
		}

		switch {
		case damage != "" && received && s.fault == "" && isProvedDespiteLoss(replica, b):
			c.current++
			c.damage, c.provedDespiteLoss = s.name+damage, true
		case damage != "":
			c.faults = append(c.faults, s.name+damage)
			c.damage = cmp.Or(c.damage, s.name+damage)
		case s.fault != "":
			c.faults = append(c.faults, s.fault)
		case replica.HasBackup(b):
			c.current++
		default:
			c.faults = append(c.faults, s.name+describeLack(replica, b))
			if id != r.Primary() && replica.Failures == 0 && !replica.IsSpare() && !e.isOutdated(r, id) {
				c.pending++
			}
		}
	}

	return c
}

// describeLack completes a clause about an undamaged replica that isn't known to have a backup.
func describeLack(c fsm.Replica, b *fsm.Backup) string {
	switch {
	case !c.HasReceived(b):
		return " lacks the newest backup"
	case c.IsPrimary():
		return " has not got its data back yet"
	}

	return " may lack data of the newest backup"
}

// isProvedDespiteLoss reports whether a backup has got its proof since the only storage last lost a blob.
// With several storages, the proof may be that of another one.
func isProvedDespiteLoss(c fsm.Replica, b *fsm.Backup) bool {
	r, u := c.Volume, c.Usage
	onlyKnownLoss := c.Lost > 0 && u.Lost <= c.Lost && !c.Suspect && r.KeyProblemOn(u.Storage) == ""

	return len(r.Storages) == 1 && onlyKnownLoss && c.LossFoundAt != 0 && b.ProvedAt > c.LossFoundAt
}

// describeDamage completes a clause about a storage that has lost data of a repository. It returns
// "" if it has lost none.
func describeDamage(v *fsm.View, c fsm.Replica) string {
	switch r, u := c.Volume, c.Usage; {
	case c.Lost > 0 || u.Lost > 0:
		return " has " + fsm.Plural(max(c.Lost, u.Lost), "damaged or missing blob")
	case c.RefillFrom != "" && v.RefillFrom(r, c.Storage) != "":
		return " has not got its data back yet"
	case r.KeyProblemOn(u.Storage) != "":
		return " has a missing or wrong key file"
	case c.Suspect:
		return " may have damaged data"
	case c.DifferingBlobs > 0:
		return " has data that differs from the primary copy"
	}

	return ""
}

func (e *evaluator) isOutdated(r *fsm.Repository, storage string) bool {
	since := incompleteSince(e.View, r, storage)
	return since != 0 && since.Add(maxCopyLag) < e.now
}

// because returns the end of a sentence with the faults.
func (c *copyCount) because() string {
	if len(c.faults) == 0 {
		return "."
	}

	return ", because " + strings.Join(slices.Compact(slices.Sorted(slices.Values(c.faults))), " and ") + "."
}

func (c *copyCount) checkReachable() (ProtectionStatus, string) {
	switch {
	case c.current > 0:
		return Protected, ""
	case c.possible > 0:
		return AtRisk, "Its newest backup may not be restorable" + c.because()
	}

	return Unprotected, "Its data can't be restored now" + c.because()
}

func (e *evaluator) checkReachableCopy(t *JudgedTask) (ProtectionStatus, string) {
	status, reason := t.copies.checkReachable()
	if status != AtRisk || e.View.AwaitedStorage(t.restorable) == "" {
		return status, reason
	}

	if older := e.View.ReadableBefore(t.restorable); older != nil {
		reason += " The one from " + formatTime(older.FinishedAt) + " can be restored now."
	}

	return status, reason
}

// checkAllCopies leaves a storage time to fetch a backup, unless that has failed.
func (e *evaluator) checkAllCopies(t *JudgedTask) (ProtectionStatus, string) {
	c := t.copies
	if c.current+c.pending >= c.wanted || c.current == 0 { // checkReachableCopy reports the latter
		return Protected, ""
	}

	return AtRisk, fmt.Sprintf("Only %d of %d copies can be used%s", c.current, c.wanted, c.because())
}

// storage is what the grid knows about a storage, whatever it holds.
type storage struct {
	name  string
	fault string // why its copies don't count, as a clause; "" if they do
	down  bool   // it is known not to serve data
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
	case n.Status == fsm.Left:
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
		s.down = false
		if !e.Cluster.HasReached(id) {
			s.fault = "no other node has lately reached " + s.name
		}
	}

	e.storages[id] = s
	return s
}
