package restore

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/spill"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// Request says what to restore, and where to.
type Request struct {
	Snapshot backup.SnapshotID
	Path     string // in the snapshot or on the client
	Target   backup.Target
	Writers  int // number of files written at once to a local file system
	Meter    *backup.Meter

	HugeFolder int    // scales how many entries are held in memory, not in temporary files
	TempDir    string // empty for the system's directory

	// ClaimInterval is how long a reader may write without checking that it still has its part.
	ClaimInterval time.Duration
	// BatchFiles is how many files share a flush; 0 for the default.
	BatchFiles int
}

// Phase returns the phase in which the request begins.
func (req Request) Phase() string {
	if req.Target.DryRun {
		return "dry run"
	}
	return Phase
}

// Run restores a file, or the content of a directory, to the target directory. It returns only
// when all its goroutines have stopped.
func Run(ctx context.Context, rep repo.DirectRepository, req Request) (backup.RestoreStats, error) {
	r, destinations, err := newRestorer(ctx, rep, req)
	if err != nil {
		return backup.RestoreStats{}, err
	}

	var expected, selectedFiles, remainingFiles int64
	for _, dest := range destinations {
		files, others, bytes := r.selectedSize(ctx, dest.selection)
		r.meter.AddTotal(files, bytes)
		expected += files + others

		all, _, _ := dest.selection.Size()
		selectedFiles += all
		remainingFiles += files
	}
	if remainingFiles == 0 && selectedFiles > 0 {
		r.problems.Add(".", "the excludes cover all selected files")
	}

	r.meter.ResetDone()
	if r.dryRun || r.exact {
		if err := r.checkDamage(ctx, req, destinations); err != nil {
			return r.stats(), err
		}
	}

	if err := r.checkExcludes(ctx, req.Target, destinations); err != nil {
		return r.stats(), err
	}

	if !req.Target.SkipRoomCheck && !req.Target.Scratch { // drills watch their room themselves
		if err := r.checkRoom(ctx, destinations); err != nil {
			return r.stats(), err
		}
	}

	if err := req.Target.Disks.Pin(r.places, source.FileSystemsAt); err != nil {
		return r.stats(), refuse(err)
	}
	if err := r.checkLosses(ctx, req, destinations); err != nil {
		return r.stats(), err
	}

	r.coordinator = newCoordinator(r, req, destinations)
	err = r.run(ctx, destinations, expected)

	return r.stats(), err
}

// newRestorer selects what to restore, without changing the target.
func newRestorer(ctx context.Context, rep repo.DirectRepository, req Request) (*restorer, []destination, error) {
	destinations, err := selectDestinations(ctx, rep, req.Snapshot, req.Path, req.Target)
	if err != nil {
		return nil, nil, err
	}

	r := &restorer{
		rep:           rep,
		meter:         req.Meter,
		dryRun:        req.Target.DryRun,
		exact:         req.Target.Exact,
		isUndo:        req.Target.IsUndo,
		withholds:     req.Target.WithholdCredentials,
		snapshot:      req.Snapshot,
		undone:        req.Target.Undone,
		batch:         target.Batch{MaxFiles: req.BatchFiles},
		fileReader:    tree.NewFileReader(ctx, rep),
		problems:      backup.WarningList{OnAdd: req.Target.Warn},
		workspaceID:   workspaceID(req),
		claimInterval: cmp.Or(req.ClaimInterval, time.Second),
	}
	if r.hasContent, err = newContentTest(ctx, rep, r.fileReader); err != nil {
		return nil, nil, provider.ClassifyRead(err)
	}

	spillBytes := req.HugeFolder * spillBytesPerEntry
	r.newSorter = func() *spill.Sorter { return spill.NewSorter(req.TempDir, spillBytes) }
	for _, s := range []*jobSorter{&r.pendingDirs, &r.hardLinks, &r.extraFiles} {
		s.records = r.newSorter()
		context.AfterFunc(ctx, s.close)
	}

	for _, dest := range destinations {
		r.places = append(r.places, path.Join(dest.target.Dir, dest.name))
	}

	if err := r.prepare(ctx, req.Snapshot, req.Path, req.Target); err != nil {
		return nil, nil, err
	}

	for i := range destinations {
		destinations[i].target.Confinement = req.Target.Confinement.WithLinks(r.scope.Links())
	}

	destinations, err = r.excludes.apply(destinations)
	r.setConcurrency(req, destinations)

	return r, destinations, err
}

// restorer is a running restore.
type restorer struct {
	rep        repo.DirectRepository
	meter      *backup.Meter
	queue      chan job             // files and links
	packOrder  *tree.PackOrder[job] // sorts the files for the queue; nil to keep the order of the walk
	fileReader *tree.FileReader
	hasContent contentTest
	owners     *attributes.LocalOwners // nil to restore numeric IDs
	dryRun     bool
	exact      bool
	isUndo     bool
	withholds  bool // files with a credential
	snapshot   backup.SnapshotID
	undone     *backup.UndoneFiles
	targets    []*target.Target // empty in a reader
	batch      target.Batch
	excludes   *excludes
	replaced   *backup.Replaced // nil unless the restore can be undone, or is a rehearsal
	spare      *spareRoom       // nil if all old and new files fit at once

	writers     int           // number of files written at once
	walkerSlots chan struct{} // limits the further goroutines that walk directories; nil for none
	walking     sync.WaitGroup
	abort       context.CancelCauseFunc // stops the walkers and writers

	coordinator   *coordinator // nil unless this node divides the restore
	planner       *planner     // nil unless it is walking a target that it divides
	handover      *handover    // nil unless this node is a reader and restores a part
	workspaceID   string
	claimInterval time.Duration

	parents    map[string]attributes.Parent // only for a restore to the origin
	followed   fsm.ResolvedPaths            // likewise: the links of the source
	backedUpAt time.Time                    // likewise
	scope      *source.Scope                // empty for backups of older versions
	places     []string                     // absolute paths of the destinations

	warnedLinks sync.Map // has the paths of the lost links that were reported

	files, dirs, links, bytes atomic.Int64 // restored
	skipped, unchanged        atomic.Int64 // existing files that stay
	failed, corrupt, omitted  atomic.Int64 // not restored
	keptFiles, keptBytes      atomic.Int64 // of the existing files that stay

	changes          target.Changes
	problems         backup.WarningList
	unlistedProblems int64 // counted by readers beyond the length of their lists

	newSorter    func() *spill.Sorter
	pendingCount atomic.Uint64
	pendingDirs  jobSorter // directories to get their attributes after their content was restored
	hardLinks    jobSorter // files with several names
	extraFiles   jobSorter // to be removed by an exact restore
	omissions    target.Omissions
}

// job is an entry to restore and its path relative to the target.
type job struct {
	entry      *tree.Entry
	dest       *target.Target
	rel        string
	inNewDir   bool         // see target.File
	firstLink  string       // see target.File
	exposure   target.Above // see target.File
	content    *tree.File   // nil unless it is read ahead
	filterPath string       // see [tree.Selection.Path]; only for a directory that a reader hands over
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
		Exposure:   j.exposure,
		HasContent: func(content io.ReadSeeker) bool { return r.hasContent(e, content) },
	}
}

// run restores all destinations and compares the result with the expected number of entries.
func (r *restorer) run(ctx context.Context, destinations []destination, expected int64) error {
	walk := func(ctx context.Context) error {
		if err := r.walkAll(ctx, destinations); err != nil {
			return err
		}
		if err := r.packOrder.Flush(ctx); err != nil { // these files needn't wait for the readers
			return err
		}

		if r.coordinator == nil {
			return nil
		}

		return r.coordinator.runParts(ctx)
	}

	var incomplete error
	err := r.runSteps(ctx, walk, func() bool {
		incomplete = r.checkComplete(expected)
		return incomplete == nil
	})
	if err != nil {
		return err
	}

	err = cmp.Or(incomplete, r.checkComplete(expected))
	if incomplete != nil && r.exact {
		err = fmt.Errorf("%w; so no later files were removed", err)
	}
	if message := r.omissions.String(); message != "" {
		r.problems.Add(".", message)
	}
	if names := r.owners.Unknown(); len(names) > 0 {
		r.problems.Add(".", "these owners are unknown on this node and keep their numbers: "+strings.Join(names, ", "))
	}

	r.warnOfUnusedExcludes()
	return err
}

// runSteps restores what walk queues, and closes the targets. isComplete is asked when all files are written.
func (r *restorer) runSteps(ctx context.Context, walk func(context.Context) error, isComplete func() bool) error {
	err := r.write(ctx, walk)
	if err == nil {
		err = r.writeHardLinks(ctx)
	}

	complete := isComplete()
	if err == nil {
		err = r.removeAndReplace(ctx, complete)
	}
	if err == nil {
		r.finishDirs()
	}

	for _, t := range r.targets {
		err = cmp.Or(err, t.Close())
	}

	return err
}

// removeAndReplace makes the changes that have to wait until all files are written. An exact restore makes
// none of them unless it is complete.
func (r *restorer) removeAndReplace(ctx context.Context, complete bool) error {
	if r.exact && complete {
		if err := r.removeExtraFiles(ctx); err != nil {
			return err
		}
	}

	for _, t := range r.targets {
		fail := func(rel string, err error) { r.recordFailure(job{dest: t, rel: rel}, err, 1) }
		if err := t.PlaceStandIns(ctx, complete || !r.exact, &r.changes, fail); err != nil {
			return err
		}
	}

	return nil
}

// flush returns when all that has its final name is on the disks.
func (r *restorer) flush() (err error) {
	for _, t := range r.targets {
		err = cmp.Or(err, t.Flush())
	}
	return err
}

// addPendingDir remembers a directory for finishDirs. Its parent must have been added before.
func (r *restorer) addPendingDir(d pendingDir) {
	if err := r.pendingDirs.add(descendingKey(r.pendingCount.Add(1)), d); err != nil {
		r.abort(err)
	}
}

// finishDirs sets the attributes of the directories, each before its parent.
func (r *restorer) finishDirs() {
	var batch []pendingDir
	for d, err := range r.pendingDirs.all() {
		if err != nil {
			r.failed.Add(1)
			r.problems.Add(".", "some folders didn't get their attributes: "+err.Error())
			break
		}

		if batch = append(batch, d.pendingDir); len(batch) == finishBatchSize {
			r.finishBatch(batch)
			batch = nil
		}
	}

	r.finishBatch(batch)
}

// displayPath returns the path for messages.
func (j job) displayPath() string { return j.dest.DisplayPath(j.rel) }
