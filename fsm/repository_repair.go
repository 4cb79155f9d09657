package fsm

import (
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm/table"
)

// Repair is the last repair of a repository: a series of steps, each with some jobs.
type Repair struct {
	ID        string     `cbor:"id"`
	Step      RepairStep `cbor:"step"`
	Jobs      []string   `cbor:"jobs,omitempty"` // ids, of this step
	StartedAt table.Time `cbor:"started_at"`
	EndedAt   table.Time `cbor:"ended_at,omitempty"`
	// Thorough is set if a reader has met damage. Only reading all files, also in buckets, shows that it is gone.
	Thorough bool `cbor:"thorough,omitempty"`

	Fetched  int64    `cbor:"fetched,omitempty"`  // blobs
	Verified bool     `cbor:"verified,omitempty"` // the last verification has passed
	Skipped  []string `cbor:"skipped,omitempty"`  // what it could not look at, and why
	Failures []string `cbor:"failures,omitempty"` // of its jobs
	Losses   string   `cbor:"losses,omitempty"`   // what it could not heal; see [Losses.String]
	Intact   bool     `cbor:"intact,omitempty"`   // it has ended, and has seen all backups and copies whole

	LossDigest string `cbor:"loss_digest,omitempty" since:"15"` // see [Losses.Digest]
	SawBin     bool   `cbor:"saw_bin,omitempty" since:"16"`     // the last verification has included the bin
}

// IsRunning reports whether a repair, which may be nil, has steps left.
func (r *Repair) IsRunning() bool { return r != nil && r.EndedAt == 0 }

// HasJob reports whether a job belongs to the present step of a repair, which may be nil.
func (r *Repair) HasJob(id string) bool { return r.IsRunning() && slices.Contains(r.Jobs, id) }

// RepairStep is a step of a repair.
type RepairStep string

// The steps, in their order.
const (
	RepairScrub   RepairStep = "scrub"   // each storage reads its copy
	RepairFetch   RepairStep = "fetch"   // the primary asks the others for the blobs that it misses
	RepairVerify  RepairStep = "verify"  // finds the backups that still lack data
	RepairSearch  RepairStep = "search"  // if there are some, the primary fetches all that any storage keeps
	RepairSalvage RepairStep = "salvage" // rebuilds indexes, and saves what is left of lost packs
	RepairGiveUp  RepairStep = "give-up" // only if a person says so
	RepairRecheck RepairStep = "recheck"
	RepairCopy    RepairStep = "copy" // the secondary copies follow
	RepairDone    RepairStep = "done"
)

// Losses is what a repository lacks, or can't unite with its primary copies.
type Losses struct {
	Blobs   int64     // lost on the primary copies
	Backups []*Backup // lost or damaged, also in the bin
	Copies  []Replica // with data that the primary has refused, or seems to have pruned
}

// LossesOf returns the losses of a repository that nobody has given up.
func (t *Tables) LossesOf(r *Repository) (l Losses) {
	for _, volume := range AllVolumes(t, r) {
		l.Blobs += t.PrimaryCopy(volume).Lost
		for _, c := range t.Sources(volume) {
			if c.Untrimmed > 0 || c.Usage.MergeError != "" && c.IsUnmerged() {
				l.Copies = append(l.Copies, c)
			}
		}
	}

	l.Backups = append(t.DamagedBackups(r.ID), t.DamagedInBin(r.ID)...)
	return l
}

// RepairAdvice ends a message about a volume with the repair of its repository, if that has losses.
func (t *Tables) RepairAdvice(volume *Repository) string {
	r, ok := t.Repositories.Get(t.WholeRepository(volume.ID))
	if !ok || t.LossesOf(r).IsEmpty() {
		return ""
	}

	return "; run bcm storage repository repair " + advice.Quote(r.Name)
}

// DamagedInBin returns the backups of a repository for which [Backup.IsDamagedInBin] is true.
func (t *Tables) DamagedInBin(repository string) (all []*Backup) {
	for b := range t.Backups.By("bin", repository) {
		if b.IsDamagedInBin() && !t.ReplaysBefore(16) {
			all = append(all, b)
		}
	}

	return all
}

// IsDamagedInBin reports whether a backup could be undeleted, but has damage that nobody has given up.
func (b *Backup) IsDamagedInBin() bool { return b.Bin != nil && b.DamagedAt > b.ProvedAt && !b.GivenUp }

// DamagedBackups returns the lost and damaged backups of a repository that nobody has given up.
func (t *Tables) DamagedBackups(repository string) (all []*Backup) {
	for b := range t.BackupsIn(repository) {
		if !b.GivenUp && t.HasRecordedDamage(b) {
			all = append(all, b)
		}
	}

	slices.SortFunc(all, CompareStart)
	return all
}

// GivenUpBackups returns the backups of a repository whose damage a person has accepted, also those in the bin.
func (t *Tables) GivenUpBackups(repository string) []*Backup {
	all := slices.Collect(t.BackupsIn(repository))
	if !t.ReplaysBefore(16) {
		all = slices.AppendSeq(all, t.Backups.By("bin", repository))
	}

	return slices.DeleteFunc(all, func(b *Backup) bool { return !b.GivenUp })
}

// IsUnchecked reports whether a backup is in the bin, or was not verified since it has left it.
func (b *Backup) IsUnchecked() bool { return b.Bin != nil || b.UndeletedAt > b.ProvedAt }

// BinMayLackData reports whether backups in the bin may need a disk that has left the grid. No verification tells.
func (t *Tables) BinMayLackData(volume *Repository) bool {
	hasReturned := slices.ContainsFunc(t.Sources(volume), func(c Replica) bool {
		return c.Usage.Old && c.Usage.KeepReason == KeptUnrecorded
	})

	return slices.ContainsFunc(slices.Collect(t.Backups.By("bin", t.WholeRepository(volume.ID))), func(b *Backup) bool {
		return hasReturned || slices.ContainsFunc(b.Storages, func(id string) bool { return !t.Nodes.Has(id) })
	})
}

// MayHaveGivenUpData reports whether an old copy that the grid keeps may be the last one of a backup that was given
// up, or is unchecked.
func (t *Tables) MayHaveGivenUpData(volume string, u *CopyUsage) bool {
	isKept := u.Old && !u.Reclaimed(t.Epoch()) && u.KeepReason != KeptForApproval
	whole, isNew := t.WholeRepository(volume), u.FetchedAt == 0 && u.KeepReason == KeptUnrecorded

	mayNeedIt := func(b *Backup) bool { return b.GivenUp || b.IsUnchecked() && u.KeepReason == KeptUnrecorded }

	return isKept && (isNew && t.Backups.Count("bin", whole) > 0 ||
		slices.ContainsFunc(slices.Collect(t.BackupsIn(whole)), mayNeedIt))
}

// GivenUpOutsideBin returns the given-up backups of a volume's repository that only a person can delete.
func (t *Tables) GivenUpOutsideBin(volume string) []*Backup {
	return slices.DeleteFunc(t.GivenUpBackups(t.WholeRepository(volume)), func(b *Backup) bool { return b.Bin != nil })
}

// RemovalCommand returns the command that deletes some backups, or the first of them if they are many.
func RemovalCommand(backups []*Backup) string {
	const maxNamed = 10

	command := "bcm backup remove"
	for _, b := range backups[:min(len(backups), maxNamed)] {
		command += " " + advice.Quote(b.ID)
	}

	return command
}

// IsEmpty reports whether nothing is lost.
func (l Losses) IsEmpty() bool { return l.Blobs == 0 && len(l.Backups) == 0 && len(l.Copies) == 0 }

// Digest identifies the losses. It depends neither on names nor on wording.
func (l Losses) Digest() string {
	parts := []string{"losses", fmt.Sprint(l.Blobs)}
	for _, b := range l.Backups {
		parts = append(parts, b.ID)
	}
	for _, c := range l.Copies {
		parts = append(parts, RepositoryCopyID(c.Volume.ID, c.Storage))
	}

	slices.Sort(parts)
	return DeriveID(parts...)
}

// hasEndedWith reports whether a repair, which may be nil, has failed to heal exactly these losses.
func (r *Repair) hasEndedWith(l Losses) bool {
	if r != nil && r.LossDigest == "" {
		return r.Losses == l.String()
	}
	return r != nil && r.LossDigest == l.Digest()
}

// WhyNoGiveUp returns why the losses of a repository can't be given up now, "" if they can.
func (t *Tables) WhyNoGiveUp(r *Repository) string {
	switch losses := t.LossesOf(r); {
	case losses.IsEmpty():
		return "nothing is known to be lost"
	case !r.Repair.hasEndedWith(losses) || r.LostAt > r.Repair.StartedAt:
		return "no repair has tried to heal the present losses"
	case len(r.Repair.Skipped) > 0:
		return "the last repair could not look at everything: " + r.Repair.Skipped[0]
	}

	return ""
}
