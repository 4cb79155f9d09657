package storage

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/bytesize"
)

// This file has what a copy does in addition if it updates a removable disk. That disk is away most of the time, so no
// later scrub or verification reaches it.

// prepareTurn fails at once if the disk is too small, and otherwise scrubs it if the order says so. The copy then
// fetches what the scrub has found to be lost.
func (c *copyRun) prepareTurn(ctx context.Context) error {
	plan, err := c.plan(ctx)
	if err != nil {
		return err
	}

	space, err := c.store.(backend.Store).Capacity()
	if err != nil {
		return err
	}

	if lacking := totalSize(plan.Fetch) - space.Free; lacking > 0 {
		return fmt.Errorf("the disk is too small: it needs %s more for the new backups, and keeps those that it has",
			bytesize.Format(lacking))
	}
	if !c.order.Full {
		return nil
	}

	_, err = c.store.Scrub(ctx, c.ns, c.order.ID, c.throttle, func(done, all backend.ScrubReport) {
		c.progress(scrubProgress(done, all))
	})

	return err
}

// readBack reads the blobs that the copy has stored since the last call from the medium.
func (c *copyRun) readBack(ctx context.Context) error {
	names := c.unread
	c.unread = nil

	for i, name := range names {
		c.progress(fsm.Progress{
			Phase:      "verify",
			Item:       name,
			Files:      int64(i),
			TotalFiles: int64(len(names)),
		})

		if err := c.readFromMedium(ctx, name); err != nil {
			return fmt.Errorf("the disk doesn't return blob %s as it was written: %w", name, err)
		}
	}

	return nil
}

func (c *copyRun) readFromMedium(ctx context.Context, name string) error {
	r, err := c.store.GetAsOf(c.ns, name, time.Time{})
	if err != nil {
		return err
	}
	defer r.Close()

	if err := r.Prepare(blob.FromMedium(ctx), 0, r.Size); err != nil {
		return err
	}

	return backend.CopyChecked(io.Discard, c.throttle.Reader(ctx, r), r.Size, r.Sum)
}

// onlyDestroyed leaves out the pruned blobs that are still in the source's trash. The others have passed the gate, so
// the disk needs no verification of its own before it deletes them.
func (c *copyRun) onlyDestroyed(ctx context.Context, pruned []blob.Info) ([]blob.Info, error) {
	if len(pruned) == 0 {
		return nil, nil
	}

	isKept := map[string]bool{}
	err := c.sourceWithTrash.List(ctx, "", func(b blob.Info) error {
		isKept[b.Name] = true
		return nil
	})
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(slices.Clone(pruned), func(b blob.Info) bool { return isKept[b.Name] && !b.Lost }), nil
}
