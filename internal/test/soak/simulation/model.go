package simulation

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
)

// clockTolerance is how much earlier than the model the grid may see a time end.
const clockTolerance = time.Minute

// backup is what the model knows about a backup.
type backup struct {
	shownRun              // as it was last seen, until it was good
	now          shownRun // as the last look showed it; zero if it wasn't listed
	source       *source
	repositoryID string // its name may change
	versions     []tree // of the source while it ran
	first        int    // the index of the first of them
	leftOut      omissions
	seenAt       time.Time // when it was first seen
	goodAt       time.Time // when it was first seen as good; zero before

	protection
	byClone   bool // it has the files of another machine
	counts    bool // the retention may have counted it between the last two looks
	deleted   bool // by a person or the retention
	excused   bool // it is destroyed, or an older state may list it although it was pruned
	destroyed bool // a fault has taken the last copy of data that it needs
	exposed   bool // it ran during a loss, or its repository has lost the last copy of some blob
	unlisted  bool // an older state was restored, so only its repository knows it

	binUntil    time.Time // it must be in the bin at least until then
	sparedUntil time.Time // the retention must keep it at least until then
	emptied     bool      // a person may have removed it from the bin since the last look
	stranded    bool      // it was in the bin when it became unlisted, so its data stays
}

// mayHave reports whether a path had some content while the backup ran.
func (b *backup) mayHave(path string, c content) bool {
	return slices.ContainsFunc(b.versions, func(v tree) bool { return v[path].content == c })
}

// protection keeps a backup from being deleted.
type protection struct {
	pinned    bool
	heldUntil time.Time
}

func (p protection) protects() bool { return p.pinned || p.heldUntil.After(time.Now()) }

// kept returns the backups that must be restorable, oldest first.
func (s *Simulation) kept() []*backup {
	return s.goodOnce(func(b *backup) bool { return !b.deleted })
}

// goodOnce returns the backups that were seen as good at some time and match, oldest first.
func (s *Simulation) goodOnce(match func(*backup) bool) []*backup {
	all := slices.DeleteFunc(slices.Collect(maps.Values(s.backups)), func(b *backup) bool {
		return b.goodAt.IsZero() || !match(b)
	})
	slices.SortFunc(all, func(a, b *backup) int {
		return cmp.Or(a.goodAt.Compare(b.goodAt), a.FinishedAt.Compare(b.FinishedAt), cmp.Compare(a.Task, b.Task))
	})

	return all
}

// observe brings the model up to date. It returns a finding if a backup is gone that should be there.
func (s *Simulation) observe() error {
	began := time.Now()
	all, err := list[shownRun](s, "backups")
	if err != nil {
		return err
	}

	all = slices.DeleteFunc(all, func(r shownRun) bool { return strings.HasPrefix(r.Task, ownJudge) })
	shown, slots := map[string]shownRun{}, map[[2]string]string{}
	for _, r := range slices.DeleteFunc(all, shownRun.isImport) {
		s.relist(r)
		if r.Task == "" && s.backups[r.ID] == nil {
			continue // it was adopted without its task, and no look has seen it before the recovery
		}

		shown[r.ID] = r
		if err := s.record(r); err != nil {
			return err
		}

		slot := [2]string{r.Task, r.Slot}
		if slots[slot] != "" && r.Slot != "" {
			return True.broken("the schedule has started %s twice for %s: %s and %s", r.Task, r.Slot, r.ID, slots[slot])
		}
		slots[slot] = r.ID
	}

	for _, source := range s.sources {
		source.observed = source.newest()
	}

	for id, b := range s.backups {
		before := b.now
		b.now = shown[id]
		b.followBin(before, s.lastLook)

		// A backup that ended between two looks may have expired by the second.
		b.counts = before.good() || b.now.good() || b.now.Status == "deleted" && before.Status != "deleted"
	}

	s.lastLook = began
	return errors.Join(s.checkKept(), s.checkBin())
}

// checkKept notes which backups have expired, and returns a finding if one had to stay.
func (s *Simulation) checkKept() error {
	for _, b := range s.kept() {
		if b.repositoryID == "" && b.now.Repository != "" {
			var r named
			_ = s.get("repositories/"+b.now.Repository+"?consistent=true", &r) // or at the next look
			b.repositoryID = r.ID
		}

		if b.unlisted || b.now.good() {
			continue
		}
		if reason := s.reasonToStay(b); reason != "" {
			return Kept.broken("backup %s of %s is now %q, although %s", b.ID, b.Task, b.now.Status, reason)
		}

		b.deleted = true
	}

	return nil
}

// relist notes that the grid has kept or adopted a backup that an older state lacks.
func (s *Simulation) relist(r shownRun) {
	if s.backups[r.ID] != nil && !s.backups[r.ID].unlisted {
		return
	}

	for id, b := range s.backups {
		if !b.unlisted || r.Snapshot == "" || b.Snapshot != r.Snapshot {
			continue
		}

		if id != r.ID { // a rebuilt manager can't know of later pins and holds
			b.protection, b.sparedUntil = protection{}, s.lastLook.Add(sparedTime-clockTolerance)
		}

		delete(s.backups, id)
		b.ID, b.unlisted = r.ID, false
		s.backups[r.ID] = b

		return
	}
}

func (s *Simulation) record(r shownRun) (err error) {
	b := s.backups[r.ID]
	if b == nil {
		source := s.sources[firstName(r.Task)]
		b = &backup{
			shownRun: shownRun{ID: r.ID, Task: r.Task},
			source:   source,
			first:    source.observed,
			seenAt:   time.Now(),
		}
		s.backups[r.ID] = b

		if r.isAdopted() { // the model has forgotten when it ran, and what it has met
			b.first, b.exposed = 0, true
		}
	}

	if b.unlisted { // a schedule has used its id again
		*b = backup{source: b.source, first: b.first, seenAt: time.Now()}
	}
	if !b.goodAt.IsZero() {
		b.StartedAt = r.StartedAt // the grid corrects it after a jump of its clocks
		return nil
	}

	b.exposed = b.exposed || slices.ContainsFunc(s.hiddenDamage(b.source.client), (*damage).misleads)
	if r.good() {
		b.leftOut, err = s.readOmissions(r.ID, b.source)
		if err = errors.Join(err, s.excuseNew(b, r.Snapshot)); err != nil {
			return err
		}
	}

	b.shownRun = r
	if r.good() {
		b.goodAt, b.versions = time.Now(), b.source.versions[b.first:]
		s.result.Backups++
		if files := b.source.cloneFiles; files != nil {
			b.byClone, b.versions = true, []tree{files}
		}
	}

	return nil
}
