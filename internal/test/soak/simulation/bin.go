package simulation

import (
	"errors"
	"net/http"
	"slices"
	"time"

	"bcm/api/client"
	"bcm/internal/test/soak/choice"
)

// The times that the manual promises.
const (
	binTime    = 3 * day
	sparedTime = 7 * day
)

// followBin notes that a backup has entered or left the bin since the last look, at which it was shown as before.
func (b *backup) followBin(before shownRun, lastLook time.Time) {
	switch {
	case before.Status == "deleted" && b.now.good():
		b.deleted = false
		b.binUntil, b.sparedUntil = time.Time{}, lastLook.Add(sparedTime-clockTolerance)
	case b.emptied:
		b.binUntil = time.Time{}
	case before.good() && !b.now.good():
		b.binUntil = lastLook.Add(binTime - clockTolerance)
	}

	b.emptied = false
}

// binned returns the backups that must be in the bin, oldest first.
func (s *Simulation) binned() []*backup {
	return s.goodOnce(func(b *backup) bool { return time.Now().Before(b.binUntil) && !b.emptied && !b.excused })
}

// checkBin returns a finding if a deleted backup has left the bin too early, or never got there.
func (s *Simulation) checkBin() error {
	for _, b := range s.binned() {
		if b.now.BinUntil.IsZero() {
			return Kept.broken("backup %s of %s must be in the bin until %v", b.ID, b.Task, b.binUntil.UTC())
		}
	}

	return nil
}

// withSelection returns an action for one backup in the bin, or for all of a task or a client.
func withSelection(do func(s *Simulation, selection object, selected []*backup) error) action {
	return func(s *Simulation, r *choice.Source) error {
		if len(s.binned()) == 0 {
			if err := errors.Join(deleteBackup(s, r), s.observe()); err != nil {
				return err
			}
		}

		all := s.binned()
		if len(all) == 0 {
			return errNothing
		}

		one := choice.Nth(r, "binned", all)
		switch choice.Of(r, "all-of", "task", "client", "none") {
		case "task":
			if one.now.Task == "" { // it was adopted without one
				break
			}

			ofOtherTask := func(b *backup) bool { return b.now.Task != one.now.Task }
			return do(s, object{"task": one.now.Task}, slices.DeleteFunc(all, ofOtherTask))
		case "client":
			ofOtherClient := func(b *backup) bool { return b.source != one.source }
			return do(s, object{"client": one.now.Client}, slices.DeleteFunc(all, ofOtherClient))
		}

		return do(s, object{"backups": []string{one.ID}}, []*backup{one})
	}
}

var undelete = withSelection(func(s *Simulation, selection object, selected []*backup) error {
	return s.judgeUndeletion(s.post("bin/undelete", selection), selected...)
})

// undeleteOldest brings back the backup that has been in the bin for most prunes, so that the judge restores it.
func (s *Simulation) undeleteOldest() error {
	all := s.binned()
	if len(all) == 0 {
		return nil
	}

	b := slices.MinFunc(all, func(a, b *backup) int { return a.binUntil.Compare(b.binUntil) })
	return s.judgeUndeletion(s.post("backups/"+b.ID+"/undelete", nil), b)
}

// judgeUndeletion checks that backups are back, unless the grid couldn't answer the request.
func (s *Simulation) judgeUndeletion(answer error, selected ...*backup) error {
	refusal, refused := errors.AsType[*client.Refusal](answer)
	answered := answer == nil || refused && refusal.Status < http.StatusInternalServerError

	err := s.observe()
	for _, b := range s.binned() {
		if err == nil && answered && slices.Contains(selected, b) {
			return Kept.broken("backup %s of %s doesn't come out of the bin: %v", b.ID, b.Task, answer)
		}
	}

	return errors.Join(answer, err)
}

var emptyBin = withSelection(func(s *Simulation, selection object, selected []*backup) error {
	// A task or a client also selects backups that have expired since the last look.
	s.allowEmptying(func(b *backup) bool {
		return b == selected[0] || selection["backups"] == nil && b.source == selected[0].source
	})

	err := errors.Join(s.post("bin/empty", selection), s.observe())
	for _, b := range selected {
		if err == nil && !b.now.BinUntil.IsZero() {
			return Freed.broken("backup %s of %s is still in the bin after that was emptied", b.ID, b.Task)
		}
	}

	return err
})

// erase deletes a backup, and takes it out of the bin.
func (s *Simulation) erase(b *backup) error {
	if err := errors.Join(s.deleteBackup(b), s.observe()); err != nil {
		return err
	}

	s.allowEmptying(func(other *backup) bool { return other == b })

	return errors.Join(s.post("bin/empty", object{"backups": []string{b.ID}}), s.observe())
}

// allowEmptying notes that a person may remove some backups from the bin before the next look.
func (s *Simulation) allowEmptying(match func(*backup) bool) {
	for _, b := range s.backups {
		b.emptied = b.emptied || match(b)
	}
}
