package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"bcm/fsm"
)

var (
	// errNeedsStandIn makes a reader leave an entry to the run's own node, which knows when all is restored.
	errNeedsStandIn = errors.New("an entry of another type is in the way")
	errIncomplete   = errors.New("the existing entry stays, because not everything was restored")
)

// standIn is an entry that no single rename can put in its place, such as a directory where a file is now, or
// the reverse. It is restored under a temporary name, and takes its place at the end of the restore.
type standIn struct {
	file       File   // Replaces is false if the removal of extra files frees its name
	at         string // its current path; empty if it was removed
	incomplete atomic.Bool
}

// standIns has the stand-ins of a target.
type standIns struct {
	mu          sync.Mutex
	byPath      map[string]*standIn
	byTemporary map[string]*standIn
}

// addStandIn returns the path to restore an entry to. A dry run keeps the final path.
func (t *Target) addStandIn(f *File, replaces bool) (string, error) {
	if t.claim != nil {
		return "", errNeedsStandIn
	}

	all := &t.standIns
	all.mu.Lock()
	defer all.mu.Unlock()

	if all.byPath == nil {
		all.byPath, all.byTemporary = map[string]*standIn{}, map[string]*standIn{}
	}

	if all.byPath[f.Path] == nil {
		s := &standIn{file: *f, at: f.Path}
		s.file.Replaces = replaces
		if !t.dryRun {
			s.at = path.Join(path.Dir(f.Path), t.temporaryName())
		}

		all.byPath[f.Path], all.byTemporary[s.at] = s, s
	}

	return all.byPath[f.Path].at, nil
}

// find returns the stand-in that was restored to a path or above it, and the rest of the path.
func (all *standIns) find(rel string) (s *standIn, rest string) {
	if !strings.Contains(rel, temporaryPrefix) {
		return nil, ""
	}

	all.mu.Lock()
	defer all.mu.Unlock()

	for at := rel; len(at) > 1; at = path.Dir(at) {
		if s := all.byTemporary[at]; s != nil {
			return s, rel[len(at):]
		}
	}

	return nil, ""
}

// FinalPath returns the path that a restored entry is meant to have at the end.
func (t *Target) FinalPath(rel string) string {
	if s, rest := t.standIns.find(rel); s != nil {
		return s.file.Path + rest
	}
	return rel
}

// MarkFailed records that an entry wasn't restored, so that no directory that lacks it replaces a file.
func (t *Target) MarkFailed(rel string) {
	if s, _ := t.standIns.find(rel); s != nil {
		s.incomplete.Store(true)
	}
}

// MarkUnwritten records that a file or link doesn't exist. Unlike [Target.MarkFailed], it doesn't concern the
// directories above, because the target may just not support that type.
func (t *Target) MarkUnwritten(rel string) {
	s, rest := t.standIns.find(rel)
	if s != nil && rest == "" {
		s.incomplete.Store(true)
	}
}

// PlaceStandIns moves the complete stand-ins to their places, if mayReplace is set. The others get a name
// beside the existing entry, and are passed to fail. All writers must have ended.
func (t *Target) PlaceStandIns(ctx context.Context, mayReplace bool, changes *Changes, fail func(string, error)) error {
	all := t.standIns.byPath
	if len(all) == 0 {
		return nil
	}
	if err := t.Flush(); err != nil {
		return err
	}

	for _, rel := range slices.Sorted(maps.Keys(all)) {
		if ctx.Err() != nil {
			break
		}

		s := all[rel]
		if s.incomplete.Load() && !s.file.Mode.IsDir() {
			continue // it doesn't exist, and the reason was reported
		}

		err := errIncomplete
		if mayReplace && !s.incomplete.Load() {
			err = t.place(ctx, s, changes)
		}
		if err != nil {
			fail(rel, t.placeBeside(s, err))
		}
	}

	return context.Cause(ctx)
}

func (t *Target) place(ctx context.Context, s *standIn, changes *Changes) error {
	f := &s.file
	if _, err := t.root.Lstat(s.at); err != nil {
		return err
	}

	switch {
	case !f.Replaces:
		if err := t.move(s, f.Path, renameToNew); !errors.Is(err, unix.EEXIST) {
			return err
		}
		return errOtherSpelling
	case !f.Mode.IsDir():
		return t.ExtraFiles.replaceDir(ctx, f.Path, func() error { return t.move(s, f.Path, swap(unix.AT_REMOVEDIR)) })
	}

	if err := cmp.Or(t.checkStillOlder(f), t.beforeLossAt(f.Path)); err != nil {
		return err
	}
	if err := t.move(s, f.Path, swap(0)); err != nil {
		return err
	}

	kind := fsm.ReplacedFile
	if t.exact {
		kind = fsm.RemovedFile
	}

	changes.Add(kind, t.DisplayPath(f.Path), 1)
	return nil
}

// placeBeside keeps what was restored of a stand-in, and adds its name to the reason.
func (t *Target) placeBeside(s *standIn, reason error) error {
	if t.move(s, t.besideName(s.file.Path), renameToNew) != nil {
		t.removeTemporary(s.at)
		s.at = ""

		return reason
	}

	return fmt.Errorf("%w; the restored one is %s", reason, path.Base(s.at))
}

// renameFunc changes a name within an open directory.
type renameFunc func(dir int, from, to string) error

func (t *Target) move(s *standIn, to string, how renameFunc) error {
	if !t.dryRun {
		dir, err := t.openDir(path.Dir(to))
		if err != nil {
			return err
		}
		defer func() { _ = dir.Close() }() // closing a directory loses no data

		if err := how(int(dir.Fd()), path.Base(s.at), path.Base(to)); err != nil {
			return err
		}
	}

	s.at = to
	return nil
}

func renameToNew(dir int, from, to string) error { return rename(dir, from, to, true) }

// swap replaces an entry of another type, which unlinkat removes with the given flags. If the file system can
// exchange names, the name exists at all times.
func swap(flags int) renameFunc {
	return func(dir int, from, to string) error {
		exchange := func() error { return unix.Renameat2(dir, from, dir, to, unix.RENAME_EXCHANGE) }

		err := exchange()
		switch {
		case err == nil:
			if err = unix.Unlinkat(dir, from, flags); err != nil {
				err = cmp.Or(exchange(), err)
			}
		case errors.Is(err, unix.EINVAL), errors.Is(err, errors.ErrUnsupported), errors.Is(err, unix.ENOENT),
			errors.Is(err, unix.EXDEV): // an overlay doesn't move the directories of its lower layers
			if err = ignoreMissing(unix.Unlinkat(dir, to, flags)); err == nil {
				err = renameToNew(dir, from, to)
			}
		}

		return err
	}
}

// removeStandIns removes the stand-ins of a restore that has stopped early.
func (t *Target) removeStandIns() {
	for temporary, s := range t.standIns.byTemporary {
		if s.at == temporary && !t.dryRun {
			t.removeTemporary(temporary)
		}
	}
}
