package bucket

import (
	"context"
	"io"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// Remains implements [backend.Backend]. It returns what is left of a lost blob whose object still exists,
// without verifying it.
func (s *Store) Remains(ctx context.Context, ns, name string, offset, length int64) (io.ReadCloser, error) {
	if err := backend.CheckNames(ns, name); err != nil {
		return nil, err
	}

	o, found, err := s.index.Current(ns, name)
	if err != nil {
		return nil, s.classify(err)
	}

	hasRemains := o.Lost != "" && o.Lost != index.Unreadable && !o.IsMissing()
	if !found || !hasRemains {
		return nil, missingError(name)
	}

	var body io.ReadCloser
	ctx = s.requestContext(ctx, ns)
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
