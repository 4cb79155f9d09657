package fsm

import (
	"slices"
	"time"

	"bcm/fsm/table"
)

// UndeleteGrace is how long the retention spares a backup that was taken out of the bin, so that a
// person can correct the rule that deleted it.
const UndeleteGrace = 7 * Day

// NewGridBinTime is how long the bin of a new grid keeps backups. A mistake must be noticed after a long weekend.
const NewGridBinTime = 7 * Day

// BinRule says how long deleted backups stay whole.
type BinRule struct {
	Keep time.Duration `cbor:"keep"` // 0 switches the bin off
}

// BinRule returns the rule for the next deletion.
func (t *Tables) BinRule() BinRule {
	if t.ReplaysBefore(14) {
		return BinRule{}
	}

	r := BinRule{Keep: 3 * Day} // for grids from before format 17; later ones begin with a setting
	t.readSetting(BinSetting, &r)
	return r
}

// Check returns an error when the time is out of range.
func (r BinRule) Check() error {
	if r.Keep < 0 || r.Keep > 365*Day {
		return InvalidField("bin.keep", "must be at most 365 days, or 0 to switch the bin off")
	}
	return nil
}

// BinEntry marks a deleted backup whose snapshot is still kept.
type BinEntry struct {
	DeletedAt table.Time `cbor:"deleted_at"`
	// The rule at that time. A later mistake in the setting must not empty the bin.
	Keep   time.Duration `cbor:"keep"`
	By     string        `cbor:"by"`               // author of the deletion
	Change string        `cbor:"change,omitempty"` // see [Task.Change]
}

// BinUntil returns when a backup leaves the bin for good, 0 if it is not in the bin. The time begins again
// when an older state is restored, which doesn't know if the backup was undeleted meanwhile.
func (t *Tables) BinUntil(b *Backup) table.Time {
	if b.Bin == nil {
		return 0
	}

	return max(b.Bin.DeletedAt, t.ReplacedAt()).Add(b.Bin.Keep)
}

// SparedUntil returns until when the retention spares an undeleted or adopted backup, 0 if it doesn't at a moment.
func (b *Backup) SparedUntil(at table.Time) table.Time {
	since := max(b.UndeletedAt, b.AdoptedAt)
	until := since.Add(UndeleteGrace)
	if since == 0 || until <= at || b.Status == Deleted {
		return 0
	}

	return until
}

// BinAdvice ends a message about a backup without data. It is "" unless the backup is in the bin.
func (b *Backup) BinAdvice() string {
	if b.Bin == nil {
		return ""
	}

	if b.IsUndo {
		return "; it has the files that a restore has replaced, for bcm restore --undo or, with data:write, " +
			"bcm storage repository restore; see: bcm backup show " + b.ID
	}

	return "; to bring it back: bcm backup undelete " + b.ID
}

// Undelete changes the copy of a backup's row so that it leaves the bin, and corrects the history.
func (tx *Tx) Undelete(b *Backup) {
	tx.RecordDay(b.Client, b.Task, b.Bin.DeletedAt, func(d *DayFigures) { d.Deleted = max(0, d.Deleted-1) })
	b.Status, b.StatusBeforeDeletion = b.StatusBeforeDeletion, ""
	b.Bin, b.UndeletedAt = nil, tx.At
}

// CanUndelete reports whether a backup is in the bin, and still has its client and its repository. An undo
// backup stays in the bin.
func (t *Tables) CanUndelete(b *Backup) bool {
	mayLeaveBin := b.Bin != nil && !b.IsUndo
	return mayLeaveBin && t.Clients.Has(b.Client) && t.Repositories.Has(b.Repository)
}

// UndeleteProtected takes pinned and held backups out of the bin. Only a restore of the state puts them there.
func (tx *Tx) UndeleteProtected() {
	for _, old := range slices.Collect(tx.Backups.By("status", string(Deleted))) {
		if tx.CanUndelete(old) && old.ProtectionReason(tx.SureTime()) != "" {
			b := *old
			tx.Undelete(&b)
			Put(tx, tx.Backups, &b)
		}
	}
}
