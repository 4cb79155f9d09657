package kopia

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"golang.org/x/sync/errgroup"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
)

const (
	// A pack is worth a rewrite if at least this share and so many bytes of it are unused.
	minUnusedShare, minUnusedBytes = 0.1, 16 << 10
	// packEntrySize is at most what a pack needs to list one of its contents.
	packEntrySize = 64
	// compactionTime is how long a compaction keeps the other runs of its repository waiting.
	compactionTime   = 10 * time.Minute
	parallelRewrites = 8
)

// sparsePack is a pack of which snapshots need only a part.
type sparsePack struct {
	content.PackInfo
	unused int64
}

func (p sparsePack) unusedShare() float64 { return float64(p.unused) / float64(p.unused+p.TotalSize) }

// compaction moves the needed contents out of sparse packs, so that a prune can delete these. kopia's own rewrite
// leaves up to 40 % of each pack unused, and takes the packs in random order.
type compaction struct {
	maxMoved       int64
	unused, gained int64 // bytes in all sparse packs, and in those that no index names any more
	beyondLimit    int64 // unused bytes in the packs that exceed maxMoved
}

// compact gains as much as the storage's room allows. If that is too little, it also returns the bytes that are left.
func (e *Engine) compact(ctx context.Context, r backup.Repo) (gained, left int64, err error) {
	c := compaction{maxMoved: cmp.Or(r.MaxMoved, math.MaxInt64)}
	r.Copies = nil
	run := func(purpose blob.Purpose, length time.Duration) error {
		ctx := blob.WithPurpose(ctx, purpose)
		return e.withRepository(ctx, r, modeWritable, func(ctx context.Context, h *handle) error {
			return classifyWrite(ctx, repo.DirectWriteSession(ctx, h.rep, repo.WriteSessionOptions{Purpose: "compact"},
				func(ctx context.Context, w repo.DirectRepositoryWriter) error { return c.run(ctx, w, length) }))
		})
	}

	if err = run(blob.Replacing, compactionTime); !errors.Is(err, backup.ErrQuota) {
		return c.gained, c.beyondLimit, err
	}
	if c.gained == 0 {
		err = run(blob.Deleting, 0) // a single pack may use all of the reserve, and makes room for the next ones
	}
	if errors.Is(err, backup.ErrQuota) {
		err = nil
	}

	return c.gained, c.unused - c.gained, err
}

// choose returns the first packs, as far as they fit into the limit.
func (c *compaction) choose(packs []sparsePack) (chosen []sparsePack) {
	var moved int64
	c.unused, c.beyondLimit = 0, 0
	for _, p := range packs {
		c.unused += p.unused
		if moved += p.TotalSize; moved <= c.maxMoved {
			chosen = append(chosen, p)
		} else {
			c.beyondLimit += p.unused
		}
	}

	return chosen
}

// run rewrites packs for some time. It flushes so often that a lack of room undoes only a fifth of its work.
func (c *compaction) run(ctx context.Context, w repo.DirectRepositoryWriter, length time.Duration) error {
	packs, err := findSparsePacks(ctx, w)
	if err != nil {
		return err
	}

	packs = c.choose(packs)

	var written, flushed, gained int64
	began := time.Now()
	for i, p := range packs {
		if err := rewritePack(ctx, w, p); err != nil {
			return err
		}

		written, gained = written+p.TotalSize, gained+p.unused
		isLast := i == len(packs)-1 || time.Since(began) >= length
		if written < flushed+flushed/4 && !isLast {
			continue
		}
		if err := w.Flush(ctx); err != nil {
			return err
		}
		if flushed, c.gained = written, gained; isLast {
			break
		}
	}

	return nil
}

func rewritePack(ctx context.Context, w repo.DirectRepositoryWriter, p sparsePack) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelRewrites)
	for _, one := range p.ContentInfos {
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return w.ContentManager().RewriteContent(ctx, one.ContentID)
		})
	}

	return group.Wait()
}

// findSparsePacks returns the stored packs that are worth a rewrite, the emptiest first.
func findSparsePacks(ctx context.Context, w repo.DirectRepositoryWriter) (all []sparsePack, err error) {
	sizes := map[kopiablob.ID]int64{}
	for _, prefix := range content.PackBlobIDPrefixes {
		err = errors.Join(err, w.BlobReader().ListBlobs(ctx, prefix, func(pack kopiablob.Metadata) error {
			sizes[pack.BlobID] = pack.Length
			return nil
		}))
	}
	if err != nil {
		return nil, err
	}

	options := content.IteratePackOptions{IncludePacksWithOnlyDeletedContent: true, IncludeContentInfos: true}
	err = w.ContentReader().IteratePacks(ctx, options, func(info content.PackInfo) error {
		p := sparsePack{info, sizes[info.PackID] - info.TotalSize - packEntrySize*int64(info.ContentCount)}
		if p.unused >= minUnusedBytes && p.unusedShare() >= minUnusedShare {
			all = append(all, p)
		}
		return nil
	})
	slices.SortFunc(all, func(a, b sparsePack) int { return cmp.Compare(b.unusedShare(), a.unusedShare()) })

	return all, err
}
