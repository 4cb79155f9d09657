package kopia

import (
	"context"
	"errors"
	"sync"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"

	"bcm/agent/backup/kopia/provider"
)

// rebuildIndex replaces lost indexes. Their packs now look unused, and each ends with a list of its contents.
func rebuildIndex(ctx context.Context, h *handle, w repo.DirectRepositoryWriter, always bool) error {
	lost, err := h.store.LostBlobs(ctx, indexPrefixes...)
	if err != nil || len(lost) == 0 && !always {
		return err
	}

	unused, err := unusedPacks(ctx, w)
	if err != nil {
		return err
	}

	partlyIndexed, err := partlyIndexedPacks(ctx, w)
	for _, pack := range append(unused, partlyIndexed...) {
		if err == nil {
			_, err = w.ContentManager().RecoverIndexFromPackBlob(ctx, pack.BlobID, pack.Length, true)
		}
	}

	return err
}

// unusedPacks returns the packs that the index doesn't refer to.
func unusedPacks(ctx context.Context, w repo.DirectRepositoryWriter) (all []kopiablob.Metadata, err error) {
	var mu sync.Mutex
	err = w.ContentManager().IterateUnreferencedPacks(ctx, nil, 1, func(pack kopiablob.Metadata) error {
		mu.Lock()
		defer mu.Unlock()

		all = append(all, pack)
		return nil
	})

	return all, provider.Classify(err)
}

// partlyIndexedPacks returns the packs of which the index knows only some deleted contents. A deletion is in a later
// index than its pack, so it outlives the loss of the pack's own one.
func partlyIndexedPacks(ctx context.Context, w repo.DirectRepositoryWriter) (all []kopiablob.Metadata, _ error) {
	live, err := packsOfContents(ctx, w, content.IterateOptions{}, nil)
	if err != nil {
		return nil, err
	}

	known, err := packsOfContents(ctx, w, content.IterateOptions{IncludeDeleted: true}, nil)
	if err != nil {
		return nil, err
	}

	for _, prefix := range content.PackBlobIDPrefixes {
		stored, err := kopiablob.ListAllBlobs(ctx, w.BlobReader(), prefix)
		if err != nil {
			return nil, provider.Classify(err)
		}

		for _, pack := range stored {
			hasOnlyDeleted := known[pack.BlobID] > 0 && live[pack.BlobID] == 0
			if !hasOnlyDeleted {
				continue
			}

			isPartly, err := hasUnindexedContent(ctx, w, pack)
			if err != nil {
				return nil, err
			}
			if isPartly {
				all = append(all, pack)
			}
		}
	}

	return all, nil
}

// hasUnindexedContent reports whether a pack's own list has a content that the index lacks.
func hasUnindexedContent(ctx context.Context, w repo.DirectRepositoryWriter, pack kopiablob.Metadata) (bool, error) {
	contents, err := w.ContentManager().RecoverIndexFromPackBlob(ctx, pack.BlobID, pack.Length, false)
	for i := 0; err == nil && i < len(contents); i++ {
		_, err = w.ContentInfo(ctx, contents[i].ContentID)
	}
	if errors.Is(err, content.ErrContentNotFound) {
		return true, nil
	}

	return false, err
}
