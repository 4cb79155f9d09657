package storage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents"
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

// markDamaged keeps the client from asking again for a blob that doesn't match its checksum.
func markDamaged(err error) error {
	if errors.Is(err, backend.ErrChecksum) {
		return fmt.Errorf("%w: %w", blob.ErrDamaged, err)
	}

	return err
}

// parallelFetches is the number of blobs fetched in parallel.
const parallelFetches = 8

// remainsTimeout limits the reading of a lost blob. Remains that end at a bad sector would be asked for for ever.
const remainsTimeout = 2 * time.Minute

// copyRun brings a copy up to date from another one. Existing blobs stay, so an interrupted run continues
// where it stopped.
type copyRun struct {
	store    backend.Backend
	source   *blob.Client
	order    *fsm.Order
	ns       string
	quota    int64
	throttle backend.Throttle
	way      *RightOfWay
	progress func(fsm.Progress)

	sourceWithTrash *blob.Client // also shows deleted blobs

	lists   []blob.Info  // the deletion lists of both copies
	purpose blob.Purpose // of the fetches

	mu       sync.Mutex
	copied   fsm.Progress
	report   fsm.CopyReport
	problems []string
	missed   []blob.Info // the source has listed them, but not sent them
	unread   []string    // names of the blobs that a turn has stored, and not read back yet
}

// run carries out the order. An error means that the copy is incomplete.
func (c *copyRun) run(ctx context.Context) error {
	c.report.Trimmed = 0
	plan, err := c.plan(ctx)
	if err == nil {
		c.purpose = purposeOf(c.order, plan)
		err = c.carryOut(ctx, plan)
	}

	// A further volume can't be trimmed before the first is copied, and that copy may need the room.
	awaitsFirstVolume := err == nil && plan.MayMakeRoom && plan.Report.Pruned != 0
	if c.report.Full = errors.Is(err, blob.ErrNoRoom); c.report.Full {
		c.report.Pruned = contents.Fingerprint(plan.Pruned)
	}
	if c.report.Full || awaitsFirstVolume {
		return c.makeRoom(ctx, plan, err)
	}

	return err
}

func (c *copyRun) carryOut(ctx context.Context, plan contents.Plan) error {
	plan.Report.Refused = c.report.Refused // the key
	c.report = plan.Report
	if plan.Warning != "" {
		c.addProblem(c.ns, plan.Warning)
	}

	for _, index := range plan.Renew {
		if err := c.renew(ctx, index); err != nil {
			return err
		}
	}

	if err := c.fetchInOrder(ctx, plan.Fetch); err != nil {
		return err
	}
	if err := c.resolveDifferences(ctx, plan.Compare); err != nil {
		return err
	}
	if err := c.readBack(ctx); err != nil {
		return err
	}
	if c.report.Refused > 0 {
		return fmt.Errorf("%w: %d %w", blob.ErrDamaged, c.report.Refused, errSourceDamaged)
	}

	isNewLoss := func(b blob.Info) bool { return !b.Lost }
	if slices.ContainsFunc(c.missed, isNewLoss) && c.order.Trim != fsm.TrimAll {
		c.report.Unique = c.report.Extra // pruned packs may be the last ones with that data
		return plan.Err
	}

	if c.order.IsTurn {
		var err error
		if plan.Delete, err = c.onlyDestroyed(ctx, plan.Delete); err != nil {
			return err
		}
	}

	return cmp.Or(plan.Err, c.deleteAll(ctx, plan.Delete))
}

// plan compares the two copies. If their digests are equal, the source sends no listing.
func (c *copyRun) plan(ctx context.Context) (plan contents.Plan, err error) {
	mine, err := c.store.List(c.ns, "", time.Time{})
	if err != nil {
		return plan, err
	}

	for _, name := range c.store.Lost(c.ns) {
		mine = append(mine, blob.Info{Name: name, Lost: true})
	}

	mine = blob.Sorted(mine)
	theirs, err := c.source.ListUnlessEqual(ctx, mine)
	if err == nil {
		err = c.checkSameRepository(ctx)
	}
	if err != nil {
		return plan, err
	}

	c.lists = blob.Sorted(append(deletionLists(mine), deletionLists(theirs)...))
	plan = contents.Decide(c.order, mine, theirs, func(wanted []blob.Info) (listed map[string]bool) {
		listed, err = c.findListed(ctx, wanted)
		return listed
	})

	return plan, err
}

var errSourceDamaged = errors.New("blobs of the source are damaged")

var errOtherRepository = errors.New("the two storages have different keys for the repository, because it was " +
	"created anew on one of them, and mixing them would damage both; nothing was copied. " +
	"See the backups of each with: bcm storage repository snapshots NAME --storage STORAGE")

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

		return c.fetch(ctx, theirs, false)
	case err == nil && mine.Sum != theirs.Sum:
		c.report.Differing++
		return errOtherRepository
	}

	return err
}

// fetchInOrder begins with the indexes only when the last pack is here. Otherwise an interrupted copy would name
// packs that it lacks.
func (c *copyRun) fetchInOrder(ctx context.Context, wanted []blob.Info) error {
	wanted = slices.DeleteFunc(wanted, func(b blob.Info) bool { return b.Name == blob.KeyName && !b.Lost })
	for _, b := range wanted {
		c.copied.TotalFiles++
		c.copied.TotalBytes += b.Size
	}

	packs, others := partition(wanted, contents.IsPack)
	for _, part := range [][]blob.Info{packs, others} {
		before := len(c.missed)
		if err := c.fetchAll(ctx, part); err != nil {
			return err
		}
		if err := c.readBack(ctx); err != nil {
			return err
		}
		if err := c.takeLosses(ctx, c.missed[before:]); err != nil {
			return err
		}
	}

	return nil
}

// partition moves some blobs to the front, and returns them and the others.
func partition(all []blob.Info, isFirst func(blob.Info) bool) (first, others []blob.Info) {
	n := 0
	for i, b := range all {
		if isFirst(b) {
			all[n], all[i] = b, all[n]
			n++
		}
	}

	return all[:n], all[n:]
}

// takeLosses records those of the missed blobs that the source has lost, so that this copy doesn't pass for whole.
// A prune has just deleted the others.
func (c *copyRun) takeLosses(ctx context.Context, missed []blob.Info) error {
	if len(missed) == 0 {
		return nil
	}

	lost, err := c.source.Lost(ctx)
	for _, b := range missed {
		if err != nil || !lost[b.Name] {
			continue
		}

		c.addProblem(b.Name, "is lost on the source, and not here either")
		if c.order.TakeLosses && contents.IsNeeded(b) {
			err = c.takeLoss(ctx, b.Name)
		}
	}

	return err
}

func (c *copyRun) takeLoss(ctx context.Context, name string) error {
	reading, cancel := context.WithTimeout(blob.WithRemains(ctx, true), remainsTimeout)
	defer cancel()

	var remains bytes.Buffer
	_ = c.source.Get(reading, name, 0, -1, &remains) // there may be none
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	return c.store.AddLost(c.ns, name, remains.Bytes())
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

			return c.fetch(inner, info, false)
		})
	}

	return errors.Join(group.Wait(), context.Cause(ctx))
}

// fetch copies one blob and keeps its time. Blobs that have vanished from the source or arrive
// damaged don't stop the copy.
func (c *copyRun) fetch(ctx context.Context, listed blob.Info, replace bool) error {
	name := listed.Name
	size, err := c.transfer(ctx, listed, replace)

	c.mu.Lock()
	defer c.mu.Unlock()

	switch {
	case errors.Is(err, blob.ErrDamaged):
		c.report.Refused++
		c.addProblem(name, "the source sent bytes that do not match its checksum")
		return nil
	case errors.Is(err, blob.ErrMissing):
		c.missed = append(c.missed, listed)
		return nil
	case errors.Is(err, blob.ErrExists):
		return nil // copied meanwhile
	case err != nil:
		return err
	}

	if c.order.IsTurn {
		c.unread = append(c.unread, name)
	}

	c.copied.Phase, c.copied.Item = "copy", name
	c.copied.Files++
	c.copied.Bytes += size
	c.copied.Uploaded += size
	c.progress(c.copied)

	return nil
}

// transfer stores a blob of the source, and returns its size. A search takes it from this storage's own trash if it
// can, which needs no room.
func (c *copyRun) transfer(ctx context.Context, listed blob.Info, replace bool) (size int64, err error) {
	trash, ok := c.store.(backend.Undeleter)
	if ok && c.order.Deleted && !replace {
		found, err := trash.Undelete(c.ns, listed)
		if found || err != nil {
			return listed.Size, err
		}
	}

	err = c.source.Fetch(ctx, listed.Name, func(info blob.Info, body io.Reader) error {
		size = info.Size
		_, err := c.store.Put(backend.Upload{
			Namespace: c.ns,
			Name:      listed.Name,
			Size:      info.Size,
			Sum:       info.Sum,
			Created:   info.Created,
			Quota:     c.quota,
			Replace:   replace,
			Purpose:   c.purpose,
		}, c.way.Reader(ctx, c.throttle.Reader(ctx, body), c.order.IsMove))

		return markDamaged(err)
	})

	return size, err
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
			if err := c.fetch(ctx, info, true); err != nil {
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
