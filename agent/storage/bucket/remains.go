package bucket

import (
	"bytes"
	"context"
	"io"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// Remains implements [backend.Backend]. It returns what is left of a lost blob whose object still exists,
// without verifying it. The parts that the provider can't read are zeros.
func (s *Store) Remains(ctx context.Context, ns, name string, offset, length int64) (io.ReadCloser, error) {
	if err := backend.CheckNames(ns, name); err != nil {
		return nil, err
	}

	o, found, err := s.index.Current(ns, name)
	if err != nil {
		return nil, s.classify(err)
	}

	hasRemains := o.Lost != "" && !o.IsMissing()
	if !found || !hasRemains {
		return nil, missingError(name)
	}

	ctx = s.requestContext(ctx, ns)
	if o.Lost == index.Unreadable && offset < o.Size {
		return s.salvage(ctx, o, offset, min(length, o.Size-offset)), nil
	}

	var body io.ReadCloser
	head, err := s.client.Head(ctx, o.Key(), s.versionID(o))
	if err == nil && offset < head.Size {
		body, _, err = s.client.Get(ctx, o.Key(), s.versionID(o), offset, min(length, head.Size-offset))
	}

	switch {
	case s3.IsOutage(err):
		return nil, s.classify(err)
	case body == nil:
		return nil, missingError(name)
	}

	return body, nil
}

// holeSize is the unit in which unreadable parts are skipped. MinIO loses data in blocks of that size.
const holeSize = 1 << 20

// salvager reads a range of an object that the provider can read only in part.
type salvager struct {
	store  *Store
	object index.Object
	ctx    context.Context //nolint:containedctx // Read has no context parameter

	position, end int64
	part          bytes.Reader
}

func (s *Store) salvage(ctx context.Context, o index.Object, offset, length int64) io.ReadCloser {
	return io.NopCloser(&salvager{
		store:    s,
		object:   o,
		ctx:      s3.WithPatience(ctx, s3.Patience{RetryFor: s3.NoRetry}), // the damage is known, so waiting is useless
		position: offset,
		end:      offset + length,
	})
}

func (r *salvager) Read(buffer []byte) (int, error) {
	if r.part.Len() == 0 && r.position < r.end {
		part, err := r.nextPart()
		if err != nil {
			return 0, r.store.classify(err)
		}

		r.part.Reset(part)
		r.position += int64(len(part))
	}

	return r.part.Read(buffer)
}

// nextPart returns at least one byte, and at most those up to the next multiple of holeSize.
func (r *salvager) nextPart() ([]byte, error) {
	s, o := r.store, r.object
	part := make([]byte, min(holeSize-r.position%holeSize, r.end-r.position))

	body, _, err := s.client.Get(r.ctx, o.Key(), s.versionID(o), r.position, int64(len(part)))
	if err == nil {
		defer body.Close()

		var n int
		if n, err = io.ReadFull(body, part); n > 0 {
			return part[:n], nil
		}
	}

	if s.worker.IsUnreadable(r.ctx, o, err) {
		return part, nil
	}

	return nil, err
}
