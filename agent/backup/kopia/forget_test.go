package kopia

import (
	"context"
	"testing"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"

	"bcm/agent/backup/kopia/manifests"
)

// listingHook runs a function after each listing of manifests.
type listingHook struct {
	repo.Repository
	after func()
}

func (l listingHook) FindManifests(ctx context.Context, labels map[string]string) ([]*manifest.EntryMetadata, error) {
	defer l.after()
	return l.Repository.FindManifests(ctx, labels)
}

func TestDeletionDuringAListingIsNoDamage(t *testing.T) {
	w := newRepository(t, Options{})
	unwanted, kept := w.backup(randomFolder(t, 1, 1)).ID, w.backup(randomFolder(t, 1, 2)).ID

	noError(t, w.engine.withRepository(t.Context(), w.repo, modeWritable, func(ctx context.Context, h *handle) error {
		all, err := manifests.All(ctx, listingHook{h.rep, func() {
			_, err := w.engine.Forget(t.Context(), w.repo, unwanted)
			noError(t, err, h.rep.Refresh(ctx))
		}})
		if len(all) != 1 || string(all[0].ID) != string(kept) {
			t.Errorf("got the snapshots %v, want only %s", all, kept)
		}

		return err
	}))
}
