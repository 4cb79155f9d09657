package storage

import (
	"bytes"
	"context"
	"slices"
	"time"

	"bcm/agent/storage/blob"
)

const remainsTimeout = 2 * time.Minute

// takeLosses records the blobs that the source has lost and this copy lacks, so that it doesn't pass for
// whole. theirs is the source's listing.
func (c *copyRun) takeLosses(ctx context.Context, theirs []blob.Info) (err error) {
	if c.repairOnly {
		return nil
	}

	if c.missedBlob { // it was pruned, or the source has only now found the damage
		c.missedBlob = false
		if theirs, err = c.source.ListAll(ctx); err != nil {
			return err
		}
	}

	lostHere := c.store.Lost(c.ns)
	for _, info := range theirs {
		if !info.Lost || c.lacking[info.Name] {
			continue
		}
		if _, err := stat(c.store, c.ns, info.Name); err == nil {
			continue
		} else if !isLost(err) {
			return err
		}

		c.lacking[info.Name] = true
		c.addProblem(info.Name, "is lost on the source, and not here either")

		_, known := slices.BinarySearch(lostHere, info.Name)
		if c.takesLosses && !known && kindOf(info.Name) != "" {
			if err := c.takeLoss(ctx, info.Name); err != nil {
				return err
			}
		}
	}

	return nil
}

func (c *copyRun) takeLoss(ctx context.Context, name string) error {
	// Remains that end at a bad sector would be asked for again and again.
	reading, cancel := context.WithTimeout(blob.WithRemains(ctx, true), remainsTimeout)
	defer cancel()

	var remains bytes.Buffer
	_ = c.source.Get(reading, name, 0, -1, &remains) // there may be none
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	return c.store.AddLost(c.ns, name, remains.Bytes())
}
