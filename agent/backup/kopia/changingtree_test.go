package kopia

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/agent/backup"
)

// changingTree changes a tree during a backup and remembers all its states.
type changingTree struct {
	*randomTree
	steps  int // steps of the backup so far
	every  int // steps between two changes
	left   int // number of changes still to make
	did    []string
	states map[string]bool            // all states of all files, as returned by listTree
	files  map[uint64]map[string]bool // states of the files that existed the whole time, by inode
	paths  map[uint64]string          // current paths of these files
}

// remember records the current state.
func (s *changingTree) remember() {
	s.t.Helper()
	first, now := s.paths == nil, map[uint64]string{}
	for path, text := range listTree(s.t, s.root) {
		s.states[text] = true
		info, err := os.Lstat(filepath.Join(s.root, path))
		s.try(err)

		if !info.Mode().IsRegular() {
			continue
		}

		inode := info.Sys().(*syscall.Stat_t).Ino
		now[inode] = path
		if first {
			s.files[inode] = map[string]bool{}
		}
		if s.files[inode] != nil {
			s.files[inode][text] = true
		}
	}

	maps.DeleteFunc(s.files, func(inode uint64, _ map[string]bool) bool { return now[inode] == "" })
	s.paths = now
}

// step is called by the backup for each file and block.
func (s *changingTree) step() {
	s.steps++
	if s.left == 0 || s.steps%s.every != 0 {
		return
	}

	s.left--
	s.disturb()
	s.remember()
}

// disturb makes a change as other programs do during a backup.
func (s *changingTree) disturb() {
	s.randomTree.files = slices.DeleteFunc(s.randomTree.files, func(path string) bool {
		_, err := os.Lstat(path)
		return err != nil
	})

	path := pickOne(s.randomTree, s.randomTree.files)
	kind := s.random.IntN(8)
	s.did = append(s.did, fmt.Sprintf("step %d: kind %d, %q", s.steps, kind, strings.TrimPrefix(path, s.root)))
	switch kind {
	case 0: // append
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
		s.try(err)
		_, err = file.Write(s.bytes())
		s.try(err)
		s.try(file.Close())
	case 1: // rewritten in place
		s.try(os.WriteFile(path, s.bytes(), 0o644))
	case 2: // a hard link in another directory
		to := filepath.Join(pickOne(s.randomTree, s.dirs), s.name())
		s.try(os.Link(path, to))
		s.randomTree.files = append(s.randomTree.files, to)
	case 3:
		s.try(os.Chmod(path, os.FileMode(s.random.IntN(0o1000))))
	case 4:
		s.moveFolder()
	default:
		s.change()
	}
}

// moveFolder moves and renames a directory.
func (s *changingTree) moveFolder() {
	from := pickOne(s.randomTree, s.dirs[1:])
	into := pickOne(s.randomTree, s.dirs)
	if strings.HasPrefix(into+"/", from+"/") {
		into = filepath.Dir(from)
	}

	to := filepath.Join(into, s.name())
	s.try(os.Rename(from, to))

	for _, all := range [][]string{s.dirs, s.randomTree.files} {
		for i, path := range all {
			if rest, below := strings.CutPrefix(path+"/", from+"/"); below {
				all[i] = filepath.Join(to, rest)
			}
		}
	}
}

// judge compares a backup with the recorded states. Missing files and files with a state that
// never existed need a warning.
func (s *changingTree) judge(snap backup.Snapshot, restored string) {
	s.t.Helper()
	warned := func(path string) bool {
		return slices.ContainsFunc(snap.Warnings, func(w backup.Warning) bool { return w.Path == path })
	}
	moved := slices.ContainsFunc(snap.Warnings, func(w backup.Warning) bool {
		return strings.Contains(w.Reason, "may be missing")
	})

	has := map[string]bool{}
	for path, text := range listTree(s.t, restored) {
		has[text] = true
		if !s.states[text] && !warned(path) {
			s.t.Errorf("%q never had this state: %s", path, text)
		}
	}

	for inode, states := range s.files {
		found := false
		for text := range states {
			found = found || has[text]
		}

		if !found && !moved && !warned(s.paths[inode]) {
			s.t.Errorf("%q is missing", s.paths[inode])
		}
	}

	if s.t.Failed() {
		s.t.Logf("%d steps, warnings %v\n%s", s.steps, snap.Warnings, strings.Join(s.did, "\n"))
	}
}

// changingTreeSeeds are two quick ones of many that were tried.
var changingTreeSeeds = []uint64{0, 3}

// If a tree changes during its backup, the backup contains each file in a state that it had, or a
// warning about it.
func TestBackupOfChangingTree(t *testing.T) {
	for _, seed := range changingTreeSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := &changingTree{
				randomTree: newRandomTree(t, seed),
				states:     map[string]bool{},
				files:      map[uint64]map[string]bool{},
			}

			w := newRepository(t, Options{Parallel: 1, ctimeResolution: 20 * time.Millisecond, testHook: s.step})
			for range 50 {
				s.grow()
			}

			for _, changes := range []int{3, 10, 40} {
				s.steps = 0
				s.left = changes
				s.did = nil
				s.paths = nil
				clear(s.states)
				clear(s.files)
				s.every = 1 + s.random.IntN(12)
				s.remember()
				snap := w.backup(s.root)
				s.judge(snap, w.withoutCache().restore(snap.ID))
			}
		})
	}
}
