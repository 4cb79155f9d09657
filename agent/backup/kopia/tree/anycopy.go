package tree

import (
	"context"
	"errors"
	"io"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
)

// FromAnyCopy returns a read-only repository that reports a damaged content to its storage, and takes it from another
// copy if there is one; see [blob.WithCheck]. kopia notices changed bytes only after the read, and never repeats it.
func FromAnyCopy(ctx context.Context, rep repo.DirectRepository, store *provider.View) (repo.DirectRepository, error) {
	manager, ok := rep.ContentReader().(*content.WriteManager)
	contents := anyCopyContents{manager, newPackReader(rep)}
	if !ok || contents.packs == nil {
		return rep, nil
	}

	manifests, err := manifest.NewManager(ctx, contents, manifest.ManagerOptions{}, nil)
	return &anyCopyRepository{rep, store, contents, manifests}, err
}

type anyCopyContents struct {
	*content.WriteManager
	packs *packReader
}

func (c anyCopyContents) GetContent(ctx context.Context, id content.ID) ([]byte, error) {
	data, err := c.WriteManager.GetContent(ctx, id)
	if !mayBeDamaged(ctx, err) {
		return data, err
	}

	r, err := c.packs.open(ctx, id, nil) // bypasses kopia's cache, which now has the damage
	if err != nil {
		return nil, err
	}

	data, err = io.ReadAll(r)
	return data, errors.Join(err, r.Close())
}

// mayBeDamaged reports whether a read has failed for a reason that the storage may not know.
func mayBeDamaged(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() == nil && !errors.Is(err, blob.ErrMissing)
}

// anyCopyRepository replaces the methods that read contents.
type anyCopyRepository struct {
	repo.DirectRepository
	store     *provider.View
	contents  anyCopyContents
	manifests *manifest.Manager
}

func (r *anyCopyRepository) ContentReader() content.Reader { return r.contents }

func (r *anyCopyRepository) OpenObject(ctx context.Context, id object.ID) (object.Reader, error) {
	return object.Open(ctx, r.contents, id)
}

func (r *anyCopyRepository) VerifyObject(ctx context.Context, id object.ID) ([]content.ID, error) {
	return object.VerifyObject(ctx, r.contents, id)
}

func (r *anyCopyRepository) GetManifest(ctx context.Context, id manifest.ID, to any) (*manifest.EntryMetadata, error) {
	found, err := r.manifests.Get(ctx, id, to)
	if !errors.Is(err, manifest.ErrNotFound) || !blob.HasCopies(ctx) {
		return found, err
	}

	r.store.DoubtFirstCopy()
	if err := r.Refresh(ctx); err != nil {
		return nil, err
	}

	return r.manifests.Get(ctx, id, to)
}

func (r *anyCopyRepository) FindManifests(
	ctx context.Context, labels map[string]string,
) ([]*manifest.EntryMetadata, error) {
	return r.manifests.Find(ctx, labels)
}
