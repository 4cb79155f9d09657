package storage

import (
	"context"
	"errors"
	"io"
	"time"

	"bcm/agent/storage/blob"
)

// Backend stores blobs in namespaces. [Server] and [Role] need nothing else of it. [Store], which
// uses a directory, is the first implementation; storagetest.TestBackend tests any.
//
// A blob that Put has accepted is durable. It is visible as a whole or not at all, and never
// changes, except for [Offer.Replace]. Errors wrap those of package blob. All methods are safe
// for concurrent use.
type Backend interface {
	// Put stores a blob of exactly o.Size bytes.
	Put(o Offer, body io.Reader) (blob.Info, error)
	// GetAsOf opens a blob as it was at a time, or as it is now if that is zero.
	GetAsOf(ns, name string, asOf time.Time) (*Reader, error)
	// List returns the blobs whose names begin with prefix, sorted by name, as of a time.
	List(ns, prefix string, asOf time.Time) ([]blob.Info, error)
	// Delete removes a blob that has reached the minimum age, or any with anyAge.
	Delete(ns, name string, anyAge bool) error

	// Stored returns the space that a namespace uses.
	Stored(ns string) NamespaceUsage
	// Lost returns the sorted names of blobs that should exist but can't be read.
	Lost(ns string) []string
	// GiveUp makes the backend no longer expect the given lost blobs. It skips those that are
	// back, and returns the number of the others.
	GiveUp(ctx context.Context, ns string, names []string, t Throttle) (int64, error)
	// Scrub reads all blobs of a namespace and compares them with their checksums. Damaged and
	// missing ones count as lost afterwards. An interrupted scrub continues where it stopped
	// if it is started again for the same run.
	Scrub(ctx context.Context, ns, run string, t Throttle, progress func(done, all ScrubReport)) (ScrubReport, error)
}


// Reader is an open blob. It stays readable when the blob is deleted.
type Reader struct {
	io.ReadSeekCloser
	blob.Info
}

// stat returns the properties of a blob.
func stat(b Backend, ns, name string) (blob.Info, error) {
	r, err := b.GetAsOf(ns, name, time.Time{})
	if err != nil {
		return blob.Info{}, err
	}
	return r.Info, r.Close()
}

// isLost reports whether err means that a blob can't be read here.
func isLost(err error) bool {
	return errors.Is(err, blob.ErrMissing) || errors.Is(err, blob.ErrDamaged) || errors.Is(err, ErrCorrupt)
}
