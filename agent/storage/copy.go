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

	"bcm/agent/panics"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/catalog"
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

const (
	// parallelFetches is the number of blobs fetched in parallel.
	parallelFetches = 4
	// maxTrimDivisor limits an unconfirmed trim to 1/maxTrimDivisor of the copy's bytes.
	maxTrimDivisor = 4
	// minKeepDivisor is the share (1/minKeepDivisor) of the bytes of each kind of blob that must
	// stay after an unconfirmed trim. Indexes and directories are small compared with data, but
	// nothing can be read without them. The limit is in bytes, not blobs, because the engine
	// replaces twenty index blobs by one of the same total size.
	minKeepDivisor = 4
)

// copyRun is one run of copying a namespace from another storage. Existing blobs stay, so an
// interrupted copy continues where it stopped.
type copyRun struct {
	store                backend.Backend
	source               *blob.Client
	ns                   string
	repairOnly           bool
	mayBeOtherRepository bool // the blobs here may belong to an earlier repository
	trim                 catalog.Trim
	quota                int64
	throttle             backend.Throttle
	progress             func(fsm.Progress)

	mu       sync.Mutex
	copied   fsm.Progress
	report   fsm.CopyReport
	problems []string
}

// run copies the namespace. An error means that the copy is incomplete.
func (c *copyRun) run(ctx context.Context) error {
	if err := c.checkSameRepository(ctx); err != nil {
		return err
	}

	theirs, err := c.source.ListAll(ctx)
	if err != nil {
		return err
	}

	wanted, differing, err := c.compare(theirs)
	if err != nil {
		return err
	}
	if err := c.fetchAll(ctx, wanted); err != nil {
		return err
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

// keysBlob holds the keys of a repository. It is written once, when the repository is created.
const keysBlob = "kopia.repository"

var errOtherRepository = errors.New("this storage has an old copy from before the repository was created anew, " +
	"and mixing the two would damage both; choose another storage")

// checkSameRepository returns an error if a copy that may belong to an earlier repository has other
// keys than the source.
func (c *copyRun) checkSameRepository(ctx context.Context) error {
	if !c.mayBeOtherRepository {
		return nil
	}

	mine, errHere := stat(c.store, c.ns, keysBlob)
	theirs, errThere := c.source.Stat(ctx, keysBlob)

	switch err := errors.Join(errHere, errThere); {
	case isLost(err):
		return nil
	case err == nil && mine.Sum != theirs.Sum:
		return errOtherRepository
	default:
		return err
	}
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
	case errors.Is(err, blob.ErrMissing), errors.Is(err, blob.ErrExists):
		return nil // pruned, or copied meanwhile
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

// trimExtra removes blobs that the source no longer has, within the limits of the trim (see the
// package documentation).
func (c *copyRun) trimExtra(ctx context.Context, theirs []blob.Info) error {
	atSource := make(map[string]bool, len(theirs))
	for _, info := range theirs {
		atSource[info.Name] = true
	}

	mine, err := c.store.List(c.ns, "", time.Time{})
	if err != nil {
		return err
	}

	if c.trim != catalog.TrimNone && len(theirs) > 0 {
		// If the source lists a lost blob neither as stored nor as lost, it has pruned it or given
		// it up.
		gone := slices.DeleteFunc(c.store.Lost(c.ns), func(name string) bool { return atSource[name] })
		if _, err := c.store.GiveUp(ctx, c.ns, gone, c.throttle); err != nil {
			return err
		}
	}

	var extra []blob.Info
	var all, bytes int64
	for _, info := range mine {
		all += info.Size
		if !atSource[info.Name] && !blob.IsSessionMarker(info.Name) && !strings.HasPrefix(info.Name, "kopia.") {
			extra = append(extra, info)
			bytes += info.Size
		}
	}

	c.report.Extra = int64(len(extra))
	if c.trim == catalog.TrimNone || len(extra) == 0 {
		return nil
	}

	if c.trim == catalog.TrimBounded && (bytes > all/maxTrimDivisor || len(theirs) == 0) {
		c.addProblem(c.ns, fmt.Sprintf(
			"the source has lost or pruned %d blobs with %d of %d bytes; "+
				"they are kept here until a user confirms their removal",
			len(extra), bytes, all))
		return nil
	}

	kind, left := depletedKind(mine, extra)
	if c.trim == catalog.TrimBounded && kind != "" {
		c.addProblem(c.ns, fmt.Sprintf(
			"the source has lost or pruned nearly all %s blobs, %d bytes would be left; "+
				"they are kept here until a user confirms their removal",
			kind, left))
		return nil
	}

	for _, info := range extra {
		err := c.store.Delete(c.ns, info.Name, false)
		if errors.Is(err, blob.ErrTooYoung) || errors.Is(err, blob.ErrMissing) {
			continue
		}
		if err != nil {
			return err
		}

		c.report.Trimmed++
		c.report.Extra--
	}

	return nil
}

// depletedKind returns the first kind of blob of which too little would stay after removing the
// given ones, and the bytes that would stay; "" if there is none.
func depletedKind(all, without []blob.Info) (kind string, left int64) {
	before := make(map[string]int64)
	stays := make(map[string]int64)
	for _, info := range all {
		before[kindOf(info.Name)] += info.Size
		stays[kindOf(info.Name)] += info.Size
	}

	for _, info := range without {
		stays[kindOf(info.Name)] -= info.Size
	}

	for _, kind := range []string{"data", "directory", "index"} {
		emptied := before[kind] > 0 && stays[kind] == 0
		if emptied || stays[kind] < before[kind]/minKeepDivisor {
			return kind, stays[kind]
		}
	}

	return "", 0
}

// kindOf returns the kind of a blob by its name, "" if it isn't needed for reading.
func kindOf(name string) string {
	switch name[0] {
	case 'p':
		return "data"
	case 'q':
		return "directory"
	case 'x', 'n', 'm':
		return "index"
	}

	return ""
}
