package kopia

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/kopia/kopia/fs"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/snapshotfs"

	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// holes lets the garbage collection pass over the lost objects of backups that were given up. Any other
// lost object still stops it.
type holes struct {
	maintenanceWriter
	known sync.Map // by object.ID
}

// givenUp returns the snapshots of those backups. It returns none while the storage has new losses, which may heal.
func givenUp(
	ctx context.Context, h *handle, all []*snapshot.Manifest, known []fsm.KnownBackup,
) ([]*snapshot.Manifest, error) {
	known = slices.DeleteFunc(slices.Clone(known), func(b fsm.KnownBackup) bool { return !b.GivenUp })
	if len(known) == 0 {
		return nil, nil
	}

	lost, err := h.store.LostPacks(ctx)
	return slices.DeleteFunc(slices.Clone(all), func(m *snapshot.Manifest) bool {
		run := manifests.Describe(m).Run
		return len(lost) > 0 || !slices.ContainsFunc(known, func(b fsm.KnownBackup) bool { return b.ID == run })
	}), err
}

// find notes the holes of some snapshots.
func (h *holes) find(ctx context.Context, snapshots []*snapshot.Manifest) error {
	walker, err := snapshotfs.NewTreeWalker(ctx, snapshotfs.TreeWalkerOptions{EntryCallback: h.note})
	if err != nil {
		return err
	}
	defer walker.Close(ctx)

	for _, m := range snapshots {
		root, err := snapshotfs.SnapshotRoot(h, m)
		if err == nil {
			err = walker.Process(ctx, root, "")
		}
		if err != nil {
			return err
		}
	}

	return nil
}

func (h *holes) note(ctx context.Context, entry fs.Entry, id object.ID, _ string) error {
	isLost := func(id content.ID) bool {
		info, err := h.ContentInfo(ctx, id)
		return err == nil && h.lost[info.PackBlobID]
	}

	ids, err := h.maintenanceWriter.VerifyObject(ctx, id)
	if isNotFound(err) || entry.IsDir() && slices.ContainsFunc(ids, isLost) {
		h.known.Store(id, true)
		return nil
	}

	return err
}

func isNotFound(err error) bool {
	return errors.Is(err, content.ErrContentNotFound) || errors.Is(err, object.ErrObjectNotFound) ||
		errors.Is(err, kopiablob.ErrBlobNotFound)
}

// VerifyObject implements repo.Repository.
func (h *holes) VerifyObject(ctx context.Context, id object.ID) ([]content.ID, error) {
	ids, err := h.maintenanceWriter.VerifyObject(ctx, id)
	_, isHole := h.known.Load(id)
	if isHole && isNotFound(err) {
		return nil, nil
	}

	return ids, err
}

// OpenObject implements repo.Repository. The garbage collection opens only directories.
func (h *holes) OpenObject(ctx context.Context, id object.ID) (object.Reader, error) {
	if _, isHole := h.known.Load(id); isHole {
		return tree.EmptyDirectory(), nil
	}

	return h.maintenanceWriter.OpenObject(ctx, id)
}
