package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/remove"
)

// maxDrillBytes limits the data that a drill restores, in bytes, so that it doesn't fill the node's
// disk. Of files that don't fit, it reads ranges.
const maxDrillBytes = 1 << 30

// drill restores a sample of a snapshot into a scratch directory, compares it with the data
// that the engine reads directly from the storage, bypassing the caches of this node, and signs
// the result. If the task has a check, that follows.
func (r *Role) drill(ctx context.Context, repo Repo, o fsm.Order, ev Events) (out fsm.Outcome, err error) {
	if o.Snapshot == "" || o.Files < 1 {
		return out, fmt.Errorf("%w: no snapshot, or no number of files", errIncompleteOrder)
	}
	if r.scratchDir == "" {
		return out, fmt.Errorf("%w: this node has no scratch directory for restore drills", ErrTarget)
	}

	dir, err := r.makeDrillDir()
	if err != nil {
		return out, r.drillNotRun(fmt.Errorf("%w: %w", ErrTarget, err))
	}
	defer func() { err = errors.Join(err, remove.Tree(dir)) }()

	begun := time.Now()
	d := &drill{
		engine:   r.engine,
		repo:     repo,
		snapshot: SnapshotID(o.Snapshot),
		dir:      dir,
		maxBytes: maxDrillBytes,
	}

	d.meter = NewMeter("drill", ev)
	stopMeter := sync.OnceFunc(d.meter.Stop)
	defer stopMeter()

	switch err := d.run(ctx, o.ID, o.Files); {
	case err != nil && !isDiskFault(err):
		return out, err
	case err != nil && len(d.mismatches) == 0: // a full disk must not hide the damage that was found before
		return out, r.drillNotRun(err)
	}

	var check *fsm.CheckReport
	var checkErr error
	if o.Check != nil && len(d.mismatches) == 0 {
		stopMeter() // the restore reports its own progress
		if check, checkErr = r.runCheck(ctx, d, o.Check, ev); check == nil {
			return out, checkErr
		}
	}

	report := fsm.Report{
		Job:        o.ID,
		Backup:     o.Backup,
		Snapshot:   o.Snapshot,
		Node:       r.identity.Identity().ID,
		At:         table.At(time.Now()),
		Took:       time.Since(begun),
		Files:      d.files,
		Bytes:      d.bytes,
		Mismatches: int64(len(d.mismatches)),
		Check:      check,
	}
	if report.Signature, report.Certificate, err = r.identity.Sign(report.Signed()); err != nil {
		return out, err
	}

	out.Report = &report
	out.Stats = fsm.Stats{
		Files:    d.files,
		Bytes:    d.bytes,
		Warnings: int64(len(d.mismatches)),
	}

	out.Warnings = warningTexts(d.mismatches)
	r.attachWarnings(&out, d.mismatches)
	if len(d.mismatches) > 0 {
		err = fmt.Errorf("%w: %d of %d files were not restored correctly, the first: %s",
			ErrCorrupt, len(d.mismatches), d.files+int64(len(d.mismatches)), d.mismatches[0])
	}

	return out, cmp.Or(err, checkErr)
}

// isDiskFault reports whether a restore has failed only because the node could not write.
func isDiskFault(err error) bool {
	return !errors.Is(err, ErrCorrupt) && (errors.Is(err, ErrTarget) || errors.Is(err, ErrDisk))
}

// drillNotRun marks a fault of the node's disk, which says nothing about the backup.
func (r *Role) drillNotRun(err error) error {
	return fsm.WithCause(fsm.CauseCheckNotRun,
		fmt.Errorf("on %s, the drill could not run: %w", r.node, explainScratch(r.scratchDir, err)))
}

func explainScratch(dir string, err error) error {
	return fmt.Errorf("the scratch folder %s must be writable and have room; "+
		"set backup.scratch_dir in the node's configuration to use another one (%w)", dir, err)
}

// drill is one restore drill.
type drill struct {
	engine   Engine
	repo     Repo
	snapshot SnapshotID
	dir      string
	maxBytes int64
	meter    *Meter

	files, bytes int64
	mismatches   []Warning
}

// run restores and compares the wanted number of files, or all if there are fewer. The ID of
// the drill determines which.
func (d *drill) run(ctx context.Context, id string, wanted int) error {
	total, err := d.countFiles(ctx)
	if err != nil {
		return err
	}

	remaining := d.maxBytes
	ranks := drawRanks(id, total, wanted)
	files := make(map[int64]rankedFile, wanted)
	var large []rankedFile

	for i, rank := range ranks {
		if int(d.files)+len(d.mismatches)+len(large) == wanted {
			break
		}
		if i%wanted == 0 { // the spare ranks are rarely needed
			next := slices.Sorted(slices.Values(ranks[i:min(i+wanted, len(ranks))]))
			if err := d.findRanks(ctx, "/", 0, next, files); err != nil {
				return err
			}
		}

		name, entry := files[rank].path, files[rank].entry
		if name == "" {
			continue
		}
		if entry.Size > remaining {
			large = append(large, files[rank])
			continue
		}

		remaining -= entry.Size
		d.meter.AddTotal(1, entry.Size)
		d.meter.SetItem(name)

		if err := d.checkFile(ctx, name, filepath.Join(d.dir, fmt.Sprint(i))); err != nil {
			return err
		}

		d.meter.AddDone(1, entry.Size)
	}

	if total > 0 && int(d.files)+len(d.mismatches)+len(large) == 0 {
		return fmt.Errorf("%w: the folders of the backup count %d files, but none was found", ErrCorrupt, total)
	}

	return d.checkLargeFiles(ctx, large, remaining)
}

// drawRanks returns different numbers below total in a random order determined by id. It returns
// more than wanted, in case a file is not found.
func drawRanks(id string, total int64, wanted int) []int64 {
	seed := sha256.Sum256([]byte(id))
	random := rand.New(rand.NewPCG(binary.BigEndian.Uint64(seed[:]), binary.BigEndian.Uint64(seed[8:])))
	limit := min(int64(wanted)*4, total)
	drawn := make(map[int64]bool, limit)

	list := make([]int64, 0, limit)
	for int64(len(list)) < limit {
		n := random.Int64N(total)
		for drawn[n] { // take the next free one; this is quick, as either few numbers or all are drawn
			n = (n + 1) % total
		}

		drawn[n] = true
		list = append(list, n)
	}

	return list
}

// drillPageSize is how many entries of a directory a drill holds at once.
const drillPageSize = 50_000

// entries returns the entries of a directory. An error ends the sequence.
func (d *drill) entries(ctx context.Context, dir string) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		page := Page{Limit: drillPageSize}
		for {
			listing, err := d.engine.List(ctx, d.repo, d.snapshot, dir, page)
			if err != nil {
				yield(Entry{}, err)
				return
			}

			for _, e := range listing.Entries {
				if !yield(e, nil) {
					return
				}
			}

			if page.From = listing.Next; page.From == "" {
				return
			}
		}
	}
}

// fileCount returns how many files an entry contains.
func fileCount(e Entry) int64 {
	switch {
	case e.Mode.IsDir():
		return e.Files
	case e.Mode.IsRegular():
		return 1
	}

	return 0
}

func (d *drill) countFiles(ctx context.Context) (total int64, err error) {
	for e, err := range d.entries(ctx, "/") {
		if err != nil {
			return 0, err
		}
		total += fileCount(e)
	}

	return total, nil
}

// rankedFile is a file that was drawn.
type rankedFile struct {
	path  string
	entry Entry
}

// findRanks adds the files of a directory to found that have the given sorted ranks in the order of
// the tree. first is the rank of the directory's first file. It skips directories by their number of
// files, so it reads only those on the paths to the files. If these numbers are wrong, it may miss
// files.
func (d *drill) findRanks(
	ctx context.Context,
	dir string,
	first int64,
	ranks []int64,
	found map[int64]rankedFile,
) error {
	for e, err := range d.entries(ctx, dir) {
		if err != nil {
			return err
		}

		inside, _ := slices.BinarySearch(ranks, first+fileCount(e))
		switch {
		case inside == 0:
		case e.Mode.IsDir():
			err = d.findRanks(ctx, path.Join(dir, e.Name), first, ranks[:inside], found)
		default:
			found[ranks[0]] = rankedFile{path.Join(dir, e.Name), e}
		}

		first += fileCount(e)
		ranks = ranks[inside:]
		if err != nil || len(ranks) == 0 {
			return err
		}
	}

	return nil
}

// checkFile restores one file and compares it. A damaged or different file is added to
// d.mismatches; an error means that the comparison wasn't possible.
func (d *drill) checkFile(ctx context.Context, name, to string) error {
	_, err := d.engine.Restore(ctx, d.repo, d.snapshot, name, Target{
		Dir:       to,
		Overwrite: fsm.Never,
		Scratch:   true,
	}, nil)

	if errors.Is(err, ErrCorrupt) {
		d.mismatches = append(d.mismatches, Warning{Path: name, Reason: err.Error()})
		return nil
	}

	if err != nil {
		return err
	}

	restored, size, err := checksumOnlyFile(to)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrTarget, err)
	}

	stored, err := d.storedChecksum(ctx, name)
	switch {
	case errors.Is(err, ErrCorrupt):
		d.mismatches = append(d.mismatches, Warning{Path: name, Reason: err.Error()})
	case err != nil:
		return err
	case !bytes.Equal(restored, stored):
		d.mismatches = append(d.mismatches, Warning{
			Path:   name,
			Reason: "the restored file differs from the one in the repository",
		})
	default:
		d.files++
		d.bytes += size
	}

	return remove.Tree(to)
}

// storedChecksum returns the checksum of a file, read from the storage without a cache.
func (d *drill) storedChecksum(ctx context.Context, name string) ([]byte, error) {
	f, err := d.openUncached(ctx, name)
	if err != nil {
		return nil, err
	}

	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return sum.Sum(nil), errors.Join(err, f.Close())
}

// checksumOnlyFile returns the checksum and size of the only file in a directory. Its name on disk
// may differ from the one in the snapshot.
func checksumOnlyFile(dir string) (sum []byte, size int64, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, 0, err
	}
	if len(entries) != 1 {
		return nil, 0, fmt.Errorf("%d files were restored instead of one", len(entries))
	}

	f, err := os.Open(filepath.Join(dir, entries[0].Name()))
	if err != nil {
		return nil, 0, err
	}

	h := sha256.New()
	size, err = io.Copy(h, f)
	return h.Sum(nil), size, errors.Join(err, f.Close())
}
