package kopia

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/storage/blob"
)

// Open opens a file of a snapshot for reading.
func (e *Engine) Open(ctx context.Context, r backup.Repo, id backup.SnapshotID, at string) (io.ReadSeekCloser, error) {
	f, err := e.openFile(e.reusing(ctx), r, id, at)
	if e.mayBeOutdated(err) {
		f, err = e.openFile(ctx, r, id, at)
	}
	if err != nil {
		return nil, err
	}

	return struct {
		io.ReadSeeker
		io.Closer
	}{io.NewSectionReader(f, 0, f.entry.FileSize), f}, nil
}

// openFile is an open file of a snapshot. It keeps the repository open.
type openFile struct {
	ctx     context.Context //nolint:containedctx // ReadAt has no context parameter
	engine  *Engine
	handle  *handle
	end     func() // of the operation
	entry   *tree.Entry
	files   *tree.FileReader
	content *tree.File
	retried bool
}

func (e *Engine) openFile(ctx context.Context, r backup.Repo, id backup.SnapshotID, at string) (*openFile, error) {
	op, ctx, end := provider.Start(ctx, r, 0)
	f := &openFile{ctx: withLogger(blob.WithRemains(ctx, true), e.opt.Log), engine: e, end: end}
	h, err := e.acquire(f.ctx, r, modeCached)
	if err != nil {
		end()
		return nil, err
	}

	f.handle, f.files = h, tree.NewFileReader(f.ctx, h.rep)
	found, err := h.locate(f.ctx, id, at)
	f.entry = found.Entry
	if err == nil && found.Type != snapshot.EntryTypeFile {
		err = fmt.Errorf("%w: %s is not a file", backup.ErrNotFound, at)
	}
	if err == nil {
		f.content, err = h.openContent(f.ctx, f.files, f.entry)
	}
	if err != nil {
		return nil, cmp.Or(op.Err(), err, f.Close())
	}

	return f, nil
}

// ReadAt tries once more with new indexes before it reports damage.
func (f *openFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.content.ReadAt(p, offset)
	if f.retried || !f.engine.mayBeOutdated(err) {
		return n, err
	}

	f.retried = true
	again, failure := f.handle.openContent(f.ctx, f.files, f.entry)
	if cmp.Or(failure, f.handle.refresh(f.ctx, modeCached)) != nil {
		return n, err
	}

	f.content.Close()
	f.content = again
	return again.ReadAt(p, offset)
}

func (f *openFile) Close() error {
	defer f.end()
	defer f.engine.release(f.handle)
	defer f.files.Close()

	f.engine.mu.Lock()
	f.handle.lastRead = time.Now()
	f.engine.mu.Unlock()

	return f.content.Close()
}
