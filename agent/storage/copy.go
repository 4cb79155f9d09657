package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/panics"
)

// stat returns the properties of a blob.
func stat(b backend.Backend, ns, name string) (blob.Info, error) {
	r, err := b.GetAsOf(ns, name, time.Time{})
	if err != nil {
		return blob.Info{}, err
	}
	return r.Info, r.Close()
}

// isLost reports whether err means that a blob can't be read here.
func isLost(err error) bool {
	return errors.Is(err, blob.ErrMissing) || errors.Is(err, blob.ErrDamaged) || errors.Is(err, backend.ErrCorrupt)
}

// parallelFetches is the number of blobs fetched in parallel.
const parallelFetches = 4

// copyRun is one run of copying a namespace from another storage. Existing blobs stay, so an
// interrupted copy continues where it stopped.
type copyRun struct {
	store           backend.Backend
	source          *blob.Client
	ns              string
	repairOnly      bool
	ifNewer         bool // an outdated source would only bring back what was pruned
	mayHaveDiverged bool // backups may have been written here while the source was away
	takesLosses     bool
	trim            fsm.Trim
	quota           int64
	throttle        backend.Throttle
	progress        func(fsm.Progress)

	mu         sync.Mutex
	copied     fsm.Progress
	report     fsm.CopyReport
	problems   []string
	missedBlob bool            // the source has listed a blob, but not sent it
	lacking    map[string]bool // lost on the source, and not here either
}

// run copies the namespace. An error means that the copy is incomplete.
func (c *copyRun) run(ctx context.Context) error {
	theirs, err := c.source.ListAll(ctx)
	if err != nil {
		return err
	}
	if _, err := c.store.List(c.ns, blob.KeyName, time.Time{}); err != nil { // notices a damaged key
		return err
	}
	if err := c.checkSameRepository(ctx); err != nil {
		return err
	}

	indexes, err := c.store.List(c.ns, "x", time.Time{})
	if err != nil || c.ifNewer && !hasNewIndex(theirs, indexes) {
		return err
	}
	if c.mayHaveDiverged && !c.repairOnly && hasDiverged(indexes, theirs) {
		return errDiverged
	}

	wanted, differing, err := c.compare(theirs)
	if err != nil {
		return err
	}

	// The indexes begin only when the last pack is here, or an interrupted copy would name packs that it lacks.
	packs := slices.DeleteFunc(slices.Clone(wanted), func(info blob.Info) bool { return fetchPriority(info.Name) > 0 })
	for _, part := range [][]blob.Info{packs, wanted[len(packs):]} {
		if err := c.fetchAll(ctx, part); err != nil {
			return err
		}
		if err := c.takeLosses(ctx, theirs); err != nil {
			return err
		}
	}

	if err := c.resolveDifferences(ctx, differing); err != nil {
		return err
	}
	if c.report.Refused > 0 {
		return fmt.Errorf("%w: %d blobs of the source are damaged", blob.ErrDamaged, c.report.Refused)
	}
	if c.repairOnly {
		return nil
	}

	return c.trimExtra(ctx, theirs)
}

var errOtherRepository = errors.New("the two storages have different keys for the repository, because it was " +
	"created anew on one of them, and mixing them would damage both; nothing was copied. " +
	"See the backups of each with: bcm repository snapshots NAME --storage STORAGE")

// checkSameRepository returns an error if the source has another key. A missing key is fetched first,
// because the store refuses another one than it has had.
func (c *copyRun) checkSameRepository(ctx context.Context) error {
	theirs, err := c.source.Stat(ctx, blob.KeyName)
	if isLost(err) {
		return nil
	}
	if err != nil {
		return err
	}

	mine, err := stat(c.store, c.ns, blob.KeyName)
	switch {
	case isLost(err):
		c.copied.TotalFiles++
		c.copied.TotalBytes += theirs.Size

		return c.fetch(ctx, blob.KeyName, false)
	case err == nil && mine.Sum != theirs.Sum:
		c.report.Differing++
		return errOtherRepository
	}

	return err
}

// compare returns the blobs to fetch, data before indexes, and existing blobs whose size or
// time differs.
func (c *copyRun) compare(theirs []blob.Info) (wanted, differing []blob.Info, err error) {
	mine, err := c.store.List(c.ns, "", time.Time{})
	if err != nil {
		return nil, nil, err
	}

	have := make(map[string]blob.Info, len(mine))
	for _, info := range mine {
		have[info.Name] = info
	}

	lost := make(map[string]bool)
	for _, name := range c.store.Lost(c.ns) {
		lost[name] = true
	}

	for _, info := range theirs {
		local, exists := have[info.Name]
		differs := local.Size != info.Size || !local.Created.Equal(info.Created)

		switch {
		case info.Lost || blob.IsSessionMarker(info.Name):
		case exists && !c.repairOnly && differs:
			differing = append(differing, info)
		case !exists && (lost[info.Name] || !c.repairOnly):
			wanted = append(wanted, info)
			c.copied.TotalFiles++
			c.copied.TotalBytes += info.Size
		}
	}

	slices.SortStableFunc(wanted, func(a, b blob.Info) int {
		return cmp.Compare(fetchPriority(a.Name), fetchPriority(b.Name))
	})

	return wanted, differing, nil
}

// fetchPriority sorts data and directory packs before everything else.
func fetchPriority(name string) int {
	if strings.HasPrefix(name, "p") || strings.HasPrefix(name, "q") {
		return 0
	}
	return 1
}

func (c *copyRun) fetchAll(ctx context.Context, wanted []blob.Info) error {
	group, inner := errgroup.WithContext(ctx)
	group.SetLimit(parallelFetches)

	for _, info := range wanted {
		if inner.Err() != nil {
			break
		}

		group.Go(func() (err error) {
			defer panics.Recover(func(caught error) { err = caught })

			return c.fetch(inner, info.Name, false)
		})
	}

	return errors.Join(group.Wait(), context.Cause(ctx))
}

// fetch copies one blob and keeps its time. Blobs that have vanished from the source or arrive
// damaged don't stop the copy.
func (c *copyRun) fetch(ctx context.Context, name string, replace bool) error {
	var size int64
	err := c.source.Fetch(ctx, name, func(info blob.Info, body io.Reader) error {
		size = info.Size
		_, err := c.store.Put(backend.Upload{
			Namespace: c.ns,
			Name:      name,
			Size:      info.Size,
			Sum:       info.Sum,
			Created:   info.Created,
			Quota:     c.quota,
			Replace:   replace,
		}, c.throttle.Reader(ctx, body))
		if errors.Is(err, backend.ErrChecksum) {
			return fmt.Errorf("%w: %w", blob.ErrDamaged, err)
		}

		return err
	})

	c.mu.Lock()
	defer c.mu.Unlock()

	switch {
	case errors.Is(err, blob.ErrDamaged):
		c.report.Refused++
		c.addProblem(name, "the source sent bytes that do not match its checksum")
		return nil
	case errors.Is(err, blob.ErrMissing):
		c.missedBlob = true
		return nil
	case errors.Is(err, blob.ErrExists):
		return nil // copied meanwhile
	case err != nil:
		return err
	}

	c.copied.Phase, c.copied.Item = "copy", name
	c.copied.Files++
	c.copied.Bytes += size
	c.copied.Uploaded += size
	c.progress(c.copied)

	return nil
}

// resolveDifferences compares the checksums of blobs whose size or time differs. Blobs with equal
// content are the same. If the content differs, only a replaceable blob is fetched again; any other
// keeps its content here.
func (c *copyRun) resolveDifferences(ctx context.Context, differing []blob.Info) error {
	for _, info := range differing {
		theirs, err := c.source.Stat(ctx, info.Name)
		if errors.Is(err, blob.ErrMissing) {
			continue
		}
		if err != nil {
			return err
		}

		mine, err := stat(c.store, c.ns, info.Name)
		switch {
		case isLost(err):
			c.addProblem(info.Name, "is damaged here; the next scrub detects it for repair")
		case err != nil:
			return err
		case mine.Sum == theirs.Sum:
		case blob.IsReplaceable(info.Name):
			if err := c.fetch(ctx, info.Name, true); err != nil {
				return err
			}
		default:
			c.report.Differing++
			c.addProblem(info.Name, "the source has different content under this name; the content here is kept")
		}
	}

	return nil
}

func (c *copyRun) addProblem(name, why string) {
	if len(c.problems) < backend.MaxProblems {
		c.problems = append(c.problems, name+": "+why)
	}
}
