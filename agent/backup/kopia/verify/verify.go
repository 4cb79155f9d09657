package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/filename"
	"bcm/internal/panics"
)

// Request says what to verify.
type Request struct {
	Options backup.VerifyOptions
	Workers int // number of files read at once
	Batch   int // number of files that are sorted by their packs at once
	Meter   *backup.Meter
}

// Run verifies snapshots. If one is damaged, it returns the report and [backup.ErrCorrupt].
func Run(ctx context.Context, rep repo.DirectRepository, req Request) (backup.VerifyReport, error) {
	snapshots, err := loadSnapshots(ctx, rep, req.Options.Snapshots)
	if errors.Is(err, backup.ErrCorrupt) && len(req.Options.Snapshots) == 0 {
		return verifyReadable(ctx, rep, req, err)
	}
	if err != nil {
		return backup.VerifyReport{}, err
	}

	if parts := plan(ctx, rep, req.Options, snapshots); len(parts) > 0 {
		return runDivided(ctx, rep, req, snapshots, parts)
	}

	return newVerification(rep, req).verifyAll(ctx, snapshots, req.Options)
}

// verifyAll checks whole snapshots, and that the expected ones are among them.
func (v *verification) verifyAll(
	ctx context.Context,
	snapshots []*snapshot.Manifest,
	o backup.VerifyOptions,
) (report backup.VerifyReport, err error) {
	var givenUp []backup.SnapshotID
	if len(o.Snapshots) == 0 { // a damaged list of other snapshots says nothing about the named ones
		if givenUp, err = manifests.GivenUp(ctx, v.rep); err != nil {
			return report, err
		}
	}

	wanted := slices.Concat(o.Expected, o.Snapshots)
	snapshots = slices.DeleteFunc(slices.Clone(snapshots), func(m *snapshot.Manifest) bool {
		id := backup.SnapshotID(m.ID)
		return slices.Contains(o.Skipped, id) || slices.Contains(givenUp, id) && !slices.Contains(wanted, id)
	})

	report, err = v.verifySnapshots(ctx, snapshots, o)
	report.Unknown = describeOthers(snapshots, wanted)

	return report, err
}

func (v *verification) verifySnapshots(
	ctx context.Context,
	snapshots []*snapshot.Manifest,
	o backup.VerifyOptions,
) (report backup.VerifyReport, err error) {
	if v.packs, err = kopiablob.ReadBlobMap(ctx, v.rep.BlobReader()); err != nil {
		return report, err
	}

	roots := map[backup.SnapshotID]*tree.Entry{}
	for _, m := range snapshots {
		roots[backup.SnapshotID(m.ID)] = tree.Root(m)
	}

	v.meter.AddTotal(totalSize(snapshots))
	gone := v.reportMissing(roots, o.Expected)
	err = v.run(ctx, func(ctx context.Context) {
		for _, id := range slices.Sorted(maps.Keys(roots)) {
			v.walk(ctx, verifyItem{entry: roots[id], path: string(id) + ":/"})
		}
	})

	report = v.report(len(roots))
	report.Damaged = append(v.damagedSnapshots(ctx, roots), gone...)

	return report, err
}

// verification is a running verification.
type verification struct {
	rep     repo.DirectRepository
	workers int
	percent float64
	sample  *sample
	packs   map[kopiablob.ID]kopiablob.Metadata // packs in the storage; nil in a part
	meter   *backup.Meter
	seen    *objectSet // used only by the goroutine that walks the directories
	queue   chan verifyItem
	order   *tree.PackOrder[verifyItem] // sorts the files for the queue
	content *tree.FileReader

	knownDamage map[object.ID]error // found by the parts of a divided verification
	tryRemains  bool                // see Restorable

	checkedFiles, checkedBytes atomic.Int64
	readFiles, readBytes       atomic.Int64
	problems                   backup.WarningList

	mu      sync.Mutex
	damaged map[object.ID]error // damaged files and directories

	searchedDirs   *objectSet         // by containsDamage
	dirsWithDamage map[object.ID]bool // those of them with damage below
}

// verifyItem is a file or directory to verify.
type verifyItem struct {
	entry   *tree.Entry
	path    string     // for messages; it begins with the ID of the snapshot
	content *tree.File // of a file that is read whole
}

func newVerification(rep repo.DirectRepository, req Request) *verification {
	v := &verification{
		rep:            rep,
		percent:        req.Options.Percent,
		sample:         newSample(req.Options.Percent),
		workers:        req.Workers,
		meter:          req.Meter,
		seen:           newObjectSet(),
		damaged:        map[object.ID]error{},
		searchedDirs:   newObjectSet(),
		dirsWithDamage: map[object.ID]bool{},
		queue:          make(chan verifyItem, max(req.Batch, 256)),
		problems:       backup.WarningList{OnAdd: req.Options.Warn},
	}

	v.order = tree.NewPackOrder(rep, req.Batch, func(ctx context.Context, item verifyItem) error {
		item.content = v.content.Expect(ctx, item.entry)
		v.queue <- item
		return nil
	})

	return v
}

// run checks the files that walk queues. It returns an error if anything is damaged.
func (v *verification) run(ctx context.Context, walk func(context.Context)) error {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)

	v.content = tree.NewFileReader(ctx, v.rep)
	defer v.content.Close()

	check := func(item verifyItem) {
		defer panics.Recover(abort)
		v.checkFile(ctx, item)
	}

	var all sync.WaitGroup
	for range v.workers {
		all.Go(func() {
			for item := range v.queue {
				if ctx.Err() == nil {
					check(item)
				}
			}
		})
	}

	walk(ctx)
	_ = v.order.Flush(ctx) // queueing can't fail
	close(v.queue)
	all.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if list, n := v.problems.All(); n > 0 {
		return fmt.Errorf("%w: %s, the first: %s", backup.ErrCorrupt, fsm.Plural(n, "problem"), list[0])
	}

	return nil
}

// walk queues the files in a directory and below. Directories and files shared by several
// snapshots are checked once.
func (v *verification) walk(ctx context.Context, item verifyItem) {
	if ctx.Err() != nil {
		return
	}

	if !v.seen.add(item.entry.ObjectID) {
		files, _, bytes := item.entry.TreeSize()
		v.meter.AddDone(files, bytes)
		return
	}

	if item.entry.Type != snapshot.EntryTypeDirectory {
		v.enqueue(ctx, item)
		return
	}

	for entry, err := range tree.Entries(ctx, v.rep, item.entry) {
		if err != nil {
			v.recordDamage(ctx, item, err)
			return
		}

		if _, err := filename.OnDisk(entry.Name); err != nil {
			v.recordDamage(ctx, item, fmt.Errorf("%w: %q", err, entry.Name))
			continue
		}
		v.walk(ctx, verifyItem{entry: entry, path: path.Join(item.path, entry.Name)})
	}

	if err := v.knownDamage[item.entry.ObjectID]; err != nil { // its files weren't read
		v.recordDamage(ctx, item, err)
	}
}

// enqueue queues a file for the workers. It chooses the small files that they read.
func (v *verification) enqueue(ctx context.Context, item verifyItem) {
	_, isLarge := item.entry.ObjectID.IndexObjectID()
	if isLarge || 100*rand.Float64() >= v.percent {
		v.queue <- item
		return
	}

	_ = v.order.Add(ctx, item, item.entry.ObjectID) // queueing can't fail
}

// checkFile reads a random selection of the small files, and of the chunks of large ones. For the rest,
// it checks that the storage has all data.
func (v *verification) checkFile(ctx context.Context, item verifyItem) {
	defer item.content.Close()

	v.meter.SetItem(item.path)
	v.checkedFiles.Add(1)
	v.checkedBytes.Add(item.entry.FileSize)

	err := v.knownDamage[item.entry.ObjectID]
	list, isLarge := item.entry.ObjectID.IndexObjectID()
	sampled := isLarge && v.percent > 0

	switch {
	case err != nil, sampled && v.percent == 100:
	case item.content != nil:
		err = v.read(item.entry, item.content)
	case v.packs != nil:
		err = v.checkPacks(ctx, item.entry.ObjectID)
		if err != nil && v.tryRemains && v.read(item.entry, v.content.Open(ctx, item.entry.ObjectID)) == nil {
			err = nil
		}
	}

	if err == nil && sampled {
		err = v.readSample(ctx, item.entry, list)
	}
	if err != nil {
		v.recordDamage(ctx, item, err)
	}

	files, _, bytes := item.entry.TreeSize()
	v.meter.AddDone(files, bytes)
}

// checkPacks checks that all packs with data of an object exist and are long enough.
func (v *verification) checkPacks(ctx context.Context, id object.ID) error {
	contents, err := v.rep.VerifyObject(ctx, id)
	if err != nil {
		return err
	}

	for _, c := range contents {
		info, err := v.rep.ContentInfo(ctx, c)
		if err != nil {
			return err
		}

		pack, ok := v.packs[info.PackBlobID]
		if !ok {
			return fmt.Errorf("%w: pack %s is missing", backup.ErrCorrupt, info.PackBlobID)
		}
		if need := int64(info.PackOffset) + int64(info.PackedLength); pack.Length < need {
			return fmt.Errorf("%w: pack %s has %d bytes of %d", backup.ErrCorrupt, info.PackBlobID, pack.Length, need)
		}
	}

	return nil
}

// read reads and closes a whole file or link.
func (v *verification) read(e *tree.Entry, content *tree.File) error {
	defer v.content.Reserve(e.FileSize)()
	defer content.Close()

	n, err := content.Discard()
	v.readFiles.Add(1)
	v.readBytes.Add(n)
	return cmp.Or(err, checkSize(e, n))
}

func checkSize(e *tree.Entry, size int64) error {
	if e.Type == snapshot.EntryTypeFile && size != e.FileSize {
		return fmt.Errorf("%w: %d bytes of %d", backup.ErrCorrupt, size, e.FileSize)
	}
	return nil
}

// recordDamage records damage. It ignores errors caused by the end of the verification.
func (v *verification) recordDamage(ctx context.Context, item verifyItem, err error) {
	if ctx.Err() != nil || provider.OperationOf(ctx).Err() != nil {
		return
	}

	v.meter.CountError()
	v.problems.Add(item.path, provider.Reason(err))
	v.mu.Lock()
	defer v.mu.Unlock()

	v.damaged[item.entry.ObjectID] = err
}

// damagedSnapshots returns the snapshots that contain damage. Shared directories were only checked
// in one snapshot, so it searches all snapshots again, but each directory only once.
func (v *verification) damagedSnapshots(
	ctx context.Context,
	roots map[backup.SnapshotID]*tree.Entry,
) (hit []backup.SnapshotID) {
	if len(v.damaged) == 0 {
		return nil
	}

	for id, root := range roots {
		if v.containsDamage(ctx, root) {
			hit = append(hit, id)
		}
	}

	slices.Sort(hit)
	return hit
}

// containsDamage reports whether a file, or anything in a directory, is damaged.
func (v *verification) containsDamage(ctx context.Context, e *tree.Entry) bool {
	damaged := v.damaged[e.ObjectID] != nil
	if damaged || e.Type != snapshot.EntryTypeDirectory {
		return damaged
	}
	if !v.searchedDirs.add(e.ObjectID) {
		return v.dirsWithDamage[e.ObjectID]
	}

	for child, err := range tree.Entries(ctx, v.rep, e) {
		if err != nil || v.containsDamage(ctx, child) {
			v.dirsWithDamage[e.ObjectID] = true
			return true
		}
	}

	return false
}

func (v *verification) report(snapshots int) backup.VerifyReport {
	r := backup.VerifyReport{
		Snapshots: snapshots,
		Files:     v.checkedFiles.Load(),
		ReadFiles: v.readFiles.Load(),
		ReadBytes: v.readBytes.Load(),
	}

	r.Problems, r.ProblemCount = v.problems.All()
	return r
}
