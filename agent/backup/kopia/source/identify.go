package source

import (
	"context"
	"io"

	"github.com/kopia/kopia/repo"
	kopiacompression "github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/hashing"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/tree"
)

// contentHasher calculates the ID that a content would have in a repository, without storing it. B
// is the type of the data; it is internal to kopia, so the compiler has to infer it.
type contentHasher[B any] struct {
	content.Reader
	hash func(output []byte, data B) []byte
}

func newContentHasher[B any](r content.Reader, hash func([]byte, B) []byte) contentHasher[B] {
	return contentHasher[B]{r, hash}
}

// WriteContent returns the ID of a content.
func (i contentHasher[B]) WriteContent(
	_ context.Context,
	data B,
	prefix content.IDPrefix,
	_ kopiacompression.HeaderID,
) (content.ID, error) {
	return content.IDFromHash(prefix, i.hash(nil, data))
}

// PrefetchContents does nothing.
func (contentHasher[B]) PrefetchContents(context.Context, []content.ID, string) []content.ID {
	return nil
}

// ObjectIDFunc calculates the object ID that some content would have in place of an entry, without
// storing it. For an entry that was stored in ranges, other content may also cause an error.
type ObjectIDFunc func(content io.Reader, e *tree.Entry) (object.ID, error)

// NewObjectIDFunc returns the function for a repository.
func NewObjectIDFunc(ctx context.Context, rep repo.DirectRepository) (ObjectIDFunc, error) {
	hash, err := hashing.CreateHashFunc(rep.ContentReader().ContentFormat())
	if err != nil {
		return nil, err
	}

	objects, err := object.NewObjectManager(ctx, newContentHasher(rep.ContentReader(), hash), rep.ObjectFormat(), nil)
	if err != nil {
		return nil, err
	}

	inOnePiece := func(r io.Reader, e *tree.Entry) (object.ID, error) {
		out := objects.NewWriter(ctx, FileOptions(e.Attributes.Splitter))
		defer func() { _ = out.Close() }()
		if _, err := io.Copy(out, r); err != nil {
			return object.EmptyID, err
		}

		return out.Result()
	}

	return func(r io.Reader, e *tree.Entry) (object.ID, error) {
		var ids []object.ID
		for at, size := int64(0), e.Attributes.RangeBytes; size > 0 && at+size < e.FileSize; at += size {
			id, err := inOnePiece(io.LimitReader(r, size), e)
			if err != nil {
				return id, err
			}
			ids = append(ids, id)
		}

		last, err := inOnePiece(r, e)
		if err != nil {
			return last, err
		}

		return objects.Concatenate(ctx, append(ids, last), compression)
	}, nil
}
