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
	maxStates   = 32 // in Report.Newest, and in Report.Uppermost
	maxDenied   = 16
	maxHuge     = 16 // the reader reads any more huge files itself
	maxWarnings = 100_000
)

// Reader implements [source.DividedBackup] for one part, or for the join. It tells the source which entries
// to read, and collects what the source has seen in a [Report].
type Reader struct {
	inspector *source.Inspector
	spec      *Spec
	finished  *finishedSet
	joined    map[string]*source.JoinedFile

	mu           sync.Mutex
	report       Report
	lostWarnings int
}

// NewReader returns the reader of a part. bases are the roots of the snapshots in Spec.Bases.
func NewReader(inspector *source.Inspector, rep repo.Repository, spec *Spec, bases []*tree.Entry) *Reader {
	var parts []*storedPart
	for _, root := range bases {
		parts = append(parts, &storedPart{root: root, within: spec.Range})
	}

	r := &Reader{inspector: inspector, spec: spec, finished: newFinishedSet(rep, parts)}
	r.report.MountPoints = inspector.Mounts()
	return r
}

// Wants implements [source.DividedBackup].
func (r *Reader) Wants(folder string) func(name string) bool {
	if r.spec.Range.Contains(folder) {
		return nil
	}
	return func(name string) bool { return r.spec.Range.Overlaps(cut.Join(folder, name)) }
}

// Finished implements [source.DividedBackup].
func (r *Reader) Finished(ctx context.Context, folder string) func(name string) *tree.Entry {
	return r.finished.open(ctx, folder)
}

// Joined implements [source.DividedBackup].
func (r *Reader) Joined(at string) *source.JoinedFile { return r.joined[at] }

// Postpone implements [source.DividedBackup].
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

// SawFile implements [source.DividedBackup].
func (r *Reader) SawFile(folder, name string, st *unix.Stat_t) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.isAmongNewest(st) {
		r.addNewest(source.StateOf(cut.Join(folder, name), st))
	}
}

// SawFolder implements [source.DividedBackup].
func (r *Reader) SawFolder(at string, st *unix.Stat_t, isMount, changed bool) {
	id := fileID(r.inspector, st.Dev, st.Ino)

	r.mu.Lock()
	defer r.mu.Unlock()

	r.report.Folders = append(r.report.Folders, id)
	r.report.SawChange = r.report.SawChange || changed || source.IsSince(st.Ctim.Nano(), r.spec.since())

	switch {
	case isMount:
		r.report.Mounts = append(r.report.Mounts, r.inspector.MountStateOf(at, st))
	case at == ".": // it is part of the proof
	case !r.spec.Range.Contains(path.Dir(at)) && len(r.report.Uppermost) < maxStates:
		r.report.Uppermost = append(r.report.Uppermost, source.StateOf(at, st))
	case r.isAmongNewest(st):
		r.addNewest(source.StateOf(at, st))
	}
}

func (r *Reader) isAmongNewest(st *unix.Stat_t) bool {
	newest := r.report.Newest
	return len(newest) < maxStates || st.Ctim.Nano() > newest[maxStates-1].Changed
}

// addNewest inserts a state into Report.Newest, which is sorted by change time, the latest first.
func (r *Reader) addNewest(m source.EntryState) {
	i, _ := slices.BinarySearchFunc(r.report.Newest, m, func(a, b source.EntryState) int {
		return cmp.Compare(b.Changed, a.Changed)
	})

	newest := slices.Insert(r.report.Newest, i, m)
	r.report.Newest = newest[:min(len(newest), maxStates)]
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

	report.MountPoints = slices.Concat(report.MountPoints, r.inspector.Mounts())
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
func fileID(inspector *source.Inspector, device, inode uint64) uint64 {
	return inspector.FileSystemNumber(device) + inode
}

// Check returns [backup.ErrOtherFiles] unless this node sees the source of the part.
func (s *Spec) Check(inspector *source.Inspector) error {
	if err := inspector.Check(s.Proof, s.since()); err != nil {
		return fmt.Errorf("%w: %w", backup.ErrOtherFiles, err)
	}
	return nil
}
