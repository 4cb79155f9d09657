package fsm

import (
	"slices"
)

// maxReferenceAge is how long findings add up without making a backup suspicious.
const maxReferenceAge = 30 * Day

// Reference is a backup with which a node compares the files of a new one.
type Reference struct {
	Backup   string `cbor:"backup"`
	Snapshot string `cbor:"snapshot"`
}

// ReferenceAmong returns the backup with which the next one is compared, or nil. That is the newest one in which
// nothing has counted, or that a person has accepted. So it is normally the newest of all:
//
//	Monday     nothing counts        the reference until Wednesday's backup is accepted, or the files are back
//	Tuesday    12 files encrypted    not yet suspicious
//	Wednesday  24 files encrypted    suspicious
func ReferenceAmong(newestFirst []*Backup) *Backup {
	var wanted string // the reference of the newest backup with findings
	var isSuspicious bool

	for _, b := range newestFirst {
		isUnaffected := !b.Screening.HasFindings() && b.AdoptedAt == 0 // the findings of an adopted one are lost
		isBaseline := isUnaffected || b.AcceptedAt != 0 || b.ID == wanted
		switch {
		case b.Anomaly != "":
			isSuspicious = true
		case isBaseline && !isSuspicious && newestFirst[0].StartedAt.Sub(b.StartedAt) > maxReferenceAge:
			return newestFirst[0]
		case isBaseline:
			return b
		}

		if wanted == "" {
			wanted = ValueOf(b.Screening).Reference
		}
	}

	return FirstUnsuspicious(newestFirst) // the reference was deleted or damaged
}

// FirstUnsuspicious returns the first of some backups that is not suspicious, or nil.
func FirstUnsuspicious(backups []*Backup) *Backup {
	if i := slices.IndexFunc(backups, func(b *Backup) bool { return b.Anomaly == "" }); i >= 0 {
		return backups[i]
	}

	return nil
}

// ReferenceOf returns the last backup from before the findings of a suspicious one, or nil.
func (v *View) ReferenceOf(b *Backup) *Backup {
	isLater := func(other *Backup) bool { return CompareStart(other, b) > 0 }
	return ReferenceAmong(slices.DeleteFunc(v.GoodBackups(b.Task), isLater))
}

// AttackedBackup returns the newest backup of a task if [Backup.IsUnderAttack] holds for it, or else nil.
func (v *View) AttackedBackup(task string) *Backup {
	good := v.GoodBackups(task)
	if len(good) == 0 || !good[0].IsUnderAttack() {
		return nil
	}

	return good[0]
}

// References returns the backups with which a node compares a new one.
//
// While findings add up, the previous backup follows the reference, because files that are younger than the reference
// can be encrypted too. If that comparison is alarming by itself, it counts: the attack was sudden, and the previous
// backup has the newest work.
func (v *View) References(b *Backup) (all []Reference) {
	if b.Task == "" || !b.IsOfPresent() || v.SourceOf(b).IsWorkload() {
		return nil
	}

	good := slices.DeleteFunc(v.GoodBackups(b.Task), func(old *Backup) bool { return old.Repository != b.Repository })
	reference := ReferenceAmong(good)
	if reference == nil {
		return nil
	}

	all = []Reference{{reference.ID, reference.Snapshot}}
	previous := good[0]
	if previous != reference && previous.Anomaly == "" {
		all = append(all, Reference{previous.ID, previous.Snapshot})
	}

	return all
}

// neededReferences returns the ids of the backups that the retention keeps: the reference of the next backup, and those
// of suspicious ones. If such a reference has findings itself, its own has the files that were encrypted by then.
func neededReferences(newestFirst []*Backup) map[string]bool {
	needed, beforeSuspicion := map[string]bool{}, map[string]bool{}
	for i, b := range newestFirst {
		if !b.Screening.HasFindings() || b.AcceptedAt != 0 {
			continue
		}

		reference := b.Screening.Reference
		if b.Anomaly != "" {
			beforeSuspicion[reference] = true
		}
		if i == 0 || b.Anomaly != "" || beforeSuspicion[b.ID] {
			needed[reference] = true
		}
	}

	return needed
}
