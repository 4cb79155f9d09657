package kopia

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/filedata"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/panics"

	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
)

// Verify reads snapshots directly from the storage.
func (e *Engine) Verify(
	ctx context.Context,
	r backup.Repo,
	o backup.VerifyOptions,
	ev backup.Events,
) (backup.VerifyReport, error) {
	var report backup.VerifyReport
	if o.Percent < 0 || o.Percent > 100 {
		return report, fmt.Errorf("can't verify %v percent of the data", o.Percent)
	}

	err := e.withRepository(ctx, r, modeUncached, func(ctx context.Context, h *handle) error {
		h.store.DropCache()
		roots, err := rootsToVerify(ctx, h, o.Snapshots)
		if err != nil {
			return err
		}

		packs, err := kopiablob.ReadBlobMap(ctx, h.rep.BlobReader())
		if err != nil {
			return err
		}

		meter := backup.NewMeter("verify", ev)
		defer meter.Stop()

		v := &verification{
			repository: h,
			percent:    o.Percent,
			packs:      packs,
			meter:      meter,
			seen:       map[object.ID]bool{},
			damaged:    map[object.ID]bool{},
			intactDirs: map[object.ID]bool{},
			queue:      make(chan verifyItem, 256),
			content:    filedata.NewReader(h.rep),
			problems:   backup.WarningList{OnAdd: o.Warn},
		}

		gone := v.reportMissing(roots, o.Expected)
		err = v.run(ctx, roots, e.workers())
		report = v.report(len(roots))
		report.Damaged = append(v.damagedSnapshots(ctx, roots), gone...)

		return err
	})

	return report, err
}

// reportMissing reports and returns the expected snapshots that don't exist.
func (v *verification) reportMissing(
	roots map[backup.SnapshotID]*tree.Entry,
	expected []backup.SnapshotID,
) (gone []backup.SnapshotID) {
	for _, id := range expected {
		if roots[id] == nil {
			v.meter.CountError()
			v.problems.Add(string(id), "this snapshot is missing in the repository")
			gone = append(gone, id)
		}
	}

	return gone
}

// rootsToVerify returns the roots of the given snapshots, or of all complete ones.
func rootsToVerify(ctx context.Context, h *handle, ids []backup.SnapshotID) (map[backup.SnapshotID]*tree.Entry, error) {
	roots := map[backup.SnapshotID]*tree.Entry{}
	if len(ids) == 0 {
		all, err := manifests.All(ctx, h.rep)
		if err != nil {
			return nil, err
		}

		for _, m := range all {
			if m.IncompleteReason == "" {
				ids = append(ids, backup.SnapshotID(m.ID))
			}
		}
	}

	for _, id := range ids {
		m, err := manifests.LoadComplete(ctx, h.rep, id)
		if err != nil {
			return nil, err
		}
		roots[id] = tree.Root(m)
	}

	return roots, nil
}

// verification is a running verification.
type verification struct {
	repository *handle
	percent    float64
	packs      map[kopiablob.ID]kopiablob.Metadata // packs in the storage
	meter      *backup.Meter
	seen       map[object.ID]bool // used only by the goroutine that walks the directories
	queue      chan verifyItem
	content    *filedata.Reader

	checkedFiles, readFiles, readBytes atomic.Int64
	problems                           backup.WarningList

	mu      sync.Mutex
	damaged map[object.ID]bool // damaged files and directories

	intactDirs map[object.ID]bool // for each checked directory, whether everything in it is intact
}

// verifyItem is a file or directory to verify.
type verifyItem struct {
	entry *tree.Entry
	path  string // for messages; it begins with the ID of the snapshot
}

// run checks the snapshots with the given roots. It returns an error if any is damaged.
func (v *verification) run(ctx context.Context, roots map[backup.SnapshotID]*tree.Entry, readers int) error {
	for _, root := range roots {
		files, _, bytes := root.TreeSize()
		v.meter.AddTotal(files, bytes)
	}

	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)

	check := func(item verifyItem) {
		defer panics.Recover(abort)
		v.checkFile(ctx, item)
	}

	var all sync.WaitGroup
	for range readers {
		all.Go(func() {
			for item := range v.queue {
				if ctx.Err() == nil {
					check(item)
				}
			}
		})
	}

	for id, root := range roots {
		v.walk(ctx, verifyItem{entry: root, path: string(id) + ":/"})
	}

	close(v.queue)
	all.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if list, n := v.problems.All(); n > 0 {
		return fmt.Errorf("%w: %d problems, the first: %s", backup.ErrCorrupt, n, list[0])
	}

	return nil
}

// walk queues the files in a directory and below. Directories and files shared by several
// snapshots are checked once.
func (v *verification) walk(ctx context.Context, item verifyItem) {
	if ctx.Err() != nil {
		return
	}

	if v.seen[item.entry.ObjectID] {
		files, _, bytes := item.entry.TreeSize()
		v.meter.AddDone(files, bytes)
		return
	}

	v.seen[item.entry.ObjectID] = true
	if item.entry.Type != snapshot.EntryTypeDirectory {
		v.queue <- item
		return
	}

	entries, err := tree.ReadDir(ctx, v.repository.rep, item.entry)
	if err != nil {
		v.recordDamage(ctx, item, err)
		return
	}

	for _, entry := range entries {
		if _, err := tree.DiskName(entry.Name); err != nil {
			v.recordDamage(ctx, item, fmt.Errorf("%w: %q", err, entry.Name))
			continue
		}
		v.walk(ctx, verifyItem{entry: entry, path: path.Join(item.path, entry.Name)})
	}
}

// checkFile reads a random selection of files completely. For all others, it checks that the
// storage has all their data.
func (v *verification) checkFile(ctx context.Context, item verifyItem) {
	v.meter.SetItem(item.path)
	v.checkedFiles.Add(1)
	var err error
	if 100*rand.Float64() < v.percent {
		err = v.read(ctx, item.entry)
	} else {
		err = v.checkPacks(ctx, item.entry.ObjectID)
	}

	if err != nil {
		v.recordDamage(ctx, item, err)
	}

	files, _, bytes := item.entry.TreeSize()
	v.meter.AddDone(files, bytes)
}

// checkPacks checks that all packs with data of an object exist and are long enough.
func (v *verification) checkPacks(ctx context.Context, id object.ID) error {
	contents, err := v.repository.rep.VerifyObject(ctx, id)
	if err != nil {
		return err
	}

	for _, c := range contents {
		info, err := v.repository.rep.ContentInfo(ctx, c)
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

// read reads a whole object; kopia verifies the checksums.
func (v *verification) read(ctx context.Context, e *tree.Entry) error {
	defer v.content.Reserve(e.FileSize)()

	r, err := v.content.Open(ctx, e.ObjectID)
	if err != nil {
		return err
	}

	n, err := io.Copy(io.Discard, r)
	v.readFiles.Add(1)
	v.readBytes.Add(n)

	if err == nil && e.Type == snapshot.EntryTypeFile && n != e.FileSize {
		err = fmt.Errorf("%w: %d bytes of %d", backup.ErrCorrupt, n, e.FileSize)
	}

	return errors.Join(err, r.Close())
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

	v.damaged[item.entry.ObjectID] = true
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
	if v.damaged[e.ObjectID] || e.Type != snapshot.EntryTypeDirectory {
		return v.damaged[e.ObjectID]
	}
	if clean, known := v.intactDirs[e.ObjectID]; known {
		return !clean
	}

	entries, err := tree.ReadDir(ctx, v.repository.rep, e)
	found := err != nil || slices.ContainsFunc(entries, func(in *tree.Entry) bool { return v.containsDamage(ctx, in) })
	v.intactDirs[e.ObjectID] = !found

	return found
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
