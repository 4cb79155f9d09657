package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"

	"bcm/agent/backup"
	"bcm/fsm/table"
)

// copyLog restores the log, and finds the last record to replay.
func (r *restoreRun) copyLog(ctx context.Context) error {
	from, dir := "/"+logDir, path.Join(r.Dir, r.logCopy)
	if r.Until == 0 || r.DryRun {
		r.target = r.Log.Marker
		return r.copy(ctx, from, dir)
	}

	// Any small file makes the folder, with the checks of all restores.
	if err := r.copy(ctx, path.Join(r.baseDir, dataDir, "PG_VERSION"), dir); err != nil {
		return err
	}

	r.written = []string{r.logCopy}
	return r.copyLogUntil(ctx)
}

// copyLogUntil reads no further than it must, so that damage after the target doesn't matter.
func (r *restoreRun) copyLogUntil(ctx context.Context) error {
	files, err := r.from.Files(ctx, "/"+logDir)
	if err != nil {
		return err
	}

	root, err := r.openDataFolder()
	if err != nil {
		return fmt.Errorf("%w: %w", backup.ErrTarget, err)
	}
	defer root.Close() //nolint:errcheck // it has no buffer

	isHistory := func(f backup.Entry) bool { return path.Ext(f.Name) != "" }
	for _, f := range files {
		if isHistory(f) {
			err = cmp.Or(err, r.copyLogFile(ctx, root, f, io.Discard))
		}
	}

	segments, search := slices.DeleteFunc(files, isHistory), newTargetSearch(&r.Base, r.Until)
	slices.SortFunc(segments, func(a, b backup.Entry) int { return cmp.Compare(a.Name, b.Name) })

	for _, f := range segments {
		err = cmp.Or(err, r.copyLogFile(ctx, root, f, search))
		if err != nil || search.isPast {
			r.target = search.target
			return err
		}
	}

	return fmt.Errorf("%w: the restored log doesn't reach that time", backup.ErrRefused)
}

// copyLogFile fills the file with zeros from where the reader has had enough.
func (r *restoreRun) copyLogFile(ctx context.Context, root *os.Root, f backup.Entry, reader io.Writer) error {
	name := path.Join(r.logCopy, f.Name)
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("%w: %w", backup.ErrTarget, err)
	}

	r.written = append(r.written, name)
	err = r.from.Copy(ctx, path.Join("/", logDir, f.Name), io.MultiWriter(file, reader))
	if errors.Is(err, errPastTarget) {
		err = nil
	}

	err = cmp.Or(err, file.Truncate(f.Size), file.Close())
	if _, ofDisk := errors.AsType[*os.PathError](err); ofDisk {
		err = fmt.Errorf("%w: %w", backup.ErrTarget, err)
	}

	return err
}

// targetSearch finds the last record to replay in the log that is written to it. With a time as its target,
// PostgreSQL would go on up to the next commit, and DROP DATABASE deletes before it commits.
type targetSearch struct {
	records recordScanner
	target  position
	isPast  bool
}

var errPastTarget = errors.New("the rest of the log is not needed")

func newTargetSearch(of *base, until table.Time) *targetSearch {
	s := &targetSearch{}
	s.records.found = func(next *record) {
		at := next.transactionTime()
		s.isPast = s.isPast || s.target != 0 && at > until
		if !s.isPast && (next.ends(of) || s.target != 0 && at != 0) {
			s.target = next.at
		}
	}

	return s
}

func (s *targetSearch) Write(p []byte) (int, error) {
	n, err := s.records.Write(p)
	if s.isPast {
		return n, errPastTarget
	}

	return n, err
}
