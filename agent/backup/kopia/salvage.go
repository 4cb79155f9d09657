package kopia

import (
	"bytes"
	"cmp"
	"context"
	"crypto/aes"
	"errors"
	"io"
	"sync"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/content"

	"bcm/agent/backup/kopia/provider"
)

// salvage stores the contents of lost packs again that older packs still have. A prune moves contents to new
// packs, and only a later one deletes the old packs. So this must come first.
func salvage(ctx context.Context, w repo.DirectRepositoryWriter) error {
	lost, err := lostPacks(ctx, w, content.IterateOptions{IncludeDeleted: true}, nil)
	if err != nil || len(lost) == 0 {
		return err
	}

	unused, err := unusedPacks(ctx, w)
	if err != nil {
		return err
	}

	writer := &repairWriter{DirectRepositoryWriter: w, lostPackIDs: lost}
	write := newRepairManager(writer, w.ContentManager().WriteContent).WriteContent
	decrypt := w.ContentReader().ContentFormat().Encryptor().Decrypt

	for _, pack := range unused {
		// Each pack ends with a list of its contents. A damaged one has nothing to offer.
		contents, _ := w.ContentManager().RecoverIndexFromPackBlob(ctx, pack.BlobID, pack.Length, false)
		for _, old := range contents {
			current, err := w.ContentInfo(ctx, old.ContentID)
			if err != nil || !lost[current.PackBlobID] || old.PackBlobID != pack.BlobID {
				continue
			}

			if data, err := readContent(ctx, w.BlobReader(), old, decrypt); err == nil {
				if _, err := write(ctx, data, old.ContentID.Prefix(), old.CompressionHeaderID); err != nil {
					return err
				}
			}
		}
	}

	return cmp.Or(provider.OperationOf(ctx).Err(), context.Cause(ctx)) // a storage that is away is no damage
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

// buffer is kopia's buffer W with the data B. Both types are internal, so the compiler has to infer them.
type buffer[W, B any] interface {
	*W
	io.Writer
	Reset()
	Length() int
	Bytes() B
	ToByteSlice() []byte
}

// readContent reads and authenticates a content at a place that the index no longer has.
func readContent[W, B any, P buffer[W, B]](
	ctx context.Context, packs kopiablob.Reader, c content.Info, decrypt func(B, []byte, P) error,
) (data B, err error) {
	stored, plain := P(new(W)), P(new(W))
	defer stored.Reset()

	if err := packs.GetBlob(ctx, c.PackBlobID, int64(c.PackOffset), int64(c.PackedLength), stored); err != nil {
		return data, err
	}

	hash := c.ContentID.Hash()
	err = decrypt(stored.Bytes(), hash[len(hash)-aes.BlockSize:], plain)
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
