package kopia

import (
	"bytes"
	"cmp"
	"context"
	"crypto/aes"
	"errors"
	"io"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/content"

	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
)

// salvager stores the contents of lost packs again that can still be read somewhere.
type salvager struct {
	repo.DirectRepositoryWriter
	lost map[kopiablob.ID]bool
	// rescue reads a content in the first context and stores it in the second, if it is intact and still lost.
	rescue func(reading, writing context.Context, c content.Info) error
}

// salvage must come first in a prune, which deletes the older packs.
func salvage(ctx context.Context, w repo.DirectRepositoryWriter, copies *blob.Copies) error {
	lost, err := lostPacks(ctx, w, content.IterateOptions{IncludeDeleted: true})
	if err != nil || len(lost) == 0 {
		return err
	}

	return salvagePacks(ctx, w, copies, lost)
}

func salvagePacks(
	ctx context.Context, w repo.DirectRepositoryWriter, copies *blob.Copies, lost map[kopiablob.ID]bool,
) error {
	writer := &repairWriter{DirectRepositoryWriter: w, lostPackIDs: lost}
	write := newRepairManager(writer, w.ContentManager().WriteContent).WriteContent
	decrypt := w.ContentReader().ContentFormat().Encryptor().Decrypt

	s := salvager{w, lost, func(reading, writing context.Context, c content.Info) error {
		current, err := w.ContentInfo(writing, c.ContentID)
		if err == nil && lost[current.PackBlobID] {
			if data, err := readContent(reading, w.BlobReader(), c, decrypt); err == nil {
				_, err = write(writing, data, c.ContentID.Prefix(), c.CompressionHeaderID)
				return err
			}
		}

		return cmp.Or(provider.OperationOf(writing).Err(), context.Cause(writing)) // an outage is no damage
	}}

	if err := s.fromOlderPacks(ctx); err != nil {
		return err
	}

	return cmp.Or(s.fromRemains(ctx, copies), provider.OperationOf(ctx).Err())
}

// fromOlderPacks reads the packs out of which an earlier prune has moved the contents.
func (s salvager) fromOlderPacks(ctx context.Context) error {
	older, err := s.olderPacks(ctx)
	for _, pack := range older {
		// Each pack ends with a list of its contents. A damaged one has nothing to offer.
		contents, _ := s.ContentManager().RecoverIndexFromPackBlob(ctx, pack.BlobID, pack.Length, false)
		for _, old := range contents {
			if err == nil && old.PackBlobID == pack.BlobID {
				err = s.rescue(ctx, ctx, old)
			}
		}
	}

	return err
}

// olderPacks returns the packs of which a tenth or more is not in use. A prune doesn't move recently changed
// contents, so the index may still refer to such a pack.
func (s salvager) olderPacks(ctx context.Context) (all []kopiablob.Metadata, err error) {
	used := make(map[kopiablob.ID]int64)
	err = s.ContentReader().IterateContents(ctx, content.IterateOptions{}, func(c content.Info) error {
		used[c.PackBlobID] += int64(c.PackedLength)
		return nil
	})

	for _, prefix := range content.PackBlobIDPrefixes {
		err = cmp.Or(err, s.BlobReader().ListBlobs(ctx, prefix, func(pack kopiablob.Metadata) error {
			if used[pack.BlobID] <= pack.Length/10*9 {
				all = append(all, pack)
			}
			return nil
		}))
	}

	return all, provider.Classify(err)
}

// fromRemains reads what is left of the lost packs, in any copy.
func (s salvager) fromRemains(ctx context.Context, copies *blob.Copies) error {
	reading := blob.WithRemains(blob.WithCopies(ctx, copies), true)
	hasRemains := make(map[kopiablob.ID]bool)
	for pack := range s.lost {
		hasRemains[pack] = s.BlobReader().GetBlob(reading, pack, 0, 1, new(probe)) == nil
	}

	return s.ContentReader().IterateContents(ctx, content.IterateOptions{}, func(c content.Info) error {
		if !hasRemains[c.PackBlobID] {
			return nil
		}
		return s.rescue(reading, ctx, c)
	})
}

// probe takes the first byte of a pack.
type probe struct{ bytes.Buffer }

func (p *probe) Length() int { return p.Len() }

// buffer is kopia's buffer W with the data B. Both types are internal, so the compiler has to infer them.
type buffer[W, B any] interface {
	*W
	io.Writer
	Reset()
	Length() int
	Bytes() B
	ToByteSlice() []byte
}

// readContent reads and authenticates a content at the given place, whatever the index says.
func readContent[W, B any, P buffer[W, B]](
	ctx context.Context, packs kopiablob.Reader, c content.Info, decrypt func(B, []byte, P) error,
) (data B, err error) {
	stored, plain := P(new(W)), P(new(W))
	defer stored.Reset()

	hash := c.ContentID.Hash()
	ctx = blob.WithCheck(ctx, func() error {
		plain.Reset()
		return decrypt(stored.Bytes(), hash[len(hash)-aes.BlockSize:], plain)
	})

	err = packs.GetBlob(ctx, c.PackBlobID, int64(c.PackOffset), int64(c.PackedLength), stored)
	if err != nil || c.CompressionHeaderID == 0 {
		return plain.Bytes(), err
	}

	method, compressed := compression.ByHeaderID[c.CompressionHeaderID], plain.ToByteSlice()
	if method == nil {
		return data, errors.ErrUnsupported
	}

	plain.Reset()
	err = method.Decompress(plain, bytes.NewReader(compressed), true)

	return plain.Bytes(), err
}
