package maintenance

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/bucket/index"
)

// addLacking records the blobs that the copy knows but the bucket lacks as lost.
func (c *comparison) addLacking(ctx context.Context) error {
	if c.copy == nil {
		return nil
	}

	for _, copied := range c.displaced {
		c.copy.lacking[copied.Key()] = copied
	}

	examinations, ctx := errgroup.WithContext(ctx)
	examinations.SetLimit(parallelExaminations)

	for _, copied := range c.copy.lacking {
		examinations.Go(func() error { return c.examineLacking(ctx, copied) })
	}

	if err := errors.Join(examinations.Wait(), c.flushAdopted(0)); err != nil {
		return err
	}

	return c.changeState(func(s *state) { s.Copy = copyState{ETag: c.copy.etag} })
}

func (c *comparison) examineLacking(ctx context.Context, copied index.Object) error {
	known, err := c.index.Get(copied.Namespace, copied.Name)
	if err != nil || len(known) > 0 || !index.NeedsLock(copied.Name) {
		return err
	}

	// The listing may have changed on the way.
	_, err = c.client.Head(ctx, copied.Key(), c.versionID(copied))
	if isTemporary(ctx, err) {
		return err
	}

	if err == nil {
		e := &examination{comparison: c, blob: copied}
		if e.history, err = c.historyOf(ctx, copied.Key()); err == nil {
			err = e.run(ctx)
		}

		_, adopted, readErr := c.index.Current(copied.Namespace, copied.Name)
		if err != nil || readErr != nil || adopted {
			return errors.Join(err, readErr)
		}
	}

	if copied.Lost == "" {
		c.findings.add(copied.Key(), removed)
	}

	o := c.copy.distrust(copied, c.copy.modified)
	o.Lost = missing
	c.doubts.noteLoss(o.Namespace)

	return c.adoptLater(o)
}
