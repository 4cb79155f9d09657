package fsm

import (
	"cmp"
	"slices"
)

// A node compares each backup with the previous one. While there are findings, it also compares it with the backups
// from before them, so that slow attacks and losses add up:
//
//	Monday     nothing counts
//	Tuesday    12 of Monday's files are encrypted    not yet suspicious
//	Wednesday  24 of Monday's files are encrypted    suspicious
//
// A suspicion ends only when the files are back or a person accepts it. That the encrypted files have gone proves
// nothing, so the node then looks for the originals.

// maxFindingAge is how long findings add up without making a backup suspicious.
const maxFindingAge = 30 * Day

// Baseline tells a node with what it compares a new backup. The strings are the ids of backups.
type Baseline struct {
	// Good has the backups whose files must not be encrypted now, the oldest first. The last is the previous one.
	Good []string `cbor:"good"`
	// Waves are the open findings. Each has a witness.
	Waves []Wave `cbor:"waves,omitempty"`
	// IsUnderAttack makes the files of these waves count until they are back.
	IsUnderAttack bool `cbor:"is_under_attack,omitempty"`

	// Reference is the backup whose folders must not have shrunk.
	Reference string `cbor:"reference"`
	// Emptied has the folders that the previous backup has found empty.
	Emptied []string `cbor:"emptied,omitempty"`

	// Snapshots has those of all these backups, unless they were deleted or damaged.
	Snapshots map[string]string `cbor:"snapshots"`
}

// OpenFindings returns the findings of a backup, which may be nil, unless a person has accepted them. Each wave names
// its witness.
func (b *Backup) OpenFindings() *Screening {
	if b == nil || b.Screening == nil || b.AcceptedAt != 0 {
		return nil
	}

	open := *b.Screening
	open.Waves = slices.Clone(open.Waves)
	for i, w := range open.Waves {
		open.Waves[i].Witness = cmp.Or(w.Witness, b.ID)
	}

	return &open
}

// BaselineOf returns what a new backup is compared with, or nil if there is nothing.
func (v *View) BaselineOf(b *Backup) *Baseline {
	if b.Task == "" || !b.IsOfPresent() || v.SourceOf(b).IsWorkload() {
		return nil
	}

	all := slices.DeleteFunc(v.GoodBackups(b.Task), func(old *Backup) bool { return old.Repository != b.Repository })
	if len(all) == 0 {
		return nil
	}

	// The findings of an adopted backup are lost.
	isScreened := func(old *Backup) bool { return old.AdoptedAt == 0 }
	previous := all[max(0, slices.IndexFunc(all, isScreened))]
	open := ValueOf(previous.OpenFindings())
	isCurrent := func(id string) bool {
		old, ok := v.Backups.Get(id)
		return previous.Anomaly != "" || ok && old.IsStored() && previous.StartedAt.Sub(old.StartedAt) <= maxFindingAge
	}

	base := &Baseline{
		Waves:         slices.DeleteFunc(open.Waves, func(w Wave) bool { return !isCurrent(w.Good) }),
		IsUnderAttack: previous.IsUnderAttack(),
		Reference:     cmp.Or(FirstUnsuspicious(all[slices.Index(all, previous):]), previous).ID,
		Snapshots:     map[string]string{},
	}

	goods := []string{base.Reference, previous.ID, all[0].ID}
	hasLosses := len(open.Shrunken) > 0 || open.Failure != "" || open.IsRejected
	isListed := slices.ContainsFunc(all, func(old *Backup) bool { return old.ID == open.Reference })
	if hasLosses && isListed && isCurrent(open.Reference) {
		base.Reference = open.Reference
	}

	for _, folder := range open.Shrunken {
		if folder.IsEmptied() {
			base.Emptied = append(base.Emptied, folder.Path)
		}
	}

	base.addBackups(all, goods)

	// No recovery brings back what was written during the attack, so it only counts while it is encrypted.
	base.Waves = slices.DeleteFunc(base.Waves, func(w Wave) bool {
		good, ok := v.Backups.Get(w.Good)
		return ok && good.Anomaly != ""
	})

	return base
}

// addBackups fills in Good and Snapshots. goods are compared in addition to those of the waves.
func (base *Baseline) addBackups(newestFirst []*Backup, goods []string) {
	others := []string{base.Reference}
	for _, w := range base.Waves {
		goods, others = append(goods, w.Good), append(others, w.Witness)
	}

	for _, b := range slices.Backward(newestFirst) {
		isGood := slices.Contains(goods, b.ID)
		if isGood {
			base.Good = append(base.Good, b.ID)
		}
		if isGood || slices.Contains(others, b.ID) {
			base.Snapshots[b.ID] = b.Snapshot
		}
	}
}

// FirstUnsuspicious returns the first of some backups that is not suspicious, or nil.
func FirstUnsuspicious(backups []*Backup) *Backup {
	if i := slices.IndexFunc(backups, func(b *Backup) bool { return b.Anomaly == "" }); i >= 0 {
		return backups[i]
	}

	return nil
}

// namedByFindings returns the ids of the backups that the retention keeps: those with which the next backup is
// compared, and those that have what a suspicious one has lost.
func namedByFindings(newestFirst []*Backup) map[string]bool {
	named := map[string]bool{}
	for i, b := range newestFirst {
		open := b.OpenFindings()
		if open == nil || i > 0 && b.Anomaly == "" {
			continue
		}

		named[open.Reference] = true
		for _, w := range open.Waves {
			named[w.Good] = true
			named[w.Witness] = named[w.Witness] || i == 0
		}
	}

	return named
}

// keptAfterFindings returns the ids of the backups that the retention keeps for [maxFindingAge], so that a person can
// still look: those of an attack, which may have work that no other has, and the last one of a former repository, with
// which nothing could be compared.
func keptAfterFindings(newestFirst []*Backup) map[string]bool {
	kept := map[string]bool{}
	for i := 1; i < len(newestFirst); i++ {
		b, next := newestFirst[i], newestFirst[i-1]
		isRecent := i == 1 || newestFirst[0].StartedAt.Sub(b.StartedAt) <= maxFindingAge

		switch {
		case b.IsUnderAttack() && (isRecent || next.IsUnderAttack() && kept[next.ID]):
			kept[b.ID] = true
		case isRecent && ValueOf(next.Screening).IsInNewRepository:
			kept[b.ID], kept[next.ID] = true, true
		}
	}

	return kept
}
