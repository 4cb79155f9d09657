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
	// parallelExaminations is the number of keys for which a comparison makes requests at once.
	parallelExaminations = 16
	// adoptionBatch is the number of adopted objects that are written to the index together.
	adoptionBatch = 10_000
)

// comparison is one pass over a listing and the index. Most keys match and cost no request. The
// others are examined under the lock of their name, because the listing is older than the index.
type comparison struct {
	*Worker

	namespace string // empty for all
	catchUp   bool   // the index may lack objects, so they are adopted
	undelete  bool   // another owner may have stored deleted blobs again
	readOnly  bool

	copy   *copyCursor     // nil unless a copy may know more than the index
	listed map[uint64]bool // fingerprints of the listed keys

	mu         sync.Mutex
	adopted    []index.Object  // not yet in the index
	displaced  []index.Object  // in the copy, while a listed version of their key is unusable
	seen       map[uint64]bool // fingerprints of the findings that the listing shows
	foreign    backend.ScrubReport
	unreadable error // the last refusal to describe an object
}

// Compare compares the bucket with the index, and reports the differences as tampering.
func (w *Worker) Compare(ctx context.Context) error {
	if !w.mayChange() {
		return errNotOwner
	}

	return (&comparison{Worker: w}).run(ctx)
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
	// The owner's comparison of one namespace needs only the locks of names. Backups wait for it.
	if c.namespace == "" || c.catchUp {
		if err := c.comparing.Acquire(ctx, 1); err != nil {
			return err
		}
		defer c.comparing.Release(1)
	}

	defer func() { err = errors.Join(err, c.findings.save()) }()

	began := time.Now()
	c.listed, c.seen = map[uint64]bool{}, map[uint64]bool{}

	if c.catchUp && c.namespace == "" {
		if c.copy, err = c.openCopy(ctx); err != nil {
			return err
		}
		defer c.copy.close()
	}

	for _, step := range []func(context.Context) error{c.examineListed, c.examineUnlisted, c.addLacking} {
		if err := step(ctx); err != nil {
			return err
		}
	}

	c.doubts.noteComparison(c.namespace, began)
	if c.namespace != "" {
		return nil
	}

	if c.catchUp && c.unreadable != nil && c.objectCount() == c.refusedCount() {
		return fmt.Errorf("no object can be read: %w", c.unreadable)
	}

	c.uploads.forget(began)
	c.comparedAt.Store(new(time.Now()))

	// This takes a listing of its own, which would double the price of comparing a small store.
	if c.catchUp || time.Since(c.storeComparedAt) >= c.copyInterval() {
		if err := c.examineStore(ctx); err != nil {
			return err
		}

		c.findings.keepListed(c.seen)
		c.storeComparedAt = time.Now()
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
	for h, err := range c.histories(ctx, prefix, c.catchUp) {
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

	c.copy.finish()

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
	e := &examination{
		comparison: c,
		history:    h,
		blob:       index.Object{Namespace: ns, Name: name},
	}
	if len(h.versions) > 0 {
		e.copied = c.copy.seek(h.key)
	}

	known, err := c.index.Get(ns, name)
	if err != nil || e.matches(known) {
		return err
	}

	if len(known) == 0 && e.isPlainAdoption() {
		if o, ok := e.fromCopy(h.versions[0]); ok {
			return c.adoptLater(o)
		}

		examinations.Go(func() error { return e.adoptPlain(ctx) })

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

		if !c.isForeign(listed) {
			confirmed, err := c.isListedAgain(ctx, listed)
			if err != nil || !confirmed {
				return err
			}
		}

		c.reportForeign(listed, notOurs)
	}

	return nil
}

// isListedAgain confirms a version that can't be asked about by itself. A listing has no checksum, so it
// may have changed on the way.
func (c *comparison) isListedAgain(ctx context.Context, listed s3.Object) (bool, error) {
	h, err := c.historyOf(ctx, listed.Key)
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

	for o, err := range c.index.All(c.namespace, "") {
		if err != nil || ctx.Err() != nil {
			return errors.Join(examinations.Wait(), err)
		}
		if c.listed[fingerprint(o.Key())] || o.Lost != "" && !o.IsUndescribed() && !c.copy.hasDropped(o.Key()) {
			continue
		}

		e := &examination{comparison: c, history: history{key: o.Key()}, blob: o}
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

// flushAdopted writes the adopted objects to the index if there are enough of them.
func (c *comparison) flushAdopted(least int) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if len(c.adopted) < max(least, 1) {
		return nil
	}

	err := c.index.Put(c.adopted...)
	c.adopted = slices.Delete(c.adopted, 0, len(c.adopted))

	return err
}

// listedFingerprint identifies a finding about a listed version.
func listedFingerprint(listed s3.Object, kind string) uint64 {
	return fingerprint(listed.Key, listed.VersionID, listed.ETag, kind)
}

// reportListed reports a change that stays in the bucket. It counts once, however often it is listed.
func (c *comparison) reportListed(listed s3.Object, what string) {
	c.reportOnce(listedFingerprint(listed, what), listed.Key, what)
}

func (c *comparison) noteRefusal(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.unreadable = err
}

// reportForeign reports a version that is never adopted or examined again.
func (c *comparison) reportForeign(listed s3.Object, what string) {
	c.reportOnce(listedFingerprint(listed, ""), listed.Key, what)

	c.mu.Lock()
	defer c.mu.Unlock()

	c.foreign.StrayFiles++
	c.foreign.AddProblem(printable(listed.Key), what)
}

func (c *comparison) isForeign(listed s3.Object) bool {
	return c.findings.isListed(listedFingerprint(listed, ""))
}

func (c *comparison) reportOnce(id uint64, key, what string) {
	c.findings.addListed(id, key, what)

	c.mu.Lock()
	defer c.mu.Unlock()

	c.seen[id] = true
}

// unhide reports the delete markers of a key and removes them. A hidden object is still read by its
// version, but lifecycle rules treat it as old, and other programs don't find it.
func (c *comparison) unhide(ctx context.Context, h history) {
	for _, marker := range h.markers {
		c.reportListed(marker, hidden)

		id := fingerprint(h.key, marker.VersionID)
		if c.readOnly || !c.cfg.Owner() || c.removal.isPostponed(id) {
			continue
		}

		if err := c.client.Delete(ctx, h.key, marker.VersionID); err != nil {
			c.log.Debug("could not remove a delete marker", "key", h.key, "error", err)
			c.removal.postpone(id, c.refusalInterval())
		}
	}
}
