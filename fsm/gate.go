package fsm

import (
	"cmp"
	"slices"

	"bcm/fsm/table"
)

// A storage destroys deleted data and old copies only with a permit. The gate gives one when it has just seen that
// all kept backups are whole without that data. docs/reference/last-copy.md states the promise.
//
// A storage makes a [GateRequest] when its waiting time has passed. The evidence must be newer than the request:
//
//   - For an old copy, first a merge, in which the primary fetches each blob that it neither has nor has deleted.
//     Then a copy that stays is read in full.
//   - A check, which is a verification of the primary copies. For deleted data, it also reads the packs that now have
//     the contents of the deleted ones.
//
// All of it comes from the disks and buckets, not from a cache.
//
// Commands decide by the gate, so its rules are part of the stored formats.

// evidenceTTL is how long a check or a reading counts.
const evidenceTTL = 2 * Day

// Verdict is the answer of the gate. The zero value permits.
type Verdict struct {
	Why     string    // why the data must stay
	Backups []*Backup // that may need it
	Pending bool      // nothing speaks against it, but the evidence is missing
}

// Permits reports whether the data may go.
func (v Verdict) Permits() bool { return v.Why == "" }

// Refuses reports whether the data stays until something changes.
func (v Verdict) Refuses() bool { return !v.Permits() && !v.Pending }

// String returns the reason with the newest backups.
func (v Verdict) String() string {
	const maxNamed = 10

	newestFirst := slices.SortedFunc(slices.Values(v.Backups), func(a, b *Backup) int { return CompareStart(b, a) })

	var ids []string
	for _, b := range newestFirst[:min(len(newestFirst), maxNamed)] {
		ids = append(ids, b.ID)
	}
	if len(newestFirst) > maxNamed {
		ids = append(ids, "…")
	}
	if len(ids) == 0 {
		return v.Why
	}

	return v.Why + "; this concerns " + Plural(len(v.Backups), "backup") + " (" + JoinOrNone(ids) + ")"
}

// Doubt refuses if something is known that speaks against the primary copies of a volume's repository.
func (t *Tables) Doubt(volume *Repository) Verdict {
	r, ok := t.Repositories.Get(t.WholeRepository(volume.ID))
	if !ok {
		return unknownRepository
	}
	if damaged := t.DamagedBackups(r.ID); len(damaged) > 0 {
		return Verdict{Why: "backups are damaged or lost", Backups: damaged}
	}

	for _, one := range AllVolumes(t, r) {
		if why := t.whyNotWhole(one); why != "" {
			return Verdict{Why: why, Backups: slices.Collect(t.BackupsIn(r.ID))}
		}
	}

	return Verdict{}
}

var unknownRepository = Verdict{Why: "the cluster doesn't know the backups of the repository"}

// whyNotWhole returns why the primary copy of a volume may lack data, "" if nothing says so.
func (t *Tables) whyNotWhole(volume *Repository) string {
	primary := t.PrimaryCopy(volume)
	name := t.NodeName(primary.Storage)

	switch other := t.StorageWithLostData(volume); {
	case len(volume.Storages) == 0:
		return "the repository has no storage"
	case !primary.IsAvailable():
		return "the primary storage " + name + " is not available"
	case primary.awaitsRefill():
		return "the primary storage " + name + " has not got its data back yet"
	case primary.Lost > 0:
		return "the primary storage " + name + " has lost blobs"
	case other != "":
		return t.NodeName(other) + " may have data that the repository has lost"
	}

	return t.WhyUnmerged(volume)
}

// awaitsRefill reports whether a primary copy has yet to get its data back, even if the source is down.
func (c Replica) awaitsRefill() bool {
	t := c.t
	hasSource := t.Nodes.Has(c.RefillFrom) && t.HasDataOf(c.Volume, c.RefillFrom)

	return c.IsPrimary() && (hasSource || !IsCompleteCopy(t, c.Volume, c.Storage))
}

// GateRequest asks the gate whether the backups can do without some data of a copy.
type GateRequest struct {
	copy       Replica
	obstacle   string        // a reason to refuse that is not about wholeness
	batch      uint64        // of deleted data; the check must cover it
	needsMerge bool          // the primary has yet to take all that an old copy has
	checkFrom  table.Time    // the check must begin later
	toRead     []*Repository // the volumes of which a copy must be read in full
	readFrom   table.Time    // that must begin later
}

// Verdict answers a request.
func (q GateRequest) Verdict(now table.Time) Verdict {
	t := q.copy.t
	if doubt := t.Doubt(q.copy.Volume); doubt.Refuses() {
		return doubt
	}
	if q.obstacle != "" {
		return Verdict{Why: q.obstacle}
	}
	if q.needsMerge {
		return awaitMerge(q.copy)
	}
	if unread := q.Unread(now); len(unread) > 0 {
		return awaitReading(unread[0])
	}

	check := q.Check(now)
	if check != nil && check.Status.Ended() {
		return q.resultOf(check)
	}

	for n := range t.Nodes.By("role", RoleBackupManager) {
		if n.Ready(RoleBackupManager) {
			return Verdict{Why: "the backups must be verified first", Pending: true}
		}
	}

	return Verdict{Why: "no backup manager can verify the backups now"}
}

// IsInOrder reports whether evidence is all that a request may lack.
func (q GateRequest) IsInOrder() bool {
	return q.obstacle == "" && q.copy.t.Doubt(q.copy.Volume).Permits()
}

// Unmerged returns the old copy from which the primary must fetch first, and false if there is none.
func (q GateRequest) Unmerged() (Replica, bool) { return q.copy, q.needsMerge }

func awaitMerge(old Replica) Verdict {
	primary := old.t.PrimaryCopy(old.Volume)
	return await(primary, "the old copy must be compared with that on "+old.t.NodeName(primary.Storage)+" first")
}

func awaitReading(c Replica) Verdict {
	return await(c, "the copy on "+c.t.NodeName(c.Storage)+" must be read first")
}

// await returns the verdict while a copy has a job to do.
func await(c Replica, why string) Verdict {
	if c.Error != "" {
		return Verdict{Why: why + ", but its last job has failed: " + c.Error}
	}

	return Verdict{Why: why, Pending: true}
}

// Unread returns the copies that have yet to be read in full. It prefers disks, because downloads cost money.
func (q GateRequest) Unread(now table.Time) (unread []Replica) {
	t := q.copy.t
	wasRead := func(c Replica) bool {
		isRecent := c.LastRead.From > q.readFrom && now.Sub(c.LastRead.Until) < evidenceTTL
		hasData := c.IsComplete() || c.AsOf > q.readFrom
		isUsable := c.Lost == 0 && c.IsAvailable()

		return isRecent && hasData && isUsable
	}

	for _, volume := range q.toRead {
		if !slices.ContainsFunc(t.Copies(volume), wasRead) {
			storage := t.DiskInsteadOf(volume, volume.Primary())
			if storage == "" || t.ReadsCaches(storage) {
				storage = volume.Primary()
			}

			unread = append(unread, t.CopyOn(volume, storage))
		}
	}

	return unread
}

// Check returns the check that answers a request or is about to, nil if a new one is needed.
func (q GateRequest) Check(now table.Time) *Job {
	t := q.copy.t

	r, _ := t.Repositories.Get(t.WholeRepository(q.copy.Repository))
	j, ok := t.Jobs.Get(t.PrimaryCopy(r).Check)
	if !ok || j.AssignedAt <= q.checkFrom || j.Fence.Epoch != t.Epoch() {
		return nil
	}
	if j.Status.Ended() && now.Sub(j.FinishedAt) >= evidenceTTL {
		return nil
	}
	if j.Status == Succeeded && !q.isCoveredBy(j) && !t.ReadsCaches(j.Node) {
		return nil
	}

	for _, volume := range AllVolumes(t, r) {
		primary := t.PrimaryCopy(volume)
		hasChanged := max(volume.LostAt, volume.VolumeLostAt, primary.LossFoundAt) >= j.AssignedAt
		if primary.Check != j.ID || hasChanged {
			return nil
		}
	}

	return j
}

// isCoveredBy reports whether a check has looked at what the request is about. It leaves out the deleted data of a
// storage that is offline.
func (q GateRequest) isCoveredBy(check *Job) bool {
	if q.copy.t.AwaitsFormat(17) {
		return true
	}

	return check.Coverage != nil && (q.batch == 0 || slices.Contains(check.Coverage.Batches, q.batch))
}

// resultOf returns the verdict of a check that has ended.
func (q GateRequest) resultOf(check *Job) Verdict {
	t := q.copy.t

	switch {
	case check.Status != Succeeded:
		reason := cmp.Or(check.Error, string(check.Status))
		return Verdict{Why: "verification " + check.ID + " has not passed: " + reason}
	case !check.ReadBack || !q.isCoveredBy(check):
		return Verdict{Why: t.NodeName(check.Node) + " needs an upgrade to verify the backups"}
	}

	if damaged := t.DamagedInBin(check.Repository); len(damaged) > 0 {
		return Verdict{Why: "backups in the bin are not whole", Backups: damaged}
	}

	return Verdict{}
}
