package kopia

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/content/index"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

var indexPrefixes = []string{"xn", "xs", "xr"}

// Mend implements [backup.Engine].
func (e *Engine) Mend(ctx context.Context, r backup.Repo, l backup.Lease, giveUp bool, known ...fsm.KnownBackup) error {
	err := e.mend(ctx, r, l, giveUp, known)
	if errors.Is(err, backup.ErrNoRepository) { // without any index, only the storage's own key opens it
		r.Key.File = nil
		err = e.mend(ctx, r, l, giveUp, known)
	}

	// The gate frees nothing on a full disk before the repair, so that may use the reserve, too.
	if errors.Is(err, backup.ErrQuota) {
		err = e.mend(blob.WithPurpose(ctx, blob.Deleting), r, l, giveUp, known)
	}

	return err
}

func (e *Engine) mend(ctx context.Context, r backup.Repo, l backup.Lease, giveUp bool, known []fsm.KnownBackup) error {
	copies := r.Copies
	r.Copies = nil

	return e.withRepository(ctx, r, modeWritable, func(ctx context.Context, h *handle) error {
		if err := provider.OperationOf(ctx).UseLease(l); err != nil {
			return err
		}

		for _, step := range e.mendSteps(h, copies, giveUp, known) {
			err := repo.DirectWriteSession(ctx, h.rep, repo.WriteSessionOptions{Purpose: "mend"}, step)
			if err != nil {
				return classifyWrite(ctx, err)
			}
		}

		return h.store.DeleteQueued(ctx, h.rep.Time())
	})
}

// mendStep has a write session of its own.
type mendStep = func(context.Context, repo.DirectRepositoryWriter) error

func (e *Engine) mendSteps(h *handle, copies *blob.Copies, giveUp bool, known []fsm.KnownBackup) []mendStep {
	type writer = repo.DirectRepositoryWriter

	// The data of such a backup may be back, while the storage has forgotten that anything was lost.
	retry := slices.ContainsFunc(known, func(b fsm.KnownBackup) bool { return b.GivenUp || b.Unchecked })
	revive := func(ctx context.Context, w writer) error { return reviveManifests(ctx, w, retry) }

	if giveUp {
		return []mendStep{
			revive,
			func(ctx context.Context, w writer) error { return dropLostManifests(ctx, w, copies, known) },
			func(ctx context.Context, w writer) error { return e.giveUpUnknown(ctx, w, known) },
		}
	}

	return []mendStep{
		func(ctx context.Context, w writer) error { return rebuildIndex(ctx, h, w, retry) },
		func(ctx context.Context, w writer) error { return salvage(ctx, w, copies) },
		revive,
		func(ctx context.Context, w writer) error { return forgetIndexes(ctx, h, w, known) },
		func(ctx context.Context, w writer) error { return forgetLost(ctx, h, w) },
		func(ctx context.Context, w writer) error { // for what the retry has revived
			if !retry {
				return nil
			}

			mayHeal, err := h.store.LostBlobs(ctx, "p", "q", "x")
			if err != nil || len(mayHeal) > 0 {
				return err
			}
			return e.giveUpUnknown(ctx, w, known)
		},
	}
}

// forgetIndexes makes the storage forget its lost indexes, once the backups are seen to be whole without them.
func forgetIndexes(ctx context.Context, h *handle, w repo.DirectRepositoryWriter, known []fsm.KnownBackup) error {
	lost, err := h.store.LostBlobs(ctx, indexPrefixes...)
	if err != nil || len(lost) == 0 {
		return err
	}

	packs, err := h.store.LostPacks(ctx) // one may come back, and would then need the lost index
	if err != nil || len(packs) > 0 {
		return err
	}
	if err := checkIndexed(ctx, w, known); err != nil {
		return err
	}

	for _, name := range lost {
		err = errors.Join(err, h.store.DeleteBlob(ctx, name))
	}

	return err
}

// checkIndexed returns an error unless the index has all that the backups need.
func checkIndexed(ctx context.Context, w repo.DirectRepositoryWriter, known []fsm.KnownBackup) error {
	all, err := manifests.All(ctx, w)
	if err := cmp.Or(err, checkExpected(all, known)); err != nil {
		return err
	}

	_, good, err := splitGivenUp(ctx, w, all, known)
	if err != nil {
		return err
	}

	verify := func(ctx context.Context, _ fs.Entry, id object.ID, _ string) error {
		_, err := w.VerifyObject(ctx, id)
		return err
	}
	return provider.ClassifyRead(walkObjects(ctx, tree.SliceDirectories(w), good, verify))
}

// reviveManifests brings back the deleted lists of snapshots if a list is lost, since kopia may have merged them
// into that one. A prune forgets the snapshots of deleted backups again.
func reviveManifests(ctx context.Context, w repo.DirectRepositoryWriter, always bool) error {
	options := content.IterateOptions{Range: index.PrefixRange(manifest.ContentPrefix)}
	lost, err := lostPacks(ctx, w, options)
	if err != nil || len(lost) == 0 && !always {
		return err
	}

	options.IncludeDeleted = true
	if lost, err = lostPacks(ctx, w, options); err != nil {
		return err
	}

	return w.ContentReader().IterateContents(ctx, options, func(c content.Info) error {
		if !c.Deleted || lost[c.PackBlobID] {
			return nil
		}
		return w.ContentManager().UndeleteContent(ctx, c.ContentID)
	})
}

// dropLostManifests removes the lists of snapshots that were in lost packs. kopia reads all lists or none, so no
// backup could run. A pack may only be missing from the listing, so each copy is asked for it first.
func dropLostManifests(
	ctx context.Context, w repo.DirectRepositoryWriter, copies *blob.Copies, known []fsm.KnownBackup,
) error {
	options := content.IterateOptions{Range: index.PrefixRange(manifest.ContentPrefix)}
	lost, err := lostPacks(ctx, w, options)
	if err != nil || len(lost) == 0 {
		return err
	}
	if err := salvagePacks(ctx, w, copies, lost); err != nil {
		return err
	}

	// Only the snapshots of backups that a person has given up may go with a list.
	var kept []backup.SnapshotID
	for _, b := range known {
		kept = append(kept, backup.SnapshotID(b.Snapshot))
	}

	readable, err := manifests.Readable(ctx, w, kept...)
	if err != nil {
		return err
	}
	if err := checkExpected(readable, known); err != nil {
		return err
	}

	return w.ContentReader().IterateContents(ctx, options, func(c content.Info) error {
		if !lost[c.PackBlobID] {
			return nil
		}
		return w.ContentManager().DeleteContent(ctx, c.ContentID)
	})
}
