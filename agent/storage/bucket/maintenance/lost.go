package maintenance

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/bucket/index"
)

// recordLostFromSnapshot ends a rebuild of the index. A blob that is in the index snapshot but has no
// usable object in the bucket is recorded as lost. Otherwise the new index would hide the loss.
func (c *comparison) recordLostFromSnapshot(ctx context.Context) error {
	if c.snapshot == nil {
		return nil
	}

	suspects := c.snapshot.unlisted
	for _, o := range c.unusable {
		suspects[o.Key()] = o
	}

	examinations, ctx := errgroup.WithContext(ctx)
	examinations.SetLimit(parallelExaminations)
	for _, o := range suspects {
		examinations.Go(func() error { return c.recordIfLost(ctx, o) })
	}

	if err := errors.Join(examinations.Wait(), c.flushAdopted(0)); err != nil {
		return err
	}

	// The ETag keeps later comparisons from reading the same index snapshot again.
	return c.worker.changeState(func(s *state) { s.Snapshot = snapshotState{ETag: c.snapshot.etag} })
}

// recordIfLost records a blob of the index snapshot as lost, unless it is found after all.
func (c *comparison) recordIfLost(ctx context.Context, inSnapshot index.Object) error {
	w := c.worker
	known, err := w.index.Get(inSnapshot.Namespace, inSnapshot.Name)
	if err != nil || len(known) > 0 || !index.NeedsLock(inSnapshot.Name) {
		return err
	}

	// A listing may be incomplete, so the bucket is asked for the object itself.
	_, err = w.client.Head(ctx, inSnapshot.Key(), w.versionID(inSnapshot))
	if isTemporary(ctx, err) {
		return err
	}
	if err == nil {
		adopted, err := c.examineAgain(ctx, inSnapshot)
		if adopted || err != nil {
			return err
		}
	}

	if inSnapshot.Lost == "" { // otherwise the earlier owner has reported it
		w.findings.add(inSnapshot.Key(), removed)
	}

	o := c.snapshot.sanitise(inSnapshot, c.snapshot.modified)
	o.Lost = missing
	w.doubts.noteLoss(o.Namespace)
	return c.adoptLater(o)
}

// examineAgain lists and examines the name of a blob, and reports whether the index has it afterwards.
func (c *comparison) examineAgain(ctx context.Context, o index.Object) (adopted bool, err error) {
	listed, err := c.worker.historyOf(ctx, o.Key())
	if err != nil {
		return false, err
	}
	if err := c.newExamination(o, listed).run(ctx); err != nil {
		return false, err
	}

	_, adopted, err = c.worker.index.Current(o.Namespace, o.Name)
	return adopted, err
}
