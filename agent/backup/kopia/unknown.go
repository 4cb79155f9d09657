package kopia

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// giveUpUnknown gives up the damaged snapshots that no backup of the state stands for: they would fail each prune and
// verification. They are newer than the state, or were pruned, and the record of their deletion is lost.
func (e *Engine) giveUpUnknown(ctx context.Context, w repo.DirectRepositoryWriter, known []fsm.KnownBackup) error {
	unknown, err := unknownSnapshots(ctx, w, known)
	if err != nil || len(unknown) == 0 {
		return err
	}

	lost, err := lostPacks(ctx, w, content.IterateOptions{IncludeDeleted: true})
	if err != nil {
		return err
	}
	if isDamaged, err := lacksData(ctx, w, lost, unknown...); !isDamaged {
		return err
	}

	for _, m := range unknown {
		isDamaged, err := lacksData(ctx, w, lost, m)
		if isDamaged {
			e.opt.Log.Warn("giving up a damaged snapshot that the cluster doesn't know",
				"snapshot", m.ID, "source", m.Source, "started", m.StartTime.ToTime())
			err = manifests.GiveUp(ctx, w, m.ID)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// unknownSnapshots leaves out those that are given up already.
func unknownSnapshots(ctx context.Context, rep repo.Repository, known []fsm.KnownBackup) ([]*snapshot.Manifest, error) {
	all, err := manifests.All(ctx, rep)
	if err != nil {
		return nil, err
	}

	isKnown := make(map[string]bool) // by the id of a snapshot or of its backup
	for _, b := range known {
		isKnown[b.Snapshot], isKnown[b.ID] = true, b.Unchecked || b.State == fsm.UnfinishedBackup
	}
	delete(isKnown, "")

	givenUp, _, err := splitGivenUp(ctx, rep, all, known)
	settled := append(givenUp, obsoleteSnapshots(all, known)...)

	return slices.DeleteFunc(all, func(m *snapshot.Manifest) bool {
		hasBackup := isKnown[string(m.ID)] || isKnown[manifests.Describe(m).Run] || isKnown[fsm.AdoptedID(string(m.ID))]
		return hasBackup || slices.Contains(settled, m)
	}), err
}

// lacksData reports whether one of the snapshots does. A pack may only be missing from the listing, so it asks for it.
func lacksData(
	ctx context.Context, w repo.DirectRepositoryWriter, lost map[kopiablob.ID]bool, snapshots ...*snapshot.Manifest,
) (bool, error) {
	isGone := func(id content.ID) bool {
		info, err := w.ContentInfo(ctx, id)
		if err == nil && lost[info.PackBlobID] {
			_, err = w.BlobReader().GetMetadata(ctx, info.PackBlobID)
		}
		return isNotFound(err)
	}

	var found atomic.Bool
	visit := func(ctx context.Context, _ fs.Entry, id object.ID, _ string) error {
		ids, err := w.VerifyObject(ctx, id)
		if isNotFound(err) || slices.ContainsFunc(ids, isGone) {
			found.Store(true)
			return backup.ErrCorrupt // ends the walk
		}
		return err
	}

	if err := walkObjects(ctx, tree.SliceDirectories(w), snapshots, visit); !found.Load() {
		return false, err
	}
	return true, nil
}
