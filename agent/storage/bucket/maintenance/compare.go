package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

const (
	// parallelExaminations is the number of S3 keys for which a comparison makes requests at once.
	parallelExaminations = 16
	// adoptionBatch is the number of adopted objects that are written to the index together.
	adoptionBatch = 10_000
)

// comparison is one pass over a listing and the index. Most keys match and cost no request. The others are
// examined under the mutex of their name, because an upload or deletion may have changed the index since the
// listing.
type comparison struct {
	worker *Worker

	namespace string // empty for all
	catchUp   bool   // the index may lack objects, so unknown ones are adopted instead of reported
	undelete  bool   // deleted blobs are put back into use, as another owner may have stored them again
	readOnly  bool

	snapshot *snapshotCursor // nil unless an index snapshot may know more than the index
	listed   map[uint64]bool // fingerprints of the listed keys

	mu          sync.Mutex
	adopted     []index.Object  // not yet in the index
	unusable    []index.Object  // blobs of the index snapshot whose listed versions can't be served
	seen        map[uint64]bool // fingerprints of the findings that this pass has seen
	foreign     backend.ScrubReport
	lastRefusal error // the last refusal to describe an object
}

// Compare compares the bucket with the index, and reports the differences as tampering.
func (w *Worker) Compare(ctx context.Context) error {
	if !w.mayChange() {
		return errNotOwner
	}

	return (&comparison{worker: w}).run(ctx)
}

func (w *Worker) compareIfDue(ctx context.Context) error {
	last := w.comparedAt.Load()
	if last != nil && time.Since(*last) < w.comparisonInterval() && !w.doubts.isDoubted("") {
		return nil
	}

	err := w.Compare(ctx)
	if err != nil {
		w.comparedAt.Store(new(time.Now().Add(min(0, time.Hour-w.comparisonInterval())))) // retry within an hour
	}

	return err
}

func (c *comparison) run(ctx context.Context) (err error) {
	// Comparisons of the whole bucket, and those that catch up, run one at a time. The owner's comparison of a
	// single namespace skips this queue, because a backup may be waiting for it. The mutexes of the names are
	// all that it needs.
	if c.namespace == "" || c.catchUp {
		if err := c.worker.comparing.Acquire(ctx, 1); err != nil {
			return err
		}
		defer c.worker.comparing.Release(1)
	}

	defer func() { err = errors.Join(err, c.worker.findings.save()) }()

	began := time.Now()
	c.listed, c.seen = map[uint64]bool{}, map[uint64]bool{}

	if c.catchUp && c.namespace == "" {
		if c.snapshot, err = c.worker.openSnapshot(ctx); err != nil {
			return err
		}
		defer c.snapshot.close()
	}

	for _, step := range []func(context.Context) error{c.examineListed, c.examineUnlisted, c.recordLostFromSnapshot} {
		if err := step(ctx); err != nil {
			return err
		}
	}

	c.worker.doubts.noteComparison(c.namespace, began)
	if c.namespace != "" {
		return nil
	}

	// If the bucket has refused every object, the rebuild fails instead of leaving an index of only lost
	// blobs.
	if c.catchUp && c.lastRefusal != nil && c.worker.objectCount() == c.worker.refusedCount() {
		return fmt.Errorf("no object can be read: %w", c.lastRefusal)
	}

	c.worker.uploads.forget(began)
	c.worker.comparedAt.Store(new(time.Now()))

	// The object "store" needs a listing of its own, which would double the price of comparing a small store.
	if c.catchUp || time.Since(c.worker.storeComparedAt) >= c.worker.snapshotInterval() {
		if err := c.examineStore(ctx); err != nil {
			return err
		}

		c.worker.findings.forgetUnseen(c.seen)
		c.worker.storeComparedAt = time.Now()
	}

	return nil
}

// examineListed examines the keys of the listing that differ from the index.
func (c *comparison) examineListed(ctx context.Context) error {
	prefix := index.BlobsPrefix
	if c.namespace != "" {
		prefix += c.namespace + "/"
	}

	examinations, ctx := errgroup.WithContext(ctx)
	examinations.SetLimit(parallelExaminations)

	var failure error
	for h, err := range c.worker.histories(ctx, prefix, c.catchUp) {
		if err == nil {
			err = c.triage(ctx, h, examinations)
		}
		if failure = err; failure != nil {
			break
		}
	}

	if err := examinations.Wait(); err != nil {
		return err
	}

	c.snapshot.finish()

	return errors.Join(failure, c.flushAdopted(0))
}

// triage decides whether a key needs an examination.
func (c *comparison) triage(ctx context.Context, h history, examinations *errgroup.Group) error {
	ns, name, ok := index.ParseKey(h.key)
	if !ok {
		examinations.Go(func() error { return c.examineStray(ctx, h) })
		return ctx.Err()
	}

	c.listed[fingerprint(h.key)] = true
	e := c.newExamination(index.Object{Namespace: ns, Name: name}, h)
	if len(h.versions) > 0 {
		e.inSnapshot = c.snapshot.seek(h.key)
	}

	known, err := c.worker.index.Get(ns, name)
	if err != nil || e.matches(known) {
		return err
	}

	if len(known) == 0 && e.isSimpleAdoption() {
		if o, ok := e.fromSnapshot(h.versions[0]); ok {
			return c.adoptLater(o)
		}

		examinations.Go(func() error { return e.adoptSimple(ctx) })

		return ctx.Err()
	}

	examinations.Go(func() error { return e.run(ctx) })

	return ctx.Err()
}

// examineStray reports the objects under a key that no blob can have.
func (c *comparison) examineStray(ctx context.Context, h history) error {
	for _, listed := range h.versions {
		if listed.Size == 0 && strings.HasSuffix(h.key, "/") { // consoles and sync tools create such folders
			continue
		}

		if !c.isReportedAsForeign(listed) {
			confirmed, err := c.isStillListed(ctx, listed)
			if err != nil || !confirmed {
				return err
			}
		}

		c.reportForeign(listed, notOurs)
	}

	return nil
}

// isStillListed lists the key of a version again. Listings have no checksum, so the first one may have
// been damaged in transit.
func (c *comparison) isStillListed(ctx context.Context, listed s3.Object) (bool, error) {
	h, err := c.worker.historyOf(ctx, listed.Key)
	if isTemporary(ctx, err) {
		return false, err
	}

	_, found := h.find(index.Object{Version: listed.VersionID})

	return found || err != nil, nil // a server may refuse an odd key as a prefix
}

// examineUnlisted examines the objects of the index whose keys the listing lacks.
func (c *comparison) examineUnlisted(ctx context.Context) error {
	examinations, ctx := errgroup.WithContext(ctx)
	examinations.SetLimit(parallelExaminations)

	for o, err := range c.worker.index.All(c.namespace, "") {
		if err != nil || ctx.Err() != nil {
			return errors.Join(examinations.Wait(), err)
		}
		staysLost := o.Lost != "" && !o.IsUndescribed() && !c.snapshot.showsDeletionOf(o.Key())
		if staysLost || c.listed[fingerprint(o.Key())] {
			continue
		}

		e := c.newExamination(o, history{key: o.Key()})
		examinations.Go(func() error { return e.run(ctx) })
	}

	return examinations.Wait()
}

// adoptLater adds an object to the index with the next batch.
func (c *comparison) adoptLater(o index.Object) error {
	c.mu.Lock()
	c.adopted = append(c.adopted, o)
	c.mu.Unlock()

	return c.flushAdopted(adoptionBatch)
}

// flushAdopted writes the adopted objects to the index, unless there are fewer than least.
func (c *comparison) flushAdopted(least int) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if len(c.adopted) < max(least, 1) {
		return nil
	}

	err := c.worker.index.Put(c.adopted...)
	c.adopted = slices.Delete(c.adopted, 0, len(c.adopted))

	return err
}

// versionFingerprint identifies a finding about a listed version.
func versionFingerprint(listed s3.Object, kind string) uint64 {
	return fingerprint(listed.Key, listed.VersionID, listed.ETag, kind)
}

// reportVersion reports a finding about a version or delete marker that stays in the bucket. The finding is
// counted once, however many listings show it.
func (c *comparison) reportVersion(listed s3.Object, what string) {
	c.reportOnce(versionFingerprint(listed, what), listed.Key, what)
}

func (c *comparison) noteRefusal(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.lastRefusal = err
}

// reportForeign reports a version that somebody else has stored. It is never adopted or examined again.
func (c *comparison) reportForeign(listed s3.Object, what string) {
	c.reportOnce(versionFingerprint(listed, ""), listed.Key, what)

	c.mu.Lock()
	defer c.mu.Unlock()

	c.foreign.StrayFiles++
	c.foreign.AddProblem(printable(listed.Key), what)
}

func (c *comparison) isReportedAsForeign(listed s3.Object) bool {
	return c.worker.findings.isReported(versionFingerprint(listed, ""))
}

func (c *comparison) reportOnce(id uint64, key, what string) {
	c.worker.findings.addPersistent(id, key, what)

	c.mu.Lock()
	defer c.mu.Unlock()

	c.seen[id] = true
}

// unhide reports the delete markers of a key and removes them. A hidden object is still read by its
// version, but lifecycle rules treat it as old, and other programs don't find it.
func (c *comparison) unhide(ctx context.Context, h history) {
	for _, marker := range h.markers {
		c.reportVersion(marker, hidden)

		id := fingerprint(h.key, marker.VersionID)
		if c.readOnly || !c.worker.cfg.Owner() || c.worker.removal.isPostponed(id) {
			continue
		}

		if err := c.worker.client.Delete(ctx, h.key, marker.VersionID); err != nil {
			c.worker.log.Debug("could not remove a delete marker", "key", h.key, "error", err)
			c.worker.removal.postpone(id, c.worker.refusalInterval())
		}
	}
}
