package backend

import (
	"context"
	"io"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Backend stores blobs in namespaces. [storage.Server] and [storage.Role] reach blobs only through
// this interface. [disk.Store] implements it with a directory and [bucket.Store] with an S3 bucket;
// storagetest.TestBackend tests any implementation.
//
// A blob that Put has accepted is durable. It is visible as a whole or not at all, and never
// changes, except for [Upload.Replace]. Errors wrap those of package blob. All methods are safe
// for concurrent use.
type Backend interface {
	// Put stores a blob of exactly o.Size bytes.
	Put(o Upload, body io.Reader) (blob.Info, error)
	// GetAsOf opens a blob as it was at a time, or as it is now if that is zero.
	GetAsOf(ns, name string, asOf time.Time) (*Reader, error)
	// Remains opens what is left of a lost blob, unverified: at most length bytes from offset on.
	Remains(ctx context.Context, ns, name string, offset, length int64) (io.ReadCloser, error)
	// List returns the blobs whose names begin with prefix, sorted by name, as of a time.
	List(ns, prefix string, asOf time.Time) ([]blob.Info, error)
	// Delete removes a blob that has reached the minimum age, or a blob of any age if anyAge is
	// set.
	Delete(ns, name string, anyAge bool) error
	// Expired returns the blobs of a namespace that lack only a permit to be destroyed.
	Expired(ns string) (Expired, error)

	// Stored returns the space that a namespace uses.
	Stored(ns string) NamespaceUsage
	// Lost returns the sorted names of blobs that should exist but can't be read.
	Lost(ns string) []string
	// AddLost records that a blob should exist, although it was lost before it got here. It changes nothing
	// if the blob is stored or lost already. A disk also keeps the remains, which may be empty.
	AddLost(ns, name string, remains []byte) error
	// GiveUp accepts the loss of the named blobs, so that Lost no longer lists them. A blob whose
	// file was restored is served again instead. GiveUp returns the number of blobs given up.
	GiveUp(ctx context.Context, ns string, names []string, t Throttle) (int64, error)
	// Scrub reads all blobs of a namespace, or a sample in a [FullScrubber], and compares them with
	// their checksums. Damaged and missing ones count as lost afterwards. An interrupted scrub
	// continues where it stopped if it is started again for the same run.
	Scrub(ctx context.Context, ns, run string, t Throttle, progress func(done, all ScrubReport)) (ScrubReport, error)
}

// Reader is an open blob. It stays readable when the blob is deleted.
type Reader struct {
	io.ReadSeekCloser
	blob.Info
}

// Prepare announces that length bytes from offset on will be read. A backend that fetches blobs from
// elsewhere requests only those, and reports a failure before a response has begun. Reads after
// Prepare end with ctx, and follow its [blob.FromMedium].
func (r *Reader) Prepare(ctx context.Context, offset, length int64) error {
	remote, ok := r.ReadSeekCloser.(interface {
		Prepare(ctx context.Context, offset, length int64) error
	})
	if !ok {
		return nil
	}

	return remote.Prepare(ctx, offset, length)
}

// Upload describes a blob to store.
type Upload struct {
	Namespace, Name string
	Size            int64
	Sum             [32]byte     // SHA-256 of the content
	QuickSum        *uint64      // its XXH64, if Sum is unknown until [Upload.Receive]
	Replace         bool         // replace an existing blob of that name
	Quota           int64        // maximum size of the namespace in bytes; 0 means unlimited
	Headroom        bool         // leave a tenth of the storage free; see [Upload.CheckHeadroom]
	Purpose         blob.Purpose // empty unless the upload helps to free space
	// Created is when the source of a copy stored the blob; zero means now.
	Created time.Time
}

// ScrubReport is the result of a scrub so far.
type ScrubReport struct {
	Blobs      int64    `json:"blobs"` // blobs read so far
	Bytes      int64    `json:"bytes"`
	Damaged    int64    `json:"found"`   // damaged or missing blobs
	StrayFiles int64    `json:"strays"`  // files that aren't blobs
	Problems   []string `json:"problem"` // describes the first damaged blobs and stray files
}

// AddProblem describes a problem with a blob, unless the report has [MaxProblems] already.
func (r *ScrubReport) AddProblem(name, why string) {
	if len(r.Problems) < MaxProblems {
		r.Problems = append(r.Problems, name+": "+why)
	}
}

// MaxProblems is the maximum number of problems in a report.
const MaxProblems = 50

// NamespaceUsage is the space used by one namespace.
type NamespaceUsage struct {
	Namespace string
	Blobs     int
	Used      int64
	Deleted   int64 // part of Used: deleted blobs that are still kept
	Lost      int
	Digest    fsm.Digest
	Reserved  int64 // uploads in progress
}
