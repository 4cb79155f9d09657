package fsm

import (
	"cmp"
	"slices"
	"time"

	"bcm/fsm/table"
)

// This file says what is left to do in a [Turn].
//
// Each volume is copied by a job. The indexes in a first volume refer to packs in the further ones, and a prune moves
// data between packs. So that the disk's backups stay whole whenever it is pulled, the further volumes are copied
// first, then the first volume, and then the further ones again. Only that last job may delete their old packs.

const (
	// turnPatience is how long a turn waits for a storage, or for a verification that would free room on the disk.
	turnPatience = time.Hour
	// maxTurnJobs limits the jobs for one volume in a turn. A prune or a merge makes another one necessary.
	maxTurnJobs = 5
	// readDiskEvery is how often a turn reads all data on a disk, and not only what it writes.
	readDiskEvery = 30 * Day
)

// TurnRecord is the last job that has updated a replica on a removable disk.
type TurnRecord struct {
	CreatedAt table.Time `cbor:"created_at"`
	Jobs      int        `cbor:"jobs"` // in its turn
	Succeeded bool       `cbor:"succeeded,omitempty"`
	Error     string     `cbor:"error,omitempty"`
	ReadAt    table.Time `cbor:"read_at,omitempty"` // when a job last read all of the replica
}

// NeedsFullRead reports whether the next job must read all of the replica. One that was cut short has not read back
// what it had written.
func (r TurnRecord) NeedsFullRead(now table.Time) bool {
	return !r.Succeeded || now.Sub(r.ReadAt) >= readDiskEvery
}

// TurnProgress is what is left of the volumes in a turn. The zero value means that all are on the disk.
type TurnProgress struct {
	Due     []Replica  // they need a job now
	Wait    string     // what the turn waits for
	Until   table.Time // when a wait turns into an error; 0 if none does
	Failure TurnFailure
}

// IsOver reports whether each volume was copied, or has failed.
func (p TurnProgress) IsOver() bool { return len(p.Due) == 0 && p.Wait == "" }

// ProgressOfTurn returns what is left of the running turn of a removable disk.
func (t *Tables) ProgressOfTurn(n *Node, now table.Time) (p TurnProgress) {
	for volume := range t.Repositories.All() {
		c := turnReplica{t.CopyOn(volume, n.ID), n.Removable.Turn, now}
		if !c.isWanted() {
			continue
		}

		switch s := c.step(); {
		case s.isDue:
			p.Due = append(p.Due, c.Replica)
		case s.wait != "":
			p.Wait, p.Until = cmp.Or(p.Wait, s.wait), cmp.Or(p.Until, s.until)
		case s.failure != "" && p.Failure.Error == "":
			p.Failure = TurnFailure{Volume: volume.ID, Error: s.failure, LacksSource: s.lacksSource}
		}
	}

	for u := range t.Usages.By("due", n.ID) {
		if u.Reclaimed(t.Epoch()) && !u.Empty() && t.PurgeVerdict(&u.CopyUsage, now).Permits() {
			p.Wait = cmp.Or(p.Wait, "a removed repository is being deleted")
		}
	}

	return p
}

// turnReplica is a replica on a removable disk, at one moment of a turn.
type turnReplica struct {
	Replica
	turn Turn
	now  table.Time
}

// turnStep is the next step for a replica. The zero value means that it is done.
type turnStep struct {
	isDue   bool
	wait    string
	until   table.Time
	failure string

	lacksSource bool // of a failure
}

func (c turnReplica) on(volume *Repository) turnReplica {
	return turnReplica{c.t.CopyOn(volume, c.Storage), c.turn, c.now}
}

func (c turnReplica) isWanted() bool { return c.t.hasHadData(c.Volume) && c.IsRemovable() }

// hasHadData reports whether something was stored in a volume, even if its storages are gone.
func (t *Tables) hasHadData(volume *Repository) bool {
	return volume.HasData && (t.PrimaryCopy(volume).ChangedAt != 0 || len(volume.Storages) == 0)
}

func (c turnReplica) step() turnStep {
	job, record := c.turnJob(), c.Usage.Turn
	wasTried := record.CreatedAt >= c.turn.BeganAt

	switch {
	case job != nil && job.Status.Live():
		return turnStep{wait: "backups are being copied"}
	case job == nil && wasTried && !record.Succeeded:
		return turnStep{failure: cmp.Or(record.Error, "its copy was cancelled")}
	case job == nil && wasTried && !c.needsRepetition():
		return c.awaitGate(0)
	case job == nil && wasTried && record.Jobs >= maxTurnJobs:
		return turnStep{failure: "it kept changing while it was copied"}
	}

	if s := c.obstacle(); s != (turnStep{}) {
		return s
	}
	if job != nil {
		return turnStep{wait: "backups are being copied"}
	}

	return turnStep{isDue: true}
}

// turnJob returns the unfinished job that updates the replica, or nil.
func (c turnReplica) turnJob() *Job {
	for j := range c.t.Jobs.By("open", c.Repository) {
		if j.IsTurn && j.RequestedNode == c.Storage && !j.Cancel {
			return j
		}
	}

	return nil
}

// needsRepetition reports whether a successful job was not enough.
func (c turnReplica) needsRepetition() bool {
	held := c.Usage.HeldUntil
	if held < c.Usage.Turn.CreatedAt { // a prune or a merge was in the way
		return true
	}
	if c.predatesChangeSince(0) { // the primary has got data back since
		return true
	}

	whole, isFurther := c.t.Repositories.Get(c.Volume.Parent)
	if !isFurther {
		return false
	}

	firstHeld := c.on(whole).Usage.HeldUntil
	prunedAt, _ := lastPrune(c.t, whole.ID)
	mayDeleteNow := firstHeld > held
	holdsUpFirst := firstHeld < c.turn.BeganAt && held <= prunedAt

	return mayDeleteNow || holdsUpFirst
}

// obstacle returns what keeps a job from starting, if anything does.
func (c turnReplica) obstacle() turnStep {
	primary := c.t.PrimaryCopy(c.Volume)
	name := c.t.NodeName(primary.Storage)

	switch {
	case !primary.IsAvailable():
		return c.awaitStorage(primary.Storage)
	case c.Usage.Ahead && c.Usage.MergeError != "":
		return turnStep{failure: "the disk has data that " + name + " can't take: " + c.Usage.MergeError}
	case c.Usage.Ahead || RefillSource(c.t, c.Volume) != "":
		return turnStep{wait: "storage " + name + " is getting data back"}
	}

	for _, volume := range FurtherVolumes(c.t, c.Volume) {
		further := c.on(volume)
		if further.isWanted() && further.step().failure != "" {
			return further.step()
		}
	}

	if why := c.WhyTurnWaits(); why != "" {
		return turnStep{wait: why}
	}
	if patienceEnd := c.turn.BeganAt.Add(turnPatience); c.now < patienceEnd {
		return c.awaitGate(patienceEnd)
	}

	return turnStep{}
}

// awaitStorage waits for a primary that may only be restarting.
func (c turnReplica) awaitStorage(id string) turnStep {
	n, ok := c.t.StorageNode(id)
	if !ok {
		return turnStep{failure: "it has no fixed storage", lacksSource: true}
	}

	why := "storage " + n.Name + " is not available"
	if until := max(c.turn.BeganAt, n.OfflineSince()).Add(turnPatience); c.now < until {
		return turnStep{wait: why, until: until}
	}

	return turnStep{failure: why, lacksSource: true}
}

// awaitGate waits until the disk has destroyed its expired blobs, unless the gate refuses that. Only a turn gives it
// the time.
func (c turnReplica) awaitGate(until table.Time) turnStep {
	if !c.Usage.HasExpiry() || c.t.TrashVerdict(c.Usage, c.now).Refuses() {
		return turnStep{}
	}

	return turnStep{wait: "the backups are being verified, so that deleted data can leave the disk", until: until}
}

// WhyTurnWaits returns why a job must not update a replica on a removable disk now, "" if it may.
func (c Replica) WhyTurnWaits() string {
	prunedAt, isPruning := lastPrune(c.t, c.t.WholeRepository(c.Repository))
	if isPruning {
		return "a prune is changing the repository"
	}

	n, _ := c.t.Nodes.Get(c.Storage)
	isBehind := func(further *Repository) bool {
		held := c.t.UsageOf(further.ID, c.Storage).HeldUntil

		return c.t.hasHadData(further) && (held <= prunedAt || held < ValueOf(n).Removable.Turn.BeganAt)
	}
	if slices.ContainsFunc(FurtherVolumes(c.t, c.Volume), isBehind) {
		return "the further volumes of the repository must be copied first"
	}

	return ""
}

// WasPrunedSince reports whether a prune of the replica's repository has run after a time. A listing from then may
// have lacked both the old and the new place of some data.
func (c Replica) WasPrunedSince(at table.Time) bool {
	prunedAt, isPruning := lastPrune(c.t, c.t.WholeRepository(c.Repository))
	return isPruning || prunedAt >= at
}

// MayDeleteDestroyed reports whether a replica on a removable disk may delete the blobs that its source has destroyed.
func (c Replica) MayDeleteDestroyed() bool {
	if c.t.Doubt(c.Volume).Refuses() {
		return false
	}

	return c.Volume.Parent == "" || !c.WasPrunedSince(c.t.UsageOf(c.Volume.Parent, c.Storage).HeldUntil)
}

// NewestBackupOn returns the newest backup that a removable disk has in all its volumes.
func (t *Tables) NewestBackupOn(storage string) (newest NewestBackup) {
	for _, b := range t.Backups.Walk(table.ChangedIndex, true, nil) {
		if b.UpdatedAt <= newest.FinishedAt {
			break
		}

		r, ok := t.Repositories.Get(b.Repository)
		if !ok || !b.IsStored() || b.FinishedAt <= newest.FinishedAt {
			continue
		}

		lacks := func(volume *Repository) bool {
			return t.hasHadData(volume) && !t.CopyOn(volume, storage).HasBackup(b)
		}
		if !slices.ContainsFunc(AllVolumes(t, r), lacks) {
			newest = NewestBackup{ID: b.ID, FinishedAt: b.FinishedAt}
		}
	}

	return newest
}
