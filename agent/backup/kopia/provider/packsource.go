package provider

import (
	"context"

	kopiablob "github.com/kopia/kopia/repo/blob"

	"bcm/agent/backup/readahead"
	"bcm/agent/backup/spool"
	"bcm/agent/backup/volume"
)

type uncachedKey struct{}

// PackSource returns the source from which the operation of ctx reads ahead. It bypasses the cache of segments.
func PackSource(ctx context.Context, blobs kopiablob.Reader) readahead.Source {
	return readahead.Source{
		Volumes:  volume.CountReadable(ctx),
		SpoolDir: OperationOf(ctx).spoolDir,
		Fetch: func(ctx context.Context, r readahead.Range, to *spool.Buffer) (origin string, err error) {
			ctx = context.WithValue(volume.WithOrigin(ctx, &origin), uncachedKey{}, true)
			err = blobs.GetBlob(ctx, kopiablob.ID(r.Pack), r.Offset, r.Length, to)
			return origin, err
		},
	}
}
