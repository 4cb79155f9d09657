package divide

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
)

// The search for moved files begins with a scan, which looks up every folder of the joined snapshot in the
// source. That grows with the source, so the readers share it.

// scanDivisor says from how many folders readers scan: a tenth of [Tuning.PartCost], which is what starting
// and ending a part costs.
const scanDivisor = 10

// Scan is what a snapshot has in a range.
type Scan struct {
	Changed []string // the folders that have changed since the backup began
	Files   []uint64 // the IDs of the files; see fileID
}

// scan scans a whole snapshot. The coordinator takes the ranges for which no reader has sent a result.
func (c *Coordinator) scan(ctx context.Context, root *tree.Entry) (all Scan) {
	for _, p := range c.runScans(ctx, root) {
		if p.report == nil || p.result.Failure != "" {
			p.report = &Report{Scan: p.spec.scan(ctx, c.inspector, c.Repo, root)}
		}

		all.Changed = append(all.Changed, p.report.Scan.Changed...)
		all.Files = append(all.Files, p.report.Scan.Files...)
	}

	slices.Sort(all.Changed)
	all.Changed = slices.Compact(all.Changed)

	return all
}

// runScans cuts a snapshot into ranges, and lets the readers scan them if that is worthwhile.
func (c *Coordinator) runScans(ctx context.Context, root *tree.Entry) (parts []*part) {
	undivided := []*part{{spec: c.spec}}
	isSmall := root.DirSummary == nil || root.DirSummary.TotalDirCount < c.PartCost/scanDivisor
	if isSmall || c.partsLost || c.partsLeft() < c.Division.Readers {
		return undivided
	}

	item := cut.OfSnapshot(ctx, c.Repo, root, false)
	pieces, err := cut.Divide(item, cut.Range{}, item.Cost, slices.Repeat([]int64{1}, c.Division.Readers))
	if err != nil || c.Repo.Flush(ctx) != nil { // the backup fails later if the storage stays away
		return undivided
	}

	for _, piece := range pieces {
		p := &part{Part: backup.Part{Name: "search for moved files: " + piece.String()}, spec: c.spec}
		p.spec.Range, p.spec.Search = piece.Range, root.ObjectID.String()
		parts = append(parts, p)
		c.queue(p)
	}

	if c.Run(ctx, c.stop, 0) != nil { // the backup is stopping
		return undivided
	}

	for _, p := range parts {
		if p.report != nil && !c.seesTheSame(p) {
			p.report = nil
		}
	}

	return parts
}

// seesTheSame reports whether the reader of a scan has shown that it sees the same files as the coordinator.
// With an outdated copy, or without a mount, it would find no change.
func (c *Coordinator) seesTheSame(scan *part) bool {
	isAccepted := func(p *part) bool { return p.result.Node == scan.result.Node }
	isRejected := func(p *part) bool { return p.result.Node == scan.result.Node && p.problem != "" }
	sameMounts := slices.Equal(scan.report.MountPoints, mountsIn(scan.spec.Range, c.inspector.Mounts()))

	return sameMounts && slices.ContainsFunc(c.accepted, isAccepted) && !slices.ContainsFunc(c.parts, isRejected)
}

// RunScan does the work of a part with Spec.Search.
func (s *Spec) RunScan(ctx context.Context, inspector *source.Inspector, rep repo.Repository) (*Report, error) {
	id, err := object.ParseID(s.Search)
	if err != nil {
		return nil, err
	}
	if err := rep.Refresh(ctx); err != nil {
		return nil, err
	}

	root := &tree.Entry{DirEntry: snapshot.DirEntry{Type: snapshot.EntryTypeDirectory, ObjectID: id}}
	sc := &scanner{spec: s, inspector: inspector, repo: rep}
	sc.run(ctx, root)

	return &Report{Scan: sc.result, MountPoints: mountsIn(s.Range, inspector.Mounts())}, sc.failure
}

// scan scans the range of a spec. The files of folders that can't be read count as unread.
func (s *Spec) scan(ctx context.Context, inspector *source.Inspector, rep repo.Repository, root *tree.Entry) Scan {
	sc := &scanner{spec: s, inspector: inspector, repo: rep}
	sc.run(ctx, root)

	return sc.result
}

type scanner struct {
	spec      *Spec
	inspector *source.Inspector
	repo      repo.Repository

	mu      sync.Mutex
	result  Scan
	failure error // why the result may be incomplete
}

// scannedFolder is a folder with the device of its parent, which counts if it can't be looked up.
type scannedFolder struct {
	folder
	device uint64
}

func (s *scanner) run(ctx context.Context, root *tree.Entry) {
	waiting := []scannedFolder{{folder{".", root}, s.inspector.Paths[0].Device}}
	for len(waiting) > 0 && ctx.Err() == nil {
		rest := max(len(waiting)-searchBatch, 0)
		batch := slices.Clone(waiting[rest:])
		below := make([][]scannedFolder, len(batch))

		s.inspector.InParallel(len(batch), func(i int) { below[i] = s.visit(ctx, batch[i]) })
		waiting = append(waiting[:rest], slices.Concat(below...)...)
	}

	s.failure = cmp.Or(s.failure, ctx.Err())
}

// visit records the files of a folder and whether it has changed. It returns the subfolders.
func (s *scanner) visit(ctx context.Context, f scannedFolder) (below []scannedFolder) {
	st, err := s.inspector.Stat(f.path, 0)
	// A folder that can't be looked up is not known to be unchanged, and may be back in a moment.
	changed := err != nil || source.IsSince(source.Nanoseconds(st.Ctime), s.spec.since())

	var failure error
	if err == nil {
		f.device = unix.Mkdev(st.Dev_major, st.Dev_minor)
	} else if !errors.Is(err, unix.ENOENT) {
		failure = fmt.Errorf("%s: %w", f.path, err)
	}

	var files []uint64
	first, whole := fileID(s.inspector, f.device, 0), s.spec.Range.Contains(f.path)
	for e, err := range tree.Entries(ctx, s.repo, f.entry) {
		switch {
		case err != nil:
			failure = err
		case !whole && !s.spec.Range.Overlaps(cut.Join(f.path, e.Name)):
		case e.Type == snapshot.EntryTypeDirectory:
			below = append(below, scannedFolder{folder{cut.Join(f.path, e.Name), e}, f.device})
		case e.Attributes.Inode != 0:
			files = append(files, first+e.Attributes.Inode)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.failure = cmp.Or(s.failure, failure)
	s.result.Files = append(s.result.Files, files...)
	if changed {
		s.result.Changed = append(s.result.Changed, f.path)
	}

	return below
}
