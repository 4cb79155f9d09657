package simulation

import (
	"errors"
	"time"
)

// reportTime is how long the status may take to show damage that a node has met.
const reportTime = time.Minute

// judgeProtection restores the newest backup of each client that is protected, and those that faults have
// destroyed.
func (s *Simulation) judgeProtection() error {
	if err := s.emptyJudge(); err != nil {
		return err
	}

	for _, src := range s.sources {
		if err := s.judgeClient(src); err != nil {
			return err
		}
	}

	return nil
}

// judgeClient allows one failed restore for each damage that nothing has met, unless another copy could
// have served. That restore meets the damage, so the status must then change.
func (s *Simulation) judgeClient(src *source) error {
	hidden := s.hiddenDamage(src.client)
	for excuses := len(hidden); s.isProtected(src.client); excuses-- {
		neededRepair := func(*backup) bool { return false }
		if excuses > 0 {
			neededRepair = s.needRepairNow() // the restore meets the damage, and a prune may mend it at once
		}

		b, err := s.findUnrestorable(src)
		if b == nil {
			return err
		}

		isExcusable := excuses > 0 && (neededRepair(b) || s.mayHaveNoCopyToServe(b))
		if findingOf(err) != nil || !isExcusable {
			return True.broken("%s is protected, but not by its backup %s: %v", src.client, b.ID, err)
		}

		s.note("a restore has met hidden damage: %v", err)
		time.Sleep(reportTime)
		if err := errors.Join(s.emptyJudge(), s.observe()); err != nil {
			return err
		}

		if len(hidden) == 1 { // of several, it may have been any
			hidden[0].hidden = false
		}
	}

	return nil
}

// mayHaveNoCopyToServe reports whether a restore may have found no other copy with the data of a backup.
func (s *Simulation) mayHaveNoCopyToServe(b *backup) bool {
	return b.destroyed || len(s.faults) > 0 || s.needRepairNow()(b)
}

// needRepairNow returns a test for the backups of which some data is only among deleted data, or in old copies.
func (s *Simulation) needRepairNow() func(*backup) bool {
	inv, err := s.readInventory()
	whole := s.wholeSnapshots(inv)

	return func(b *backup) bool { return err == nil && !whole[b.Snapshot] }
}

// findUnrestorable returns a backup that contradicts the status protected, with the reason; nil if none does.
func (s *Simulation) findUnrestorable(src *source) (*backup, error) {
	newest, err := s.newestListed(src)
	if newest == nil {
		return nil, err
	}

	if newest.byClone && newest.now.Anomaly != "" || src.cloneFiles != nil {
		return newest, True.broken("%s is protected by the files of a clone", src.client)
	}

	err = s.restore(newest, "")
	if err == nil && s.isProtected(src.client) { // the backup may have ended after the first question
		err = newest.checkAccepted()
	}

	again, _ := s.newestListed(src) // it may have expired meanwhile
	if err != nil && again == newest {
		return newest, err
	}

	for _, b := range s.kept() {
		isMarked := b.now.isLost() || b.now.Condition == "given_up"
		offered := b.repositoryID == newest.repositoryID && b.now.good() && !isMarked
		if !b.destroyed || !offered || !s.isProtected(src.client) {
			continue
		}

		err := s.restore(b, "") // a later backup may have stored the data again
		if err != nil && s.observe() == nil && !b.deleted {
			return b, err
		}
	}

	return nil, nil
}

// newestListed returns the newest backup of a source that the grid lists as good, nil if there is none.
func (s *Simulation) newestListed(src *source) (*backup, error) {
	all, err := list[shownRun](s, "backups", "sort=-finished_at")
	if err = errors.Join(err, s.observe()); err != nil {
		return nil, err
	}

	for _, r := range all {
		if r.good() && firstName(r.Task) == src.task {
			return s.backups[r.ID], nil
		}
	}

	return nil, nil
}

func (s *Simulation) isProtected(client string) bool {
	all, _ := list[shownProtection](s, "protection", "q="+client) // without a leader, none is
	return len(all) == 1 && all[0].Status == "protected"
}
