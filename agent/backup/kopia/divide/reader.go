package divide

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"sync"

	"github.com/kopia/kopia/repo"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
)

// Limits of a report.
const (
	maxMarks    = 32 // of each kind
	maxDenied   = 16
	maxHuge     = 16 // the reader reads further huge files itself
	maxWarnings = 100_000
)

// Reader follows the reading of a source for one part, or for the join, and writes the report.
type Reader struct {
	view   *source.View
	spec   *Spec
	ready  *readySet
	joined map[string]*source.JoinedFile

	mu           sync.Mutex
	report       Report
	lostWarnings int
}

// NewReader returns the reader of a part. bases are the roots of the snapshots in Spec.Bases.
func NewReader(view *source.View, rep repo.Repository, spec *Spec, bases []*tree.Entry) *Reader {
	var parts []*storedPart
	for _, root := range bases {
		parts = append(parts, &storedPart{root: root, within: spec.Range})
	}

	r := &Reader{view: view, spec: spec, ready: newReadySet(rep, parts)}
	r.report.MountPoints = view.Mounts()
	return r
}

// Wants implements [source.Share].
func (r *Reader) Wants(folder string) func(name string) bool {
	if r.spec.Range.Contains(folder) {
		return nil
	}
	return func(name string) bool { return r.spec.Range.Overlaps(cut.Join(folder, name)) }
}

// Ready implements [source.Share].
func (r *Reader) Ready(ctx context.Context, folder string) func(name string) *tree.Entry {
	return r.ready.open(ctx, folder)
}

// Joined implements [source.Share].
func (r *Reader) Joined(at string) *source.JoinedFile { return r.joined[at] }

// Postpone implements [source.Share].
func (r *Reader) Postpone(f source.HugeFile) bool {
	if r.spec.HugeBytes == 0 || f.Size < r.spec.HugeBytes || len(f.Path) > maxFilePathBytes {
		return false
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	if len(r.report.Huge) == maxHuge {
		return false
	}

	r.report.Huge = append(r.report.Huge, f)
	return true
}

// SawFile implements [source.Share].
func (r *Reader) SawFile(folder, name string, st *unix.Stat_t) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.isAmongNewest(st) {
		r.addNewest(source.MarkOf(cut.Join(folder, name), st))
	}
}

// SawFolder implements [source.Share].
func (r *Reader) SawFolder(at string, st *unix.Stat_t, isMount, changed bool) {
	id := fileID(r.view, st.Dev, st.Ino)

	r.mu.Lock()
	defer r.mu.Unlock()

	r.report.Folders = append(r.report.Folders, id)
	r.report.Active = r.report.Active || changed || source.IsSince(st.Ctim.Nano(), r.spec.since())

	switch {
	case isMount:
		r.report.Mounts = append(r.report.Mounts, r.view.MountMarkOf(at, st))
	case at == ".": // it is part of the proof
	case !r.spec.Range.Contains(path.Dir(at)) && len(r.report.Tops) < maxMarks:
		r.report.Tops = append(r.report.Tops, source.MarkOf(at, st))
	case r.isAmongNewest(st):
		r.addNewest(source.MarkOf(at, st))
	}
}

func (r *Reader) isAmongNewest(st *unix.Stat_t) bool {
	newest := r.report.Newest
	return len(newest) < maxMarks || st.Ctim.Nano() > newest[maxMarks-1].Changed
}

// addNewest adds a mark to those that are sorted by their change times, the latest first.
func (r *Reader) addNewest(m source.Mark) {
	i, _ := slices.BinarySearchFunc(r.report.Newest, m, func(a, b source.Mark) int {
		return cmp.Compare(b.Changed, a.Changed)
	})

	newest := slices.Insert(r.report.Newest, i, m)
	r.report.Newest = newest[:min(len(newest), maxMarks)]
}

// Warn records a warning of the part.
func (r *Reader) Warn(w backup.Warning) {
	r.mu.Lock()
	defer r.mu.Unlock()

	switch {
	case w.Missing && w.Reason == unix.EACCES.Error() && len(r.report.Denied) < maxDenied:
		r.report.Denied = append(r.report.Denied, w.Path)
	case w.Missing:
	case len(r.report.Warnings) < maxWarnings:
		r.report.Warnings = append(r.report.Warnings, w)
	default:
		r.lostWarnings++
	}
}

// Report returns what the reader has noticed, after the source was read.
func (r *Reader) Report() *Report {
	report := r.report
	if r.lostWarnings > 0 {
		report.Warnings = append(report.Warnings, backup.Warning{
			Path:   r.spec.Range.String(),
			Reason: fmt.Sprintf("%d more warnings are only in the log of the reader", r.lostWarnings),
		})
	}

	report.MountPoints = slices.Concat(report.MountPoints, r.view.Mounts())
	report.MountPoints = mountsIn(r.spec.Range, report.MountPoints)
	return &report
}

// mountsIn returns the mount points that matter for a range, sorted and without duplicates.
func mountsIn(r cut.Range, points []string) []string {
	points = slices.DeleteFunc(slices.Clone(points), func(at string) bool { return !r.Overlaps(at) })
	slices.Sort(points)
	return slices.Compact(points)
}

// fileID identifies a file or folder in the same way on all nodes.
func fileID(view *source.View, device, inode uint64) uint64 {
	return view.FileSystemNumber(device) + inode
}

// Check returns [backup.ErrOtherFiles] unless this node sees the source of the part.
func (s *Spec) Check(view *source.View) error {
	if err := view.Check(s.Proof, s.since()); err != nil {
		return fmt.Errorf("%w: %w", backup.ErrOtherFiles, err)
	}
	return nil
}
