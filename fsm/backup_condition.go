package fsm

import (
	"slices"
	"strings"
)

// Integrity says whether the storages have the data of a backup.
type Integrity string

// The values are part of the API.
const (
	BackupIntact    Integrity = "intact"
	BackupUnchecked Integrity = "unchecked"
	BackupDamaged   Integrity = "damaged"
	BackupLost      Integrity = "lost"
	BackupGivenUp   Integrity = "given_up"
)

var integrityTexts = map[Integrity]string{
	BackupUnchecked: "is unchecked: no node has confirmed that the storage has all its data",
	BackupDamaged:   "is damaged: some of its data is missing or unreadable",
	BackupLost:      "is lost: no storage has its data any more",
	BackupGivenUp:   "lacks data that was given up: a restore gets what is left, if anything",
}

// IsRestorable reports whether a backup has stored data, none of which is known to be missing.
func (i Integrity) IsRestorable() bool { return i == BackupIntact || i == BackupUnchecked }

// backupFlags has the doubts about what a backup contains. The API, the command line, mounts and the console show
// a new one without further changes.
var backupFlags = []struct {
	name       string // part of the API
	text       string // follows "the backup"
	passedOver bool   // see [Condition.Usable]
	applies    func(t *Tables, b *Backup) bool
}{
	{flagDisputed, "may be from a clone of its machine", true, func(_ *Tables, b *Backup) bool { return b.Disputed }},
	{flagSuspicious, "is suspicious", false, func(_ *Tables, b *Backup) bool { return b.Anomaly != "" && !b.Disputed }},
	{FlagIncomplete, "is incomplete", false, (*Tables).hasOpenOmissions},
	{"drill_failed", "has failed a restore drill", false, (*Tables).hasFailedDrill},
	{FlagStranded, "is only on a storage that is not available", true, func(t *Tables, b *Backup) bool {
		return t.StrandedOn(b) != ""
	}},
	{FlagOffSite, "is only on a removable disk", true, (*Tables).isOnlyOffSite},
}

const (
	flagDisputed   = "disputed"
	flagSuspicious = "suspicious"
)

// FlagIncomplete marks a backup with omissions that nobody has accepted.
const FlagIncomplete = "incomplete"

// FlagOffSite marks a backup that the fixed storages have lost, and that a removable disk has.
const FlagOffSite = "off_site"

// Condition says whether a backup can be restored. It is zero for a backup that has stored nothing, or was deleted.
type Condition struct {
	Integrity Integrity
	Flags     []string
	// Usable is false if each choice of the newest backup passes over this one. It then protects nothing, and the
	// retention neither counts nor deletes it.
	Usable bool
}

// Condition returns the condition of a backup. Its rules may change with any release, so commands must not use it:
// they have [Tables.HasRecordedDamage].
func (v *View) Condition(b *Backup) Condition {
	c := Condition{Integrity: v.Integrity(b)}
	c.Usable = c.Integrity.IsRestorable()
	for _, f := range backupFlags {
		if b.IsStored() && f.applies(v.Tables, b) {
			c.Flags = append(c.Flags, f.name)
			c.Usable = c.Usable && !f.passedOver
		}
	}

	return c
}

// Integrity returns the part of [View.Condition] that concerns the storages.
func (v *View) Integrity(b *Backup) Integrity {
	switch {
	case !b.IsStored():
		return ""
	case b.GivenUp:
		return BackupGivenUp
	case v.IsLostEverywhere(b):
		return BackupLost
	case b.DamagedAt > b.ProvedAt || v.hasFailedRead(b):
		return BackupDamaged
	case !v.IsProved(b) || v.isProofInDoubt(b) || v.IsBackupLost(b):
		return BackupUnchecked
	}

	return BackupIntact
}

func (t *Tables) isOnlyOffSite(b *Backup) bool {
	return t.IsBackupLost(b) && t.RemovableDiskWith(b) != ""
}

// IsLostEverywhere is like [Tables.IsBackupLost], but false for a backup that a removable disk has.
func (t *Tables) IsLostEverywhere(b *Backup) bool {
	return t.IsBackupLost(b) && t.RemovableDiskWith(b) == ""
}

// isProofInDoubt reports whether the only storage of a backup has lost data since the proof, or may have damage that
// no scrub has located yet. A backup would not notice such damage.
func (v *View) isProofInDoubt(b *Backup) bool {
	r, ok := v.Repositories.Get(b.Repository)
	if !ok {
		return false
	}

	isSuspect := len(r.Storages) == 1 && v.PrimaryCopy(r).Suspect
	return isSuspect || b.ProvedAt < v.LossWithoutCopyAt(r)
}

// HasRecordedDamage reports whether the rows say that a backup is damaged or lost. Commands decide by it, so
// its meaning is part of the stored formats.
func (t *Tables) HasRecordedDamage(b *Backup) bool {
	return b.GivenUp || b.DamagedAt > b.ProvedAt || t.IsBackupLost(b)
}

// ConditionNames returns all values of [Integrity], and all flags.
func ConditionNames() (names []string) {
	for _, i := range []Integrity{BackupIntact, BackupUnchecked, BackupDamaged, BackupLost, BackupGivenUp} {
		names = append(names, string(i))
	}
	for _, f := range backupFlags {
		names = append(names, f.name)
	}

	return names
}

// Has reports whether one of [ConditionNames] applies.
func (c Condition) Has(name string) bool {
	return string(c.Integrity) == name || slices.Contains(c.Flags, name)
}

// AwaitsAcceptance reports whether a person must look at what the backup has stored.
func (c Condition) AwaitsAcceptance() bool {
	return c.Has(FlagIncomplete) || c.Has(flagSuspicious) || c.Has(flagDisputed)
}

// IsLostOnSite reports whether the fixed storages have lost the backup, and nobody has given it up.
func (c Condition) IsLostOnSite() bool {
	return c.Integrity == BackupLost || c.Has(FlagOffSite) && c.Integrity != BackupGivenUp
}

// IsLastResort reports whether a restore may choose the backup if none is usable: it is passed over only because it is
// on a removable disk. It protects nothing, since that disk may be anywhere.
func (c Condition) IsLastResort() bool {
	for _, f := range backupFlags {
		if f.passedOver && c.Has(f.name) != (f.name == FlagOffSite) {
			return false
		}
	}

	return c.Integrity.IsRestorable()
}

// Warnings returns the names that a person should know before a restore.
func (c Condition) Warnings() []string {
	if c.Integrity == "" || c.Integrity.IsRestorable() {
		return c.Flags
	}
	return append([]string{string(c.Integrity)}, c.Flags...)
}

// Text completes a sentence that begins with "the backup". It is empty for an intact backup without flags.
func (c Condition) Text() string {
	var parts []string
	for _, f := range backupFlags {
		if c.Has(f.name) {
			parts = append(parts, f.text)
		}
	}

	text := integrityTexts[c.Integrity]
	followsFromFlag := c.Integrity == BackupUnchecked && c.Has(FlagOffSite)
	if text != "" && !followsFromFlag {
		parts = append(parts, text)
	}

	return strings.Join(parts, " and ")
}

func (t *Tables) hasOpenOmissions(b *Backup) bool {
	_, open := t.OmissionsOf(b).Split()
	return len(open) > 0
}

func (t *Tables) hasFailedDrill(b *Backup) bool {
	_, failed := t.DrillResults(b)
	return failed != nil
}
