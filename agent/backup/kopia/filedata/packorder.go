package filedata

import (
	"cmp"
	"context"
	"slices"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/object"
)

// spanSize is the size of the parts of a pack whose files keep their order. They are cached together,
// and writing the files of one directory in a row saves opening it again.
const spanSize = 4 << 20

// PackOrder passes small files on in the order of their data in the packs.
//
// A backup reads several directories at once, so their files are mixed in the packs. Packs are
// downloaded in segments. In the order of the directories, each segment would be downloaded once
// for each directory that has a file in it.
//
// Its methods are not safe for concurrent use.
type PackOrder[T any] struct {
	rep       repo.DirectRepository
	batchSize int
	pass      func(context.Context, T) error
	batch     []placed[T]
}

// placed is an item with the place of its data.
type placed[T any] struct {
	item T
	pack kopiablob.ID
	span uint32
}

// NewPackOrder returns an order that sorts up to batchSize items at once, and calls pass for each.
func NewPackOrder[T any](rep repo.DirectRepository, batchSize int, pass func(context.Context, T) error) *PackOrder[T] {
	return &PackOrder[T]{rep: rep, batchSize: batchSize, pass: pass}
}

// Add adds an item whose data is the given object. A large file is passed on at once, and so is one
// that the index lacks: reading it reports the damage.
func (o *PackOrder[T]) Add(ctx context.Context, item T, data object.ID) error {
	id, _, isOneChunk := data.ContentID()
	if !isOneChunk {
		return o.pass(ctx, item)
	}

	info, err := o.rep.ContentInfo(ctx, id)
	if err != nil || info.OriginalLength >= LargeFileSize {
		return o.pass(ctx, item)
	}

	o.batch = append(o.batch, placed[T]{item, info.PackBlobID, info.PackOffset / spanSize})
	if len(o.batch) < o.batchSize {
		return nil
	}

	return o.Flush(ctx)
}

// Flush passes on all items that are waiting. It does nothing if o is nil.
func (o *PackOrder[T]) Flush(ctx context.Context) error {
	if o == nil {
		return nil
	}

	batch := o.batch
	o.batch = nil

	slices.SortStableFunc(batch, func(a, b placed[T]) int {
		return cmp.Or(cmp.Compare(a.pack, b.pack), cmp.Compare(a.span, b.span))
	})

	for _, p := range batch {
		if err := o.pass(ctx, p.item); err != nil {
			return err
		}
	}

	return nil
}
