package storage

import (
	"context"
	"errors"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents"
)

// renew stores an index of this storage under a further name.
func (c *copyRun) renew(ctx context.Context, index contents.Renewal) error {
	old, err := c.store.GetAsOf(c.ns, index.From, time.Time{})
	if err != nil {
		return err
	}
	defer old.Close()

	if err := old.Prepare(ctx, 0, old.Size); err != nil {
		return err
	}

	upload := backend.Upload{
		Namespace: c.ns,
		Name:      index.To,
		Size:      old.Size,
		Sum:       old.Sum,
		Quota:     c.quota,
	}
	if _, err := c.store.Put(upload, old); !errors.Is(err, blob.ErrExists) { // an earlier attempt may have stored it
		return err
	}

	return nil
}
