package restore

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/filedata"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
)

// Request says what to restore, and where to.
type Request struct {
	Snapshot backup.SnapshotID
	Path     string // in the snapshot or on the client
	Target   backup.Target
	Writers  int // number of files written at once
	Meter    *backup.Meter
}

// Run restores a file, or the content of a directory, to the target directory. It returns only
// when all its goroutines have stopped.
func Run(ctx context.Context, rep repo.DirectRepository, req Request) (backup.RestoreStats, error) {
	parts, err := selectParts(ctx, rep, req.Snapshot, req.Path, req.Target)
	if err != nil {
		return backup.RestoreStats{}, err
	}

	r := &restorer{
		rep:        rep,
		meter:      req.Meter,
		dryRun:     req.Target.DryRun,
		queue:      make(chan job, 256),
		fileReader: filedata.NewReader(rep),
		problems:   backup.WarningList{OnAdd: req.Target.Warn},
	}
	if r.objectIDOf, err = source.NewObjectIDFunc(ctx, rep); err != nil {
		return backup.RestoreStats{}, provider.ClassifyRead(err)
	}
	if err := r.prepare(ctx, req.Snapshot, req.Path, req.Target); err != nil {
		return backup.RestoreStats{}, err
	}

	err = r.run(ctx, parts, req.Writers)
	return r.stats(), err
}

// restorer is a running restore.
type restorer struct {
	rep        repo.DirectRepository
	meter      *backup.Meter
	queue      chan job // files and links
	fileReader *filedata.Reader
	objectIDOf func(io.Reader) (object.ID, error)
	owners     *attributes.LocalOwners // nil to restore numeric IDs
	dryRun     bool

	parents    map[string]attributes.Parent // only for a restore to the origin
	scope      *source.Scope                // empty for backups of older versions
	extraFiles *target.ExtraFileRemover     // of the target that an exact restore is walking

	files, dirs, links, bytes atomic.Int64 // restored
	skipped, unchanged        atomic.Int64 // existing files that stay
	failed, corrupt, omitted  atomic.Int64 // not restored

	changes  target.Changes
	problems backup.WarningList

	pendingDirs []pendingDir // directories to get their attributes after their content was restored
	hardLinks   hardLinkQueue
	omissions   target.Omissions
}

// job is an entry to restore and its path relative to the target.
type job struct {
	entry     *tree.Entry
	dest      *target.Target
	rel       string
	inNewDir  bool   // see target.File
	firstLink string // see target.File
}

// pendingDir is a restored directory that has yet to get its attributes.
type pendingDir struct {
	job
	dir target.Dir
}

// targetFile returns the entry as its target needs it. link is the target of a symbolic link.
func (r *restorer) targetFile(j job, link string) *target.File {
	e := j.entry
	files, others, _ := e.TreeSize()

	return &target.File{
		Path:       j.rel,
		Mode:       e.Mode(),
		Size:       e.FileSize,
		Modified:   e.Modified(),
		User:       e.UserID,
		Group:      e.GroupID,
		Link:       link,
		Attributes: &e.Attributes,
		Virtual:    e.Name == tree.VirtualRoot,
		Empty:      e.Mode().IsDir() && files+others == 1,
		InNewDir:   j.inNewDir,
		FirstLink:  j.firstLink,
		HasContent: func(content io.Reader) bool { // compares the IDs, without downloading anything
			id, err := r.objectIDOf(content)
			return err == nil && id == e.ObjectID
		},
	}
}

// run restores all parts and compares the result with the expected number of entries.
func (r *restorer) run(ctx context.Context, parts []restorePart, writers int) error {
	var expected int64
	for _, part := range parts {
		files, others, bytes := part.selection.Size()
		r.meter.AddTotal(files, bytes)
		expected += files + others
	}

	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)

	var writing sync.WaitGroup
	for range writers {
		writing.Go(func() { r.runWriter(ctx, abort) })
	}

	targets, err := r.walkAll(ctx, parts)
	close(r.queue)
	writing.Wait()

	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err == nil {
		err = r.writeHardLinks(ctx)
	}
	if err == nil {
		r.finishDirs()
	}

	for _, t := range targets {
		err = errors.Join(err, t.Close())
	}

	if err != nil {
		return err
	}

	err = r.checkComplete(expected)
	if message := r.omissions.String(); message != "" {
		r.problems.Add(".", message)
	}
	if names := r.owners.Unknown(); len(names) > 0 {
		r.problems.Add(".", "these owners are unknown on this node and keep their numbers: "+strings.Join(names, ", "))
	}

	return err
}

// finishDirs sets the attributes of the directories, the deepest first.
func (r *restorer) finishDirs() {
	for _, d := range slices.Backward(r.pendingDirs) {
		if err := d.dest.FinishDir(d.dir, r.targetFile(d.job, "")); err != nil {
			r.recordFailure(d.job, err, 0)
		}
	}
}

// displayPath returns the path for messages.
func (j job) displayPath() string { return j.dest.DisplayPath(j.rel) }
