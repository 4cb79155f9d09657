package simulation

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// usersFile is in no backup.
const usersFile = "notes"

// killRestore kills the judge's node in the middle of a restore into a folder with files of a user.
func killRestore(s *Simulation, r *choice.Source) (fault, error) {
	return fault{}, withBackup((*Simulation).judgeKilledRestore)(s, r)
}

func (s *Simulation) judgeKilledRestore(r *choice.Source, b *backup) error {
	if b.leftOut.cover(topFile) || s.isDamaged(b.source.client) {
		return errNothing
	}
	if err := s.restore(b, ""); err != nil { // so that only the kill can be the cause of a failure
		return err
	}

	target, direct, err := s.world.NewShare(fmt.Sprint("target", s.result.Steps))
	for _, name := range []string{usersFile, topFile} {
		if err == nil {
			err = os.WriteFile(filepath.Join(direct, name), []byte("the user's work"), 0o600)
		}
	}

	before, failure := readTree(direct)
	if err = errors.Join(err, failure); err != nil {
		return err
	}

	overwrite := choice.Of(r, "overwrite", "never", "always", "beside")
	files := b.versions[0].paths(func(e entry) bool { return e.mode.IsRegular() })
	job, err := s.startAndKill(b, target, overwrite, r.Noise.IntN(len(files)-1))
	if err != nil {
		return err
	}

	between, err := readTree(direct)
	s.note("after the kill, the target has %q", between.paths(func(e entry) bool { return !e.mode.IsDir() }))
	s.judge.Start()
	if err == nil && between[topFile] != before[topFile] && !b.mayHave(topFile, between[topFile].content) {
		return Kept.broken("the killed restore %s has replaced a file of the user by %v", job.ID, between[topFile])
	}
	if _, err := s.awaitRun("jobs", job); err != nil {
		return Healed.broken("a restore doesn't continue after a kill: %v", err)
	}

	after, err := readTree(direct)
	if err != nil {
		return err
	}
	if err := removeUsersFiles(after, before, b.versions[0], overwrite); err != nil {
		return Kept.broken("the continued restore %s with overwrite %s: %v", job.ID, overwrite, err)
	}

	if err := s.judgeFiles(b, after); err != nil {
		return err
	}
	if overwrite != "always" {
		return nil
	}

	return s.judgeUndo(job, direct, before)
}

// judgeUndo checks that an undo brings back the files that a folder had before a restore.
func (s *Simulation) judgeUndo(restore shownRun, dir string, before tree) error {
	if _, err := s.run("restores", "restores/"+restore.ID+"/undo", object{}); err != nil {
		return Kept.broken("the continued restore %s can't be undone: %v", restore.ID, err)
	}

	undone, err := readTree(dir)
	for _, name := range []string{usersFile, topFile} {
		if err == nil && undone[name] != before[name] {
			return Kept.broken("the user's file %q was %v, and is %v after the undo of restore %s",
				name, before[name], undone[name], restore.ID)
		}
	}

	return err
}

// startAndKill starts a restore, and kills the judge's node when that has opened a number of files.
func (s *Simulation) startAndKill(b *backup, target, overwrite string, files int) (job shownRun, err error) {
	hangs, repair, err := world.HangAfter(target, files)
	if err != nil {
		return job, err
	}
	defer func() { _ = repair() }() // it only closes a file

	request := object{"node": s.judge.Name, "target": target, "overwrite": overwrite}
	if job, err = s.change(http.MethodPost, "backups/"+b.ID+"/restore", request); err != nil {
		return job, err
	}

	select {
	case <-hangs:
		time.Sleep(time.Second) // the files that are open get written
		s.judge.Kill()
		return job, nil
	case <-time.After(time.Minute):
		return job, errors.New("the restore has opened too few files")
	}
}

// removeUsersFiles checks that a target still has the files of the user. It then changes the tree to what a
// restore into an empty folder would have given.
func removeUsersFiles(after, before, backedUp tree, overwrite string) error {
	for _, name := range []string{usersFile, topFile} {
		if name == topFile && overwrite == "always" {
			continue
		}
		if after[name] != before[name] {
			return fmt.Errorf("the user's file %q was %v, and is %v", name, before[name], after[name])
		}

		delete(after, name)
	}

	after["."] = backedUp["."] // an existing folder keeps its attributes
	if overwrite == "never" {
		after[topFile] = backedUp[topFile]
	}

	for name, restored := range after {
		if overwrite == "beside" && strings.HasPrefix(name, topFile+".restored-") {
			after[topFile] = restored
			delete(after, name)
			break // a second one is a fault
		}
	}

	return nil
}
