package storedfiles

import (
	"context"
	"io"
	"time"

	"bcm/api/backend"
	"bcm/fsm"
)

// Files implements [backend.Files]. Create it with [New].
type Files struct {
	files   backend.Files
	cluster Cluster
	now     func() time.Time
	isLost  func(storage string) bool
}

// Cluster returns the state, which says which storages are online, and starts verifications.
type Cluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// New returns Files that read with files. isLost reports whether nobody reaches a storage while there is
// no leader that could record it in the state.
func New(files backend.Files, cluster Cluster, now func() time.Time, isLost func(storage string) bool) *Files {
	return &Files{files, cluster, now, isLost}
}

// List implements [backend.Files].
func (f *Files) List(
	ctx context.Context,
	s backend.Stored,
	path string,
	page backend.FilePage,
) (backend.FileListing, error) {
	r := f.beginRead(ctx, s)
	defer r.end()
	all, err := f.files.List(r, s, path, page)
	return all, f.noteDamage(s, r.withCause(err))
}

// Snapshots implements [backend.Files].
func (f *Files) Snapshots(ctx context.Context, s backend.Stored) ([]backend.Snapshot, error) {
	r := f.beginRead(ctx, s)
	defer r.end()
	all, err := f.files.Snapshots(r, s)
	return all, r.withCause(err)
}

// Origins implements [backend.Files].
func (f *Files) Origins(ctx context.Context, s backend.Stored, path string) ([]string, error) {
	r := f.beginRead(ctx, s)
	defer r.end()
	all, err := f.files.Origins(r, s, path)
	return all, f.noteDamage(s, r.withCause(err))
}

// Layout implements [backend.Files].
func (f *Files) Layout(ctx context.Context, s backend.Stored) ([]backend.LayoutSection, error) {
	r := f.beginRead(ctx, s)
	defer r.end()
	all, err := f.files.Layout(r, s)
	return all, f.noteDamage(s, r.withCause(err))
}

// Compare implements [backend.Files].
func (f *Files) Compare(
	ctx context.Context, older, newer backend.Stored, path string, visit func(backend.FileChange),
) error {
	r := f.beginRead(ctx, newer)
	defer r.end()
	return f.noteDamage(newer, r.withCause(f.files.Compare(r, older, newer, path, visit)))
}

// FindEncrypted implements [backend.Files].
func (f *Files) FindEncrypted(
	ctx context.Context, older, newer backend.Stored, path string, visit func(backend.FileChange),
) error {
	r := f.beginRead(ctx, newer)
	defer r.end()
	return f.noteDamage(newer, r.withCause(f.files.FindEncrypted(r, older, newer, path, visit)))
}

// Find implements [backend.Files].
func (f *Files) Find(ctx context.Context, q backend.FileQuery) (backend.FileFindings, error) {
	r := f.beginRead(ctx, q.Backups[0])
	defer r.end()
	found, err := f.files.Find(r, q)
	return found, r.withCause(err)
}

// History implements [backend.Files].
func (f *Files) History(ctx context.Context, in []backend.Stored, path string) ([]backend.FileVersion, error) {
	r := f.beginRead(ctx, in[0])
	defer r.end()
	all, err := f.files.History(r, in, path)
	return all, r.withCause(err)
}

// Walk implements [backend.Files]. Once the storage has answered, Walk waits for it longer.
func (f *Files) Walk(
	ctx context.Context,
	s backend.Stored,
	path string,
	visit func(string, backend.File, func() (io.ReadCloser, error)) error,
) error {
	r := f.beginRead(ctx, s)
	defer r.end()
	visitAnswered := func(rel string, file backend.File, open func() (io.ReadCloser, error)) error {
		r.stopWatching()
		return visit(rel, file, open)
	}

	return f.noteDamage(s, r.withCause(f.files.Walk(r, s, path, visitAnswered)))
}

// Open implements [backend.Files]. Once the storage has answered, reading waits for it longer.
func (f *Files) Open(ctx context.Context, s backend.Stored, path string) (io.ReadSeekCloser, backend.File, error) {
	r := f.beginRead(ctx, s)
	content, file, err := f.files.Open(r, s, path)
	if err != nil {
		defer r.end()
		return nil, file, f.noteDamage(s, r.withCause(err))
	}

	return &openFile{content, r, func(err error) error { return f.noteDamage(s, err) }}, file, nil
}

// openFile is a file whose context ends when it is closed.
type openFile struct {
	io.ReadSeekCloser
	ctx        *readContext
	noteDamage func(error) error
}

// Close implements [io.Closer].
func (o *openFile) Close() error {
	defer o.ctx.end()
	return o.ReadSeekCloser.Close()
}
