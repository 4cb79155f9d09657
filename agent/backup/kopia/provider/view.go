package provider

import (
	"bytes"
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/format"

	"bcm/agent/backup/bottleneck"
	"bcm/agent/storage/blob"
)

// View is a namespace as an open repository sees it. It doesn't depend on the small blobs whose loss
// would make kopia refuse or overlook all data: the key file, the lock settings and the epoch markers.
type View struct {
	*Namespace
	key    []byte
	joiner *IndexJoiner

	HideIndexes atomic.Bool // listings have no index blobs
	hidden      sync.Map    // names of blobs that listings leave out
	watermark   watermarkClock
}

// NewView returns the view of a namespace with a key file.
func NewView(s *Namespace, key []byte, joiner *IndexJoiner) *View {
	return &View{Namespace: s, key: key, joiner: joiner}
}

// Hide leaves a blob out of all listings. It returns false if it was hidden already.
func (v *View) Hide(name string) bool {
	_, wasHidden := v.hidden.LoadOrStore(name, true)
	return !wasHidden
}

// GetBlob reads a blob or a part of one.
func (v *View) GetBlob(ctx context.Context, id kopiablob.ID, offset, length int64, out kopiablob.OutputBuffer) error {
	switch id {
	case format.KopiaRepositoryBlobID: // kopia reads it only as a whole
		out.Reset()
		_, err := out.Write(v.key)

		return err
	case format.KopiaBlobCfgBlobID: // the storages lock blobs by their own settings
		return kopiablob.ErrBlobNotFound
	}

	err := v.Namespace.GetBlob(ctx, id, offset, length, out)
	if errors.Is(err, blob.ErrMissing) && strings.HasPrefix(string(id), IndexPrefix) {
		return MissingIndexError{Name: string(id)}
	}

	return err
}

// MissingIndexError says that a listed index has gone, or that its storage has just found it damaged. It is not kopia's
// own error for a missing blob, after which kopia would try its old listing for a minute.
type MissingIndexError struct{ Name string }

func (e MissingIndexError) Error() string { return "the index " + e.Name + " is missing or damaged" }

func (MissingIndexError) Unwrap() error { return blob.ErrMissing }

// PutBlob stores a blob, and tells the context's observer; see [WithObserver].
func (v *View) PutBlob(ctx context.Context, id kopiablob.ID, data kopiablob.Bytes, opts kopiablob.PutOptions) error {
	err := v.Namespace.PutBlob(ctx, id, data, opts)
	observe, ok := ctx.Value(observerKey{}).(func(string))
	if ok && err == nil {
		observe(string(id))
	}

	return err
}

type observerKey struct{}

// WithObserver returns a context in which a [View] calls observe with the name of each blob that it
// has stored, from any goroutine.
func WithObserver(ctx context.Context, observe func(name string)) context.Context {
	return context.WithValue(ctx, observerKey{}, observe)
}

// ListBlobs calls cb for each blob with the prefix.
func (v *View) ListBlobs(ctx context.Context, prefix kopiablob.ID, cb func(kopiablob.Metadata) error) (err error) {
	defer Recover(ctx, &err)

	isEpoch := strings.HasPrefix(string(prefix), NewIndexPrefix) && strings.HasSuffix(string(prefix), "_")
	if !isEpoch || !OperationOf(ctx).indexListing.isEnabled {
		return v.list(ctx, prefix, cb)
	}

	var listed []kopiablob.Metadata
	err = v.list(ctx, prefix, func(m kopiablob.Metadata) error {
		listed = append(listed, m)
		return nil
	})
	if err != nil {
		return err
	}

	for _, m := range v.joiner.shorten(string(prefix), listed) {
		if err := cb(m); err != nil {
			return err
		}
	}

	return nil
}

// list is like ListBlobs, but joins no indexes.
func (v *View) list(ctx context.Context, prefix kopiablob.ID, cb func(kopiablob.Metadata) error) error {
	if v.HideIndexes.Load() && strings.HasPrefix(string(prefix), IndexPrefix) {
		return nil
	}

	visit := func(m kopiablob.Metadata) error {
		_, isHidden := v.hidden.Load(string(m.BlobID))
		if !v.watermark.admit(string(m.BlobID)) || isHidden {
			return nil
		}
		return cb(m)
	}

	list := func() ([]blob.Info, error) { return v.listIndexes(ctx) }
	all, isShared, err := OperationOf(ctx).indexListing.get(string(prefix), list)
	if !isShared {
		if prefix != EpochMarkerPrefix {
			return v.Namespace.ListBlobs(ctx, prefix, visit)
		}
		all, err = list()
	}
	if err == nil && prefix == EpochMarkerPrefix {
		return v.listEpochMarkers(all, cb)
	}

	for _, info := range all {
		if err == nil && !info.Lost && strings.HasPrefix(info.Name, string(prefix)) {
			err = visit(metadata(info))
		}
	}

	return err
}

func (v *View) listIndexes(ctx context.Context) ([]blob.Info, error) {
	defer bottleneck.Of(ctx).During(bottleneck.Storage)()

	all, err := v.client.ListWithLost(ctx, IndexPrefix)
	OperationOf(ctx).failIfPermanent(err)

	return all, err
}

// EpochMarkerPrefix begins the names of the blobs with which a prune starts a new epoch.
const EpochMarkerPrefix = "xe"

// listEpochMarkers lists the markers, and makes up the newest one if other names show that it is
// missing. Without it, kopia would overlook the newer indexes. It would also write to an epoch that is
// compacted already, where nobody finds the index once the marker is back.
func (v *View) listEpochMarkers(all []blob.Info, cb func(kopiablob.Metadata) error) error {
	var newest blob.Info
	var lastKind string
	var epoch, marked, reached int
	for _, info := range all {
		if info.Lost && v.readOnly {
			continue // it may be newer than the time as of which the repository is read
		}

		// The listing is sorted, so the many indexes of one epoch need one look.
		kind, _, _ := strings.Cut(info.Name, "_")
		if kind != lastKind || !strings.HasPrefix(kind, NewIndexPrefix) {
			lastKind, epoch = kind, blob.EpochProvedBy(info.Name)
		}
		if epoch > reached {
			reached, newest = epoch, info
		}

		if strings.HasPrefix(info.Name, EpochMarkerPrefix) && !info.Lost {
			marked = max(marked, epoch)
			if err := cb(metadata(info)); err != nil {
				return err
			}
		}
	}

	if reached == marked {
		return nil
	}

	newest.Name = EpochMarkerPrefix + strconv.Itoa(reached)
	return cb(metadata(newest))
}

// Survey returns all blobs of all volumes, lost ones included. The storages compare such a listing with
// what they really have.
func (s *Namespace) Survey(ctx context.Context) ([]blob.Info, error) {
	defer bottleneck.Of(ctx).During(bottleneck.Storage)()

	all, err := s.client.ListAll(ctx)
	return all, Classify(err)
}

// ReadKey returns the storage's key file, nil if it is missing or empty.
func (s *Namespace) ReadKey(ctx context.Context) ([]byte, error) {
	defer bottleneck.Of(ctx).During(bottleneck.Storage)()

	var file bytes.Buffer
	err := s.client.Get(ctx, format.KopiaRepositoryBlobID, 0, -1, &file)
	if errors.Is(err, blob.ErrMissing) || err == nil && file.Len() == 0 {
		return nil, nil
	}

	return file.Bytes(), Classify(err)
}

// WriteKey stores the key file. The error wraps [blob.ErrExists] if the storage has another one.
func (s *Namespace) WriteKey(ctx context.Context, file []byte) error {
	_, err := s.client.Put(ctx, format.KopiaRepositoryBlobID, blob.Bytes(file), false)
	return Classify(err)
}
