package kopia

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"

	"bcm/agent/storage/blob"
)

const (
	// shortPackPercent is the use below which kopia rewrites a pack.
	shortPackPercent = 60
	// packsBeforeFlush is the number of new packs after which a rewrite first saves its progress.
	packsBeforeFlush = 3
)

// ContentReader implements repo.DirectRepository.
func (c *collector) ContentReader() content.Reader {
	return flushingReader{c.holes.ContentReader(), c.ContentManager(), c.maxMoved}
}

// flushingReader saves the progress of a rewrite. Otherwise a rewrite that runs out of space would only have filled
// the storage, and the next one would begin anew.
type flushingReader struct {
	content.Reader
	writer   *content.WriteManager
	maxMoved int64
}

// IteratePacks implements content.Reader. Each flush leaves a short pack, so their distance grows.
func (r flushingReader) IteratePacks(
	ctx context.Context, o content.IteratePackOptions, rewrite content.IteratePacksCallback,
) error {
	format, err := r.ContentFormat().GetMutableParameters(ctx)
	if err != nil {
		return err
	}

	fullPack := int64(format.MaxPackSize)
	pending, limit := int64(0), packsBeforeFlush*fullPack
	left := cmp.Or(r.maxMoved, math.MaxInt64)

	return r.Reader.IteratePacks(ctx, o, func(pack content.PackInfo) error {
		if pack.TotalSize < fullPack*shortPackPercent/100 {
			if pack.TotalSize > left && o.IncludeContentInfos { // only a rewrite asks for these
				return nil
			}
			pending, left = pending+pack.TotalSize, left-pack.TotalSize
		}

		err := rewrite(pack)
		if err != nil || pending < limit {
			return err
		}

		pending, limit = 0, limit+limit/4
		return r.writer.Flush(ctx)
	})
}

// successors returns the packs that now have those contents of an unused pack that snapshots need. It must follow
// the garbage collection, which removes the marks from such contents.
func (c *collector) successors(ctx context.Context, name string) (packs []string) {
	unknown := []string{blob.UnknownSuccessor}
	pack, err := c.BlobReader().GetMetadata(ctx, kopiablob.ID(name))
	if err != nil || len(c.lost) > 0 {
		return unknown
	}

	contents, err := c.ContentManager().RecoverIndexFromPackBlob(ctx, pack.BlobID, pack.Length, false)
	if err != nil {
		return unknown
	}

	for _, old := range contents {
		switch now, err := c.ContentInfo(ctx, old.ContentID); {
		case old.PackBlobID != pack.BlobID, errors.Is(err, content.ErrContentNotFound):
		case err != nil:
			return unknown
		case !now.Deleted && !slices.Contains(packs, string(now.PackBlobID)):
			packs = append(packs, string(now.PackBlobID))
		}
	}

	return packs
}
