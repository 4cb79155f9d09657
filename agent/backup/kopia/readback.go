package kopia

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"golang.org/x/sync/errgroup"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
	"bcm/internal/panics"
)

const (
	// trashPatience is how long a check waits for deleted data. It then reads all packs, which needs no other storage.
	trashPatience = time.Minute
	// parallelTables is the number of deleted packs whose tables of contents are read at once.
	parallelTables = 4
)

// readBack reads the packs that now have the contents which storages want to destroy, and returns the damaged ones.
//
// It looks the contents up in the present index. For example, a prune deletes pack A because no backup needs its file.
// Then the file comes back, and a new backup stores it in pack B. A may go only if B is intact.
func (e *Engine) readBack(ctx context.Context, h *handle, all []backup.Trash, m *backup.Meter) ([]string, error) {
	if len(all) == 0 {
		return nil, nil
	}

	packs, err := h.store.DataPacks(ctx)
	if err != nil {
		return nil, err
	}

	holders, err := e.findHolders(ctx, h, all)
	switch {
	case ctx.Err() != nil:
		return nil, provider.Classify(context.Cause(ctx))
	case err != nil:
		e.opt.Log.Warn("reading all packs, because the contents of deleted ones are unknown", "error", err)
	default: // the verification names the backups that need a missing pack
		packs = slices.DeleteFunc(packs, func(name string) bool { return !holders.has(name) })
	}

	return h.store.ReadBack(ctx, packs, m)
}

// packSet is a set of names that is safe for concurrent use.
type packSet struct{ names sync.Map }

func (s *packSet) add(pack kopiablob.ID) { s.names.Store(string(pack), true) }

func (s *packSet) has(name string) bool {
	_, ok := s.names.Load(name)
	return ok
}

// findHolders returns the packs in which the index has any content of the expired packs.
func (e *Engine) findHolders(ctx context.Context, h *handle, all []backup.Trash) (_ *packSet, err error) {
	ctx, w, err := h.rep.NewDirectWriter(ctx, repo.WriteSessionOptions{Purpose: "check"}) // only a writer reads tables
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.Close(ctx)) }()

	opt := e.opt.Storage
	opt.AsOf, opt.OutageTimeout = blob.AnyTime, min(cmp.Or(opt.OutageTimeout, trashPatience), trashPatience)

	holders := &packSet{}
	for _, trash := range all {
		client, err := blob.NewClient(trash.HTTP, trash.URLs, trash.Namespace, opt)
		if err == nil {
			err = holders.addForTrash(ctx, w.ContentManager(), client)
		}
		if err != nil {
			return nil, err
		}
	}

	return holders, nil
}

func (s *packSet) addForTrash(ctx context.Context, index *content.WriteManager, trash *blob.Client) error {
	expired, err := trash.ExpiredPacks(ctx)
	if err != nil {
		return err
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelTables)
	for _, pack := range expired {
		group.Go(func() (err error) {
			defer panics.Recover(func(caught error) { err = caught })
			return s.addForPack(ctx, index, trash, pack.Name)
		})
	}

	return group.Wait()
}

func (s *packSet) addForPack(ctx context.Context, index *content.WriteManager, trash *blob.Client, name string) error {
	pack, err := trash.Stat(ctx, name)
	if err != nil {
		return err
	}

	table, err := index.RecoverIndexFromPackBlob(provider.WithTrash(ctx, trash), kopiablob.ID(name), pack.Size, false)
	if err != nil {
		return err
	}

	for _, old := range table {
		switch now, err := index.ContentInfo(ctx, old.ContentID); {
		case old.PackBlobID != kopiablob.ID(name), errors.Is(err, content.ErrContentNotFound):
		case err != nil:
			return err
		default: // also if a prune has marked it as unused: a backup that ran meanwhile may need it
			s.add(now.PackBlobID)
		}
	}

	return nil
}
