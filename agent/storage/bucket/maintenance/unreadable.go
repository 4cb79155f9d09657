package maintenance

import (
	"context"
	"errors"
	"io"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// unreadableRounds is how often an object must fail right after another one was read. After a single round, the
// cause could be an outage that has just ended and begun again.
const unreadableRounds = 3

// IsUnreadable reports whether a download has failed because the provider can't read that object. It returns false
// for an outage, and for all other errors.
func (w *Worker) IsUnreadable(ctx context.Context, o index.Object, failure error) bool {
	return w.isUnreadable(s3.WithAccount(ctx, o.Namespace), o.Key(), w.versionID(o), failure)
}

// isUnreadable reads the store's object and the failed byte in turns. It asks for a single byte, so that a proxy
// which drops large answers doesn't make all packs count as lost.
func (w *Worker) isUnreadable(ctx context.Context, key, versionID string, failure error) bool {
	failed, ok := errors.AsType[*s3.Error](failure)
	if !ok || !errors.Is(failure, s3.ErrUnreadable) {
		return false
	}

	once := s3.WithPatience(ctx, s3.Patience{RetryFor: s3.NoRetry})
	for range unreadableRounds {
		if w.readByte(once, storeKey, "", 0) != nil {
			return false
		}
		if err := w.readByte(once, key, versionID, failed.Offset); !errors.Is(err, s3.ErrUnreadable) {
			return false
		}
	}

	return true
}

func (w *Worker) readByte(ctx context.Context, key, versionID string, offset int64) error {
	body, _, err := w.client.Get(ctx, key, versionID, offset, 1)
	if err != nil {
		return err
	}
	defer body.Close()

	_, err = io.CopyN(io.Discard, body, 1)

	return err
}
