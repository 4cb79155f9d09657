package kopia

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"

	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
)

// maxNewIndexes is how many index blobs a backup fetches, one after the other, to avoid a pass over all contents.
const maxNewIndexes = 8

// packSizes has the least size of each pack that some contents need.
type packSizes map[kopiablob.ID]int64

func (need packSizes) add(c content.Info) {
	need[c.PackBlobID] = max(need[c.PackBlobID], int64(c.PackOffset)+int64(c.PackedLength))
}

// packsOfContents passes over the index. The contents are added to indexed, which may be nil.
func packsOfContents(
	ctx context.Context, rep repo.DirectRepository, filter content.IterateOptions, indexed *contentSet,
) (packSizes, error) {
	need := packSizes{}
	err := rep.ContentReader().IterateContents(ctx, filter, func(c content.Info) error {
		indexed.add(c)
		need.add(c)

		return nil
	})

	return need, provider.ClassifyRead(err)
}

// areIn reports whether a listing has all packs in full.
func (need packSizes) areIn(listing []blob.Info) bool {
	found := 0
	for _, stored := range listing {
		size, isNeeded := need[kopiablob.ID(stored.Name)]
		if isNeeded && !stored.Lost && stored.Size >= size {
			found++
		}
	}

	return found == len(need)
}

// neededPacks says which packs some index blobs refer to. These never change, so a backup need only read the new ones.
type neededPacks struct {
	indexes map[string]bool // with the markers that say which of them count
	sizes   packSizes
}

// newNeededPacks keeps the result of a pass over all contents. The listing must be from before the index was read.
func newNeededPacks(sizes packSizes, listing []blob.Info) *neededPacks {
	n := &neededPacks{indexes: map[string]bool{}, sizes: sizes}
	for _, stored := range listing {
		if strings.HasPrefix(stored.Name, provider.IndexPrefix) {
			n.indexes[stored.Name] = true
		}
	}

	return n
}

// after returns what the index blobs of a later listing need. It returns nil in any doubt, also if n is nil.
func (n *neededPacks) after(ctx context.Context, rep repo.DirectRepository, listing []blob.Info) *neededPacks {
	if n == nil || slices.ContainsFunc(listing, func(b blob.Info) bool { return b.Lost }) {
		return nil
	}

	now := newNeededPacks(maps.Clone(n.sizes), listing)

	var added []string
	for name := range now.indexes {
		if !n.indexes[name] {
			added = append(added, name)
		}
	}

	hasAllEarlier := len(now.indexes)-len(added) == len(n.indexes)
	isOfPrune := func(name string) bool { return !strings.HasPrefix(name, provider.NewIndexPrefix) }
	if !hasAllEarlier || len(added) > maxNewIndexes || slices.ContainsFunc(added, isOfPrune) {
		return nil
	}

	for _, name := range added {
		if now.sizes.addIndex(ctx, rep, kopiablob.ID(name)) != nil {
			return nil
		}
	}

	return now
}

// addIndex adds the contents of an index blob.
func (need packSizes) addIndex(ctx context.Context, rep repo.DirectRepository, id kopiablob.ID) error {
	var stored blobBuffer
	if err := rep.BlobReader().GetBlob(ctx, id, 0, -1, &stored); err != nil {
		return err
	}

	data := emptyDataFor(content.ParseIndexBlob)
	data.Slices = [][]byte{stored.Bytes()}

	contents, err := content.ParseIndexBlob(id, data, rep.ContentReader().ContentFormat())
	for _, c := range contents {
		need.add(c)
	}

	return err
}

// emptyDataFor lets the compiler infer a type that only kopia can name.
func emptyDataFor[B, C any](func(kopiablob.ID, B, C) ([]content.Info, error)) (b B) { return b }

type blobBuffer struct{ bytes.Buffer }

func (b *blobBuffer) Length() int { return b.Len() }
