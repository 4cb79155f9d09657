package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
)

// noticeTime is the longest documented delay of a status or an alert: that of a node that was shut down.
const noticeTime = 170 * time.Second

// judgeStatus lets the faults last, and then checks that the grid speaks about them and tells the truth.
func judgeStatus(s *Simulation, _ *choice.Source) error {
	if f := findingOf(s.revealDamage()); f != nil {
		return f
	}

	for _, f := range s.faults {
		if f.renew != nil {
			s.note("renewed the fault of %v: %v", f.since.UTC().Format(time.DateTime), f.renew())
		}
	}

	var before []shownRun
	if len(s.faults) > 0 {
		time.Sleep(noticeTime / 5) // runs get as far as they can
		before, _ = s.unfinished() // without a leader, nothing is promised
		time.Sleep(noticeTime * 4 / 5)
	} else if len(s.damage) > 0 {
		time.Sleep(reportTime)
	}

	return errors.Join(s.judgeWaiting(before), s.judgeAlerts(), s.judgeProtection(), s.judgeServers(), s.judgeQuiet())
}

// judgeWaiting checks that each run that has not moved says what it waits for.
func (s *Simulation) judgeWaiting(before []shownRun) error {
	return awaitPromise(Spoken, func() error {
		runs, _ := s.unfinished() // without a leader, nothing is promised
		for _, r := range runs {
			stands := slices.ContainsFunc(before, func(old shownRun) bool {
				sameAttempt := old.ID == r.ID && old.Attempt == r.Attempt
				return sameAttempt && old.Status == r.Status && old.Progress == r.Progress
			})
			if stands && r.WaitsFor.Text == "" && r.RetryAt == "" {
				return fmt.Errorf("without progress or a reason, %v", r)
			}
		}

		return nil
	})
}

// judgeAlerts checks that an alert names each machine with a fault.
func (s *Simulation) judgeAlerts() error {
	return awaitPromise(Spoken, func() error {
		alerts, err := s.alerts()
		for _, f := range s.faults {
			names := func(a shownAlert) bool { return strings.Contains(a.Text+a.Object.Name, f.machine.Name) }
			if err == nil && f.machine != nil && !f.harmless && !slices.ContainsFunc(alerts, names) {
				return fmt.Errorf("no alert names %s, which has had a fault since %v", f.machine.Name, f.since.UTC())
			}
		}

		return nil
	})
}

// awaitPromise gives a check another minute, in which a new leader learns about the nodes.
func awaitPromise(p Promise, check func() error) error {
	if err := await(time.Minute, check); err != nil {
		return p.broken("%v", err)
	}

	return nil
}

// emptyJudge restarts the judge's node without its caches.
func (s *Simulation) emptyJudge() error {
	err := s.judge.RestartAfter(func() error { return os.RemoveAll(filepath.Join(s.judge.DataDir, "cache")) })

	return errors.Join(err, await(time.Minute, func() error {
		if online, err := list[named](s, "nodes", "status=online", "q="+s.judge.Name); len(online) == 0 {
			return errors.Join(err, errors.New("the judge's node is not online"))
		}
		return nil
	}))
}

// restore returns an error if a backup can't be restored, and a finding if it has the wrong files. Without
// a storage, the grid chooses one.
func (s *Simulation) restore(b *backup, storage string) error {
	target, err := os.MkdirTemp(s.world.Root, "restored")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(target) }() // the world ends soon anyway

	path, request := "backups/"+b.ID+"/restore", object{"node": s.judge.Name, "target": target, "path": "/"}
	if b.unlisted || storage != "" {
		path = "repositories/" + cmp.Or(b.repositoryID, b.Repository) + "/restore"
		request["snapshot"], request["storage"] = b.Snapshot, storage
	}
	if _, err := s.run("jobs", path, request); err != nil {
		return err
	}

	restored, err := readTree(target)
	if err != nil {
		return err
	}

	return s.judgeFiles(b, restored)
}

// judgeFiles compares the names, contents, modes, owners and dates of a restore with those of its backup.
func (s *Simulation) judgeFiles(b *backup, restored tree) error {
	s.result.Restores++
	if wrong := restored.differences(b.versions, b.leftOut); len(wrong) > 0 {
		return Kept.broken("backup %s of %s restores wrongly: %s", b.ID, b.Task, strings.Join(wrong, "; "))
	}

	return nil
}

// judgeHealing ends all faults, follows the alerts until they have ended, and restores all backups.
func judgeHealing(s *Simulation, r *choice.Source) error {
	if err := s.repairAll(); err != nil {
		return err
	}

	if f := findingOf(errors.Join(scrubDamage(s, r), s.judgeSurvivors())); f != nil {
		return f
	}
	if err := s.heal(); err != nil {
		return err
	}

	s.oldDamage = append(s.oldDamage, s.damage...)
	s.damage, s.healed = nil, len(s.past)
	err := errors.Join(s.undeleteOldest(), s.judgeCopies(), s.judgeBackups(), s.judgeServers(), s.judgeHistory())
	if err != nil {
		return err
	}
	if slices.ContainsFunc(s.kept(), func(b *backup) bool { return b.excused }) {
		return s.heal() // restores that have failed raise alerts
	}

	return nil
}

// judgeSurvivors restores the backups that have survived a loss in their repository, if need be from a
// certain copy. Later, new backups or the retention would hide that the grid has spoilt them.
func (s *Simulation) judgeSurvivors() error {
	survivors := slices.DeleteFunc(s.kept(), func(b *backup) bool {
		return !b.exposed || b.excused || b.unlisted || !s.isDamaged(b.source.client)
	})
	if len(survivors) == 0 {
		return nil
	}

	s.settle()
	inv, err := s.takeInventory()
	if err = errors.Join(err, s.emptyJudge()); err != nil {
		return err
	}

	whole := s.wholeSnapshots(inv)
	for _, b := range survivors {
		if s.salvageable[b.Snapshot] && !whole[b.Snapshot] {
			continue // it needs a repair, after which it is judged
		}

		err := s.restore(b, "")
		for _, storage := range inv.volumes[b.repositoryID].Storages {
			if err != nil && findingOf(err) == nil {
				err = s.restore(b, storage)
			}
		}

		if f := findingOf(errors.Join(err, s.observe())); f != nil {
			return f
		}
		if err != nil && !b.deleted {
			return Kept.broken("no fault has destroyed backup %s of %s, but no copy restores it: %v", b.ID, b.Task, err)
		}
	}

	return nil
}

// heal follows the alerts until the grid is healthy. The pauses grow like those of the grid's retries.
func (s *Simulation) heal() (err error) {
	for _, pause := range []time.Duration{0, 0, time.Hour, 7 * time.Hour, day, day, 2 * day} {
		if err := errors.Join(s.pass(pause), s.followAdvice(pause > time.Hour)); findingOf(err) != nil {
			return err
		}

		s.settle()
		s.awaitUploads()
		err = s.checkHealth()
		if err == nil || findingOf(err) != nil {
			return err
		}

		s.note("not healthy yet: %v", err)
	}

	return Healed.broken("%v", err)
}

// lastingAlerts stay in a healthy grid.
var lastingAlerts = []string{"ca_rotating", "no_state_copies", "state_went_back"}

func (s *Simulation) checkNoAlerts() error {
	alerts, err := s.alerts()
	for _, a := range alerts {
		isSpare := a.Kind == "repository_adopted" && a.Severity == "notice" // the state is from before a failover
		if !slices.Contains(lastingAlerts, a.Kind) && !isSpare {
			return fmt.Errorf("the alert %s stays: %s", a.Kind, a.Text)
		}
	}

	return err
}

func (s *Simulation) checkHealth() error {
	failed := s.backUpAll()
	if failed != nil {
		return errors.Join(failed, s.observe())
	}

	return errors.Join(s.observe(), await(leaverTime, s.checkLeavers), await(30*time.Second, func() error {
		if err := s.checkNoAlerts(); err != nil {
			return err
		}

		clients, err := list[shownProtection](s, "protection")
		for _, c := range clients {
			if c.Status != "protected" {
				return fmt.Errorf("%s is %s: %s", c.Client, c.Status, c.Reason)
			}
		}

		return errors.Join(err, s.checkMoves(), s.checkApart(), s.checkReleased(),
			s.checkServersProtect(), s.checkServerTasks())
	}))
}

// awaitUploads gives slow backups up to half an hour while they move. Each leap would make them send a pack again.
func (s *Simulation) awaitUploads() {
	var before int64
	for range 30 {
		var uploaded int64
		runs, _ := s.unfinished() // checkHealth reports a failure
		for _, r := range runs {
			uploaded += r.Progress.Uploaded
		}
		if uploaded == before || uploaded == 0 {
			return
		}

		before = uploaded
		time.Sleep(time.Minute)
	}
}

// judgeCopies restores the oldest backup of each repository from its last copy, which other restores rarely read.
func (s *Simulation) judgeCopies() error {
	repositories, err := list[shownRepository](s, "repositories")
	if err = errors.Join(err, s.emptyJudge()); err != nil {
		return Healed.broken("%v", err)
	}

	for _, r := range repositories {
		all := slices.DeleteFunc(s.kept(), func(b *backup) bool { return b.repositoryID != r.ID || b.excused })
		if len(all) == 0 || len(r.Storages) < 2 {
			continue
		}

		b, storage := all[0], r.Storages[len(r.Storages)-1]
		err := s.restore(b, storage)
		if f := findingOf(errors.Join(err, s.observe())); f != nil {
			return f
		}
		if err != nil && !b.deleted {
			return Kept.broken("backup %s of %s can't be restored from %s: %v", b.ID, b.Task, storage, err)
		}
	}

	return nil
}

// judgeBackups restores all backups that must be there.
func (s *Simulation) judgeBackups() error {
	inv, err := s.takeInventory()
	if err = errors.Join(err, s.emptyJudge()); err != nil {
		return errors.Join(err, Healed.broken("%v", err))
	}

	whole := s.salvageableSnapshots(inv)
	for _, b := range s.kept() {
		err := s.restore(b, "")
		if err == nil && !b.excused && !whole[b.Snapshot] { // a blind judge would give wrong excuses
			return Kept.broken("backup %s of %s restores, but the judge finds its data on no storage", b.ID, b.Task)
		}
		if err == nil {
			continue
		}
		if f := findingOf(errors.Join(err, s.observe())); f != nil {
			return f
		}

		switch {
		case b.deleted:
		case !b.excused:
			return Kept.broken("backup %s of %s can't be restored: %v", b.ID, b.Task, err)
		case !b.unlisted && !b.now.isLost() && b.now.Condition != "given_up" && s.isProtected(b.source.client):
			return True.broken("backup %s of %s is destroyed, and the grid doesn't say so: %v", b.ID, b.Task, err)
		case b.unlisted:
			b.deleted = true
		}
	}

	return nil
}
