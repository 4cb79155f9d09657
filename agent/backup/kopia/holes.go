package kopia

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/snapshotfs"

	"bcm/agent/backup"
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

// splitGivenUp returns the snapshots that were given up, and the others that must stay whole.
func splitGivenUp(
	ctx context.Context, rep repo.Repository, all []*snapshot.Manifest, known []fsm.KnownBackup,
) (givenUp, good []*snapshot.Manifest, _ error) {
	isGivenUp := make(map[string]bool) // by the id of a snapshot or of its backup
	recorded, err := manifests.GivenUp(ctx, rep)
	for _, id := range recorded {
		isGivenUp[string(id)] = true
	}
	for _, b := range known {
		delete(isGivenUp, b.Snapshot)
		isGivenUp[b.ID] = b.GivenUp
	}

	obsolete := obsoleteSnapshots(all, known)
	for _, m := range all {
		s := manifests.Describe(m)
		if isGivenUp[s.Run] || isGivenUp[string(m.ID)] {
			givenUp = append(givenUp, m)
		} else if !s.Incomplete && !slices.Contains(obsolete, m) {
			good = append(good, m)
		}
	}

	return givenUp, good, err
}

// find notes the holes of the given-up snapshots. It fails if a good snapshot shares one: that object may only seem
// lost, and the data below it would then be taken for unused.
func (h *holes) find(ctx context.Context, givenUp, good []*snapshot.Manifest) error {
	if err := walkObjects(ctx, h, givenUp, h.note); err != nil {
		return err
	}

	return walkObjects(ctx, h, good, func(_ context.Context, _ fs.Entry, id object.ID, _ string) error {
		if _, isHole := h.known.Load(id); isHole {
			return fmt.Errorf("%w: a backup lacks the object %s, so no data was deleted; "+
				"run bcm storage repository repair",
				backup.ErrCorrupt, id)
		}
		return nil
	})
}

// walkObjects visits each file and directory of some snapshots once.
func walkObjects(
	ctx context.Context, rep repo.Repository, snapshots []*snapshot.Manifest, visit snapshotfs.EntryCallback,
) error {
	walker, err := snapshotfs.NewTreeWalker(ctx, snapshotfs.TreeWalkerOptions{EntryCallback: visit})
	if err != nil {
		return err
	}
	defer walker.Close(ctx)

	for _, m := range snapshots {
		root, err := snapshotfs.SnapshotRoot(rep, m)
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
