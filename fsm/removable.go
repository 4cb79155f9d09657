package fsm

import (
	"iter"
	"slices"

	"bcm/fsm/table"
)

// A removable disk is a storage whose disk comes and goes, while its node stays online. It gets a replica of each
// volume, but is none of the volume's storages. So it never becomes a primary, and no other work waits for it.
//
// Its replicas are leftovers that are never reclaimed. Like other leftovers, they serve restores and heal a primary
// while the disk is there.
//
// The node opens the disk only on request: for a [Turn], or while [Tables.WhyDiskNeeded] has a reason.

// WhyRemovable says why a removable disk can't be one of the storages of a volume.
const WhyRemovable = "it is a removable disk"

// RemovableDisk is what the state knows about the disk of a removable storage.
type RemovableDisk struct {
	DiskReport

	// Wanted is the mount that the node should keep open, 0 if it should release the disk.
	Wanted uint64 `cbor:"wanted,omitempty"`
	// ReleasedAt is when the node first released the disk after it was mounted.
	ReleasedAt table.Time `cbor:"released_at,omitempty"`

	Turn Turn `cbor:"turn,omitzero"` // the last one

	// Failure says why the last turn has left the disk incomplete.
	Failure TurnFailure `cbor:"failure,omitzero"`
	// UpdatedAt is the end of the last turn without a failure.
	UpdatedAt table.Time `cbor:"updated_at,omitempty"`
	// HasState says that a turn has stored a copy of the state, which needs a passphrase.
	HasState bool `cbor:"has_state,omitempty"`

	Newest NewestBackup `cbor:"newest,omitzero"`
}

// WhyIncomplete returns why the last turn that has ended was no update, "" if it was one.
func (d *RemovableDisk) WhyIncomplete() string {
	if d.Failure.Error == "" && d.Turn.EndedAt > d.UpdatedAt {
		return "it was interrupted, or the disk has failed"
	}

	return d.Failure.Error
}

// DiskReport is what a node says about its removable disk.
type DiskReport struct {
	IsRemovable bool `cbor:"removable,omitempty"`
	// Mount is a new number each time that the node finds its disk, and 0 while the disk is away.
	Mount uint64 `cbor:"mount,omitempty"`
	// IsOpen says that the node has open files on the disk, so that it can't be unmounted.
	IsOpen bool `cbor:"open,omitempty"`
	// IsReady says that the node has also reported the contents of the disk.
	IsReady bool `cbor:"ready,omitempty"`
	// Problem says why the node can't use the disk.
	Problem string `cbor:"problem,omitempty"`
}

// NewestBackup names the newest backup on a disk. The grid may have deleted it since.
type NewestBackup struct {
	ID         string     `cbor:"id"`
	FinishedAt table.Time `cbor:"finished_at"`
}

// Turn is one update of a removable disk. The disk first copies all volumes, and then gets the state, which therefore
// knows what the disk has.
type Turn struct {
	Mount    uint64      `cbor:"mount"`
	BeganAt  table.Time  `cbor:"began_at"`
	CopiedAt table.Time  `cbor:"copied_at,omitempty"` // when the last volume was copied, or had failed
	EndedAt  table.Time  `cbor:"ended_at,omitempty"`
	Failure  TurnFailure `cbor:"failure,omitzero"` // of the first volume that has failed
}

// TurnFailure says why something is missing on a removable disk.
type TurnFailure struct {
	Volume string `cbor:"volume,omitempty"` // id; "" for the state
	Error  string `cbor:"error"`

	LacksSource bool `cbor:"lacks_source,omitempty"` // a fixed storage was away, so the disk is not at fault
}

// HasSourceAgain reports whether a turn has failed for lack of a fixed storage, and would find one now.
func (t *Tables) HasSourceAgain(f TurnFailure) bool {
	r, ok := t.Repositories.Get(t.WholeRepository(f.Volume))
	isAway := func(volume *Repository) bool { return !t.PrimaryCopy(volume).IsAvailable() }

	return ok && f.LacksSource && !slices.ContainsFunc(AllVolumes(t, r), isAway)
}

// IsRunning reports whether the turn has begun and not ended.
func (t Turn) IsRunning() bool { return t.BeganAt != 0 && t.EndedAt == 0 }

// AwaitsState reports whether only the copy of the state is left to do.
func (t Turn) AwaitsState() bool { return t.IsRunning() && t.CopiedAt != 0 }

// IsRemovable reports whether the node is a storage with a removable disk.
func (n *Node) IsRemovable() bool { return n.Removable.IsRemovable }

// IsRemovable is like [Node.IsRemovable], for an id.
func (t *Tables) IsRemovable(storage string) bool {
	n, ok := t.Nodes.Get(storage)
	return ok && n.IsRemovable()
}

// HasDisk reports whether a storage is online, and has its disk open if that is removable.
func (n *Node) HasDisk() bool {
	d := &n.Removable
	return n.Up() && (!d.IsRemovable || d.IsReady && d.Wanted == d.Mount)
}

// RemovableDisks yields the storages with removable disks. The index of roles leaves them out.
func (t *Tables) RemovableDisks() iter.Seq[*Node] { return t.Nodes.By("role", removableKey) }

// removableKey replaces the role of a removable storage in the index of roles, so that no search for a place to put
// data finds it.
const removableKey = "removable"

// AllStorages returns the fixed storages and the removable ones.
func (t *Tables) AllStorages() []*Node {
	return slices.AppendSeq(slices.Collect(t.Nodes.By("role", RoleStorage)), t.RemovableDisks())
}

// IsRemovable reports whether a replica is the additional one on a removable disk.
func (c Replica) IsRemovable() bool {
	return c.t.IsRemovable(c.Storage) && !slices.Contains(c.Volume.Storages, c.Storage)
}

// IsMounted reports whether a replica is on a removable disk that the cluster can have opened.
func (c Replica) IsMounted() bool {
	n, ok := c.t.Nodes.Get(c.Storage)
	if !ok || !n.Up() || n.Mode != Active {
		return false
	}

	return n.Removable.Mount != 0 && n.Removable.Problem == ""
}

// RemovableReplicas returns the replicas of some volumes on removable disks.
func (t *Tables) RemovableReplicas(volumes ...*Repository) (all []Replica) {
	for _, volume := range volumes {
		all = append(all, t.Sources(volume)...)
	}

	return slices.DeleteFunc(all, func(c Replica) bool { return !c.IsRemovable() })
}

// RemovableDiskWith returns the id of a removable disk that has a backup, "" if there is none.
func (t *Tables) RemovableDiskWith(b *Backup) string {
	r, ok := t.Repositories.Get(b.Repository)
	if !ok {
		return ""
	}

	for _, c := range t.RemovableReplicas(r) {
		if c.HasBackup(b) {
			return c.Storage
		}
	}

	return ""
}

// WhyDiskNeeded returns why the grid may have to read a removable disk, "" if it can do without it.
func (t *Tables) WhyDiskNeeded(n *Node) string {
	switch {
	case t.Repositories.Count("storage", n.ID) > 0:
		return "its repositories must move to a fixed storage first"
	case t.Jobs.Count("scrub", n.ID) > 0:
		return "a scrub reads the disk"
	}

	for u := range t.Usages.By("old", n.ID) {
		volume, ok := t.Repositories.Get(u.Repository)
		if !ok || u.Blobs == 0 {
			continue
		}

		if why := t.CopyOn(volume, n.ID).whyNeeded(); why != "" {
			return why
		}
	}

	return ""
}

// whyNeeded returns why restores or the primary may need a replica on a removable disk, "" if they don't.
func (c Replica) whyNeeded() string {
	primary := c.t.PrimaryCopy(c.Volume)
	name := c.t.NodeName(primary.Storage)
	mayHaveLostData := c.t.MayHaveLostData(c.Volume, c.Usage) && c.Usage.AskedAt <= c.Volume.LostAt
	awaitsMerge := c.Usage.Ahead && c.Usage.MergeError == ""

	switch {
	case len(c.Volume.Storages) == 0:
		return "a repository has no fixed storage, so restores need the disk; add a storage, which then gets the data"
	case !primary.IsAvailable():
		return "storage " + name + " is not available, so restores may need the disk"
	case mayHaveLostData, awaitsMerge, primary.RefillFrom == c.Storage, c.isBeingFetched():
		return "storage " + name + " is getting data back from the disk"
	case c.Volume.Repair.IsRunning():
		return "a repair may need the disk"
	}

	return ""
}

// isBeingFetched reports whether the primary has an unfinished job that reads a replica.
func (c Replica) isBeingFetched() bool {
	for j := range c.t.Jobs.By("open", c.Repository) {
		if j.Storage == c.Storage {
			return true
		}
	}

	return false
}
