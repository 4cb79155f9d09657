package restore

import (
	"errors"
	"fmt"
	"strings"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// recordChange counts a file or link by what was done to it.
func (r *restorer) recordChange(kind fsm.ChangeKind, j job) {
	size := j.entry.FileSize
	switch {
	case kind == fsm.SameFile:
		r.unchanged.Add(1)
		r.countKept(j)
	case kind == fsm.SkippedFile && r.isUndo: // it only skips files that its restore has not replaced
		kind = fsm.KeptFile
		r.omitted.Add(1)
		r.countKept(j)
	case kind == fsm.SkippedFile:
		r.skipped.Add(1)
		r.countKept(j)
	case r.dryRun:
		r.countRestored(j)
		if j.entry.Type == snapshot.EntryTypeFile {
			r.bytes.Add(size)
		}
	default:
		r.countRestored(j)
		size = 0 // the meter has counted each block already
	}

	if j.entry.Type == snapshot.EntryTypeFile { // the total has no links
		r.meter.AddDone(1, size)
	}
	r.changes.Add(kind, j.displayPath(), 1)
}

// countKept counts an existing entry that stays.
func (r *restorer) countKept(j job) {
	r.keptBytes.Add(j.entry.FileSize)
	if j.entry.Type == snapshot.EntryTypeFile {
		r.keptFiles.Add(1)
	}
}

// countRestored counts a restored entry.
func (r *restorer) countRestored(j job) {
	if j.entry.Type == snapshot.EntryTypeFile {
		r.files.Add(1)
	} else {
		r.links.Add(1)
	}
}

// recordFailure records a problem with an entry; n is the number of entries that weren't restored
// because of it.
func (r *restorer) recordFailure(j job, err error, n int64) {
	r.failed.Add(n)
	j.dest.MarkFailed(j.rel)
	if errors.Is(err, backup.ErrCorrupt) {
		r.corrupt.Add(1)
	}

	r.meter.CountError()

	r.problems.Add(j.displayPath(), reasonOf(err))
}

// reasonOf returns the text of an error without [backup.ErrTarget], with which the error of the whole restore begins.
func reasonOf(err error) string {
	return strings.TrimPrefix(provider.Reason(err), backup.ErrTarget.Error()+": ")
}

// recordSubtreeFailure records that none of the selected entries in a directory could be restored.
func (r *restorer) recordSubtreeFailure(j job, p *tree.Selection, err error) {
	files, others, _ := p.Size()
	r.recordFailure(j, err, files+others)
}

// checkComplete returns an error if something is missing.
func (r *restorer) checkComplete(expected int64) error {
	s := r.stats()
	if s.Failed > 0 {
		cause := backup.ErrTarget
		if r.corrupt.Load() > 0 {
			cause = backup.ErrCorrupt
		}
		return fmt.Errorf("%w: %d of %d entries were not restored, the first: %s",
			cause, s.Failed, expected, s.Problems[0])
	}

	if got := s.Files + s.Dirs + s.Links + s.Skipped + s.Unchanged + r.omitted.Load(); got != expected {
		return fmt.Errorf("%w: restored %d of %d", backup.ErrCorrupt, got, expected)
	}

	return nil
}

func (r *restorer) stats() backup.RestoreStats {
	s := backup.RestoreStats{
		Files:     r.files.Load(),
		Dirs:      r.dirs.Load(),
		Links:     r.links.Load(),
		Bytes:     r.bytes.Load(),
		Skipped:   r.skipped.Load(),
		Unchanged: r.unchanged.Load(),
		Failed:    r.failed.Load(),
		Changes:   r.changes.All(),
	}

	s.Problems, s.ProblemCount = r.problems.All()
	s.ProblemCount += r.unlistedProblems

	return s
}
