package kopia

import (
	"errors"

	"github.com/kopia/kopia/snapshot/upload"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/internal/panics"
)

// progress receives the progress of an upload from kopia. It is called by all goroutines that
// read files.
type progress struct {
	upload.NullUploadProgress
	op       *provider.Operation
	meter    *backup.Meter
	warnings *backup.WarningList
	stream   bool   // the source is a command; files count their progress themselves
	cancel   func() // makes kopia store an incomplete snapshot
}

var _ upload.Progress = (*progress)(nil)

// HashingFile is called before a file is read.
func (p *progress) HashingFile(path string) { p.meter.SetItem(path) }

// HashedBytes is called for each block that was read.
func (p *progress) HashedBytes(n int64) { p.meter.AddDone(0, n) }

// FinishedHashingFile is called after a file was read.
func (p *progress) FinishedHashingFile(string, int64) {
	if p.stream {
		p.meter.AddDone(1, 0)
	}
}

// Error is called for files that can't be backed up. It ignores those that the source reports
// itself, and those that a cancelled backup didn't finish.
func (p *progress) Error(path string, err error, _ bool) {
	defer panics.Recover(p.op.Fail)

	if errors.Is(err, source.ErrLeftOut) {
		return
	}

	if errors.Is(err, backup.ErrCanceled) && p.op.Stopping() {
		p.cancel() // kopia may not know yet, and must not call the snapshot complete
		return
	}

	p.meter.CountError()
	p.warnings.AddWarning(backup.Warning{
		Path:    path,
		Reason:  provider.Reason(err),
		Missing: true,
	})
}
