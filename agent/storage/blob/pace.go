package blob

import (
	"context"
	"io"
)

// Pacer limits the upload rate. It waits until at least one byte may be sent and returns how
// many, up to limit. It is safe for concurrent use.
type Pacer func(ctx context.Context, limit int) (int, error)

type pacerKey struct{}

// WithPacer returns a context whose uploads are limited by the pacer.
func WithPacer(ctx context.Context, p Pacer) context.Context {
	return context.WithValue(ctx, pacerKey{}, p)
}

// paced limits the read rate of content with the context's pacer, if there is one.
func paced(ctx context.Context, content io.ReadCloser) io.ReadCloser {
	if p, ok := ctx.Value(pacerKey{}).(Pacer); ok {
		return &pacedReader{content, ctx, p}
	}
	return content
}

type pacedReader struct {
	io.ReadCloser
	ctx  context.Context //nolint:containedctx // Read has no context parameter
	pace Pacer
}

func (s *pacedReader) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}

	n, err := s.pace(s.ctx, len(p))
	if err != nil {
		return 0, err
	}

	return s.ReadCloser.Read(p[:n])
}
