package provider

import (
	"context"
	"errors"
	"sync"

	"golang.org/x/sync/errgroup"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
)

// parallelReadBacks is the number of packs that are read back at once.
const parallelReadBacks = 4

// DataPacks returns the names of the stored data packs.
func (s *Namespace) DataPacks(ctx context.Context) (names []string, err error) {
	err = s.client.List(ctx, "p", func(pack blob.Info) error {
		names = append(names, pack.Name)
		return nil
	})

	return names, Classify(err)
}

// ReadBack reads some packs, and returns the damaged ones. A storage compares a blob with its checksum when it serves
// all of it.
func (s *Namespace) ReadBack(ctx context.Context, packs []string, m *backup.Meter) (damaged []string, err error) {
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelReadBacks)
	for _, pack := range packs {
		group.Go(func() error {
			var size counter
			err := s.client.Get(ctx, pack, 0, -1, &size)
			m.AddTotal(0, int64(size))
			m.AddDone(0, int64(size))
			if !errors.Is(err, blob.ErrMissing) && !errors.Is(err, blob.ErrDamaged) {
				return err
			}

			mu.Lock()
			defer mu.Unlock()
			damaged = append(damaged, pack)

			return nil
		})
	}

	err = group.Wait()

	return damaged, Classify(err)
}

type trashKey struct{}

// WithTrash returns a context in which [Namespace.GetBlob] reads from the deleted data of some storage. A failure
// there doesn't end the operation.
func WithTrash(ctx context.Context, trash *blob.Client) context.Context {
	return context.WithValue(ctx, trashKey{}, trash)
}

// counter is a sink that only counts the bytes.
type counter int64

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}

func (c *counter) Reset() { *c = 0 }
