package simulation

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// backup is what the model knows about a backup.
type backup struct {
	shownRun     // as it was last seen; once it is good, only Lost changes
	source       *source
	repositoryID string    // its name may change
	versions     []tree    // of the source while it ran
	first        int       // the index of the first of them
	seenAt       time.Time // when it was first seen
	goodAt       time.Time // when it was first seen as good; zero before

	protection
	deleted  bool // by a person or the retention
	excused  bool // faults may have destroyed all copies of its data
	unlisted bool // an older state was restored, so only its repository knows it
}

// protection keeps a backup from being deleted.
type protection struct {
	pinned    bool
	heldUntil time.Time
}

func (p protection) protects() bool { return p.pinned || p.heldUntil.After(time.Now()) }

// kept returns the backups that must be restorable, oldest first.
func (s *Simulation) kept() []*backup {
	all := slices.DeleteFunc(slices.Collect(maps.Values(s.backups)), func(b *backup) bool {
		return b.goodAt.IsZero() || b.deleted
	})
	slices.SortFunc(all, func(a, b *backup) int {
		return cmp.Or(a.goodAt.Compare(b.goodAt), a.FinishedAt.Compare(b.FinishedAt), cmp.Compare(a.Task, b.Task))
	})

	return all
}

// observe brings the model up to date. It returns a finding if a backup is gone that should be there.
func (s *Simulation) observe() error {
	all, err := list[shownRun](s, "backups")
	if err != nil {
		return err
	}

	shown, slots := map[string]shownRun{}, map[[2]string]string{}
	for _, r := range all {
		shown[r.ID] = r
		s.record(r)

		slot := [2]string{r.Task, r.Slot}
		if slots[slot] != "" && r.Slot != "" {
			return True.broken("the schedule has started %s twice for %s: %s and %s", r.Task, r.Slot, r.ID, slots[slot])
		}
		slots[slot] = r.ID
	}

	for _, source := range s.sources {
		source.observed = source.newest()
	}

	for _, b := range s.kept() {
		now := shown[b.ID]
		if b.repositoryID == "" && now.Repository != "" {
			var r named
			_ = s.get("repositories/"+now.Repository+"?consistent=true", &r) // or at the next look
			b.repositoryID = r.ID
		}

		switch {
		case b.unlisted:
		case now.good():
			b.Lost = now.Lost
		case s.mayExpire(b):
			b.deleted = true
		default:
			return Kept.broken("backup %s of %s is now %q; it was good since %v, pinned: %v, held until %v",
				b.ID, b.Task, now.Status, b.goodAt.UTC(), b.pinned, b.heldUntil.UTC())
		}
	}

	return nil
}

func (s *Simulation) record(r shownRun) {
	b := s.backups[r.ID]
	if b == nil {
		source := s.sources[firstName(r.Task)]
		b = &backup{
			source: source,
			first:  source.observed,
			seenAt: time.Now(),
		}
		s.backups[r.ID] = b
	}

	if b.unlisted { // a schedule has used its id again
		*b = backup{source: b.source, first: b.first, seenAt: time.Now()}
	}
	if !b.goodAt.IsZero() {
		return
	}

	b.shownRun = r
	b.excused = b.excused || slices.ContainsFunc(s.damage, func(d damage) bool { return d.spoils(b) })
	if r.good() {
		b.goodAt, b.versions = time.Now(), b.source.versions[b.first:]
		s.result.Backups++
	}
}

// mayExpire reports whether the retention may delete a backup: nothing protects it, and there are
// enough newer ones.
func (s *Simulation) mayExpire(b *backup) bool {
	newer := 0
	for _, other := range s.backups {
		// A backup that ended between two looks may have expired by the second.
		wasGood := other.good() || other.Status == "deleted"
		if other != b && other.source == b.source && wasGood && !other.seenAt.Before(b.seenAt.Add(-time.Second)) {
			newer++
		}
	}

	return !b.protects() && newer >= b.source.keeps
}
