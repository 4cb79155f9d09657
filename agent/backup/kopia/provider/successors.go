package provider

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
)

// parallelReadBacks is the number of packs that are read back at once.
const parallelReadBacks = 4

// ReadSuccessors reads the packs that now have the contents of the data packs in some deletion lists, and returns
// the damaged ones. A storage compares a blob with its checksum when it serves all of it.
func (s *Namespace) ReadSuccessors(ctx context.Context, lists []string, m *backup.Meter) (damaged []string, err error) {
	if len(lists) == 0 {
		return nil, nil
	}

	packs, err := s.findSuccessors(ctx, lists)
	if err != nil {
		return nil, Classify(err)
	}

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

// findSuccessors follows each deleted pack to those that are stored. If a trace ends, it returns all data packs.
func (s *Namespace) findSuccessors(ctx context.Context, lists []string) ([]string, error) {
	stored := make(map[string]bool)
	err := s.client.List(ctx, "p", func(pack blob.Info) error {
		stored[pack.Name] = true
		return nil
	})
	if err != nil {
		return nil, err
	}

	deleted, successors, err := s.readLists(ctx, lists)
	if errors.Is(err, blob.ErrMissing) {
		return slices.Sorted(maps.Keys(stored)), nil
	}
	if err != nil {
		return nil, err
	}

	var found []string
	seen := make(map[string]bool)
	for open := deleted; len(open) > 0; open = open[1:] {
		pack := open[0]

		switch {
		case seen[pack]:
		case stored[pack]: // a successor, or a deleted pack that a repair has brought back
			found = append(found, pack)
		case !successors.Has(pack):
			return slices.Sorted(maps.Keys(stored)), nil
		default:
			open = append(open, successors[pack]...)
		}

		seen[pack] = true
	}

	return found, nil
}

// readLists returns the data packs that the wanted deletion lists name, and the successors in these and all later
// lists. The error is [blob.ErrMissing] if one of them is lost.
func (s *Namespace) readLists(ctx context.Context, wanted []string) (deleted []string, all blob.Successors, err error) {
	var lists []blob.Info
	err = s.client.List(ctx, blob.DeletionListPrefix, func(list blob.Info) error {
		lists = append(lists, list)
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	slices.SortFunc(lists, func(a, b blob.Info) int { return b.Created.Compare(a.Created) })

	all = blob.Successors{}
	open := len(wanted)
	for _, list := range lists {
		var text bytes.Buffer
		if err := s.client.Get(ctx, list.Name, 0, -1, &text); err != nil {
			return nil, nil, err
		}

		successors := blob.ParseSuccessors(text.String())
		for pack, next := range successors {
			all[pack] = append(all[pack], next...)
		}

		if slices.Contains(wanted, list.Name) {
			deleted = slices.AppendSeq(deleted, maps.Keys(successors))
			open--
		}
		if open == 0 {
			return deleted, all, nil
		}
	}

	return nil, nil, blob.ErrMissing
}

// counter is a sink that only counts the bytes.
type counter int64

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}

func (c *counter) Reset() { *c = 0 }
