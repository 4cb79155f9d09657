package kopia

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"sync"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/panics"

	"github.com/kopia/kopia/snapshot/upload"
)

// maxWarnings is how many warnings are kept; all are counted.
const maxWarnings = 100_000

// warnings collects the warnings of a run. It is safe for concurrent use.
type warnings struct {
	tell  func(backup.Warning) // may be nil
	mu    sync.Mutex
	list  []backup.Warning
	count int64
}

func (w *warnings) add(path, reason string) { w.note(backup.Warning{Path: path, Reason: reason}) }

func (w *warnings) note(one backup.Warning) {
	if w.tell != nil {
		w.tell(one)
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	w.count++
	if len(w.list) < maxWarnings {
		w.list = append(w.list, one)
	}
}

// reset replaces all warnings.
func (w *warnings) reset(to []backup.Warning) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list, w.count = slices.Clone(to), int64(len(to))
}

// all returns the warnings sorted by path, and how many there were.
func (w *warnings) all() ([]backup.Warning, int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	list := slices.Clone(w.list)
	slices.SortStableFunc(list, func(a, b backup.Warning) int { return cmp.Compare(a.Path, b.Path) })
	return list, w.count
}

// progress receives the progress of an upload from kopia. It is called by all goroutines that
// read files.
type progress struct {
	upload.NullUploadProgress
	op       *provider.Operation
	meter    *backup.Meter
	warnings *warnings
	stream   bool // the source is a command; files count their progress themselves
}

var _ upload.Progress = (*progress)(nil)

// HashingFile is called before a file is read.
func (p *progress) HashingFile(path string) { p.meter.Item(path) }

// HashedBytes is called for each block that was read.
func (p *progress) HashedBytes(n int64) { p.meter.Done(0, n) }

// FinishedHashingFile is called after a file was read.
func (p *progress) FinishedHashingFile(string, int64) {
	if p.stream {
		p.meter.Done(1, 0)
	}
}

// Error is called for files that can't be backed up. It ignores files that were deleted after
// their directory was listed.
func (p *progress) Error(path string, err error, _ bool) {
	defer panics.Recover(p.op.Fail)

	if errors.Is(err, os.ErrNotExist) {
		return
	}

	p.meter.Error()
	p.warnings.note(backup.Warning{
		Path:    path,
		Reason:  provider.Reason(err),
		Missing: true,
	})
}
