package provider

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	kopiablob "github.com/kopia/kopia/repo/blob"

	"bcm/agent/backup"
	"bcm/agent/backup/bottleneck"
	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
)

// storageKind is the name of our storage type in kopia.
const storageKind = "bcm"

// connection is the storage configuration in kopia's configuration file. It is empty.
type connection struct{}

type storageKey struct{}

// errNoStorage is returned when kopia opens a repository with a context that lacks the storage.
var errNoStorage = errors.New("kopia: no storage in the context")

// kopia keeps the storage types in a map without a lock, so this must happen in init.
func init() {
	kopiablob.AddSupportedStorage(storageKind, connection{},
		func(ctx context.Context, _ *connection, _ bool) (kopiablob.Storage, error) {
			if st, ok := ctx.Value(storageKey{}).(kopiablob.Storage); ok {
				return st, nil
			}
			return nil, errNoStorage
		})
}

// WithStorage returns a context in which kopia opens a repository on st.
func WithStorage(ctx context.Context, st kopiablob.Storage) context.Context {
	return context.WithValue(ctx, storageKey{}, st)
}

// Namespace makes the volumes of a repository usable as kopia's storage.
type Namespace struct {
	kopiablob.DefaultProviderImplementation
	client   *volume.Router
	name     string
	segments *segmentCache
	readOnly bool
}

var _ kopiablob.Storage = (*Namespace)(nil)

// NewNamespace returns the namespace of a repository. It keeps up to the given number of MiB of
// the packs that were read last in memory.
func NewNamespace(r backup.Repo, opt blob.Options, cacheMiB int) (*Namespace, error) {
	opt.AsOf = r.AsOf
	first, err := blob.NewClient(r.HTTP, r.URLs, r.Namespace, opt)
	if err != nil {
		return nil, err
	}

	client := volume.NewRouter(first, r.Namespace, opt)
	segments, err := newSegmentCache(client, cacheMiB)

	return &Namespace{
		client:   client,
		segments: segments,
		name:     "namespace " + r.Namespace,
		readOnly: !r.AsOf.IsZero(),
	}, err
}

// body lets the storage client read a blob from kopia's buffer.
type body struct{ kopiablob.Bytes }

func (b body) Open() io.ReadCloser { return b.Reader() }

// GetBlob reads a blob or a part of one.
func (s *Namespace) GetBlob(
	ctx context.Context,
	id kopiablob.ID,
	offset, length int64,
	out kopiablob.OutputBuffer,
) (err error) {
	defer Recover(ctx, &err)

	defer bottleneck.Of(ctx).During(bottleneck.Storage)()
	if trash, ok := ctx.Value(trashKey{}).(*blob.Client); ok {
		return trash.Get(ctx, string(id), offset, length, out)
	}
	if err := awaitPacks(ctx, id); err != nil {
		return err
	}

	if s.segments.shouldCache(string(id), length) && !blob.HasCheck(ctx) && ctx.Value(uncachedKey{}) == nil {
		err = s.segments.get(ctx, string(id), offset, length, out)
	} else {
		err = s.client.Get(ctx, string(id), offset, length, out)
	}

	OperationOf(ctx).failIfPermanent(err)
	return toKopiaError(err)
}

// awaitPacks waits for the operation's own uploads before it looks at data packs.
func awaitPacks(ctx context.Context, prefix kopiablob.ID) error {
	if prefix == "" || volume.IsPack(string(prefix)) {
		return OperationOf(ctx).awaitUploads()
	}
	return nil
}

// GetMetadata returns the size and time of a blob.
func (s *Namespace) GetMetadata(ctx context.Context, id kopiablob.ID) (_ kopiablob.Metadata, err error) {
	defer Recover(ctx, &err)

	if err := awaitPacks(ctx, id); err != nil {
		return kopiablob.Metadata{}, err
	}

	info, err := s.client.Stat(ctx, string(id))
	OperationOf(ctx).failIfPermanent(err)
	if err != nil {
		return kopiablob.Metadata{}, toKopiaError(err)
	}

	return metadata(info), nil
}

// ListBlobs calls cb for each blob with the prefix.
func (s *Namespace) ListBlobs(ctx context.Context, prefix kopiablob.ID, cb func(kopiablob.Metadata) error) (err error) {
	defer Recover(ctx, &err)

	defer bottleneck.Of(ctx).During(bottleneck.Storage)()
	if err := awaitPacks(ctx, prefix); err != nil {
		return err
	}

	err = OperationOf(ctx).indexGuard.list(ctx, s, string(prefix), func(info blob.Info) error {
		return cb(metadata(info))
	})

	OperationOf(ctx).failIfPermanent(err)
	return err
}

// PutBlob stores a blob. It succeeds if the blob already exists with the same content. Any
// other failure ends the operation.
func (s *Namespace) PutBlob(
	ctx context.Context,
	id kopiablob.ID,
	data kopiablob.Bytes,
	opts kopiablob.PutOptions,
) (err error) {
	defer Recover(ctx, &err)

	switch {
	case opts.HasRetentionOptions():
		return kopiablob.ErrUnsupportedPutBlobOption
	case !opts.SetModTime.IsZero():
		return kopiablob.ErrSetTimeUnsupported
	}

	defer bottleneck.Of(ctx).During(bottleneck.Storage)()
	send := func(ctx context.Context, pack blob.Body) error {
		_, err := s.client.Put(ctx, string(id), pack, false)
		return err
	}

	switch o := OperationOf(ctx); {
	case volume.IsPack(string(id)):
		if opts.GetModTime == nil && o.startUpload(data, send) {
			return o.Err()
		}
	case strings.HasPrefix(string(id), "q"): // nobody finds a pack of directories without an index
	default:
		if err := o.awaitUploads(); err != nil {
			return err
		}
	}

	info, err := s.client.Put(ctx, string(id), body{data}, blob.IsReplaceable(string(id)))
	if errors.Is(err, blob.ErrExists) && strings.HasPrefix(string(id), NewIndexPrefix) {
		return nil // the name of an index is a hash of its entries, so only the encryption differs
	}
	if err == nil && opts.GetModTime != nil {
		*opts.GetModTime = info.Created
	}
	if err != nil && !errors.Is(err, blob.ErrExists) {
		OperationOf(ctx).Fail(err)
	}

	return toKopiaError(err)
}

// LostPacks returns the packs that the storage has lost.
func (s *Namespace) LostPacks(ctx context.Context) ([]kopiablob.ID, error) {
	return s.LostBlobs(ctx, "p", "q")
}

// LostBlobs returns the lost blobs with one of the prefixes.
func (s *Namespace) LostBlobs(ctx context.Context, prefixes ...string) ([]kopiablob.ID, error) {
	all, err := s.client.ListAll(ctx)
	if err != nil {
		return nil, Classify(err)
	}

	var lost []kopiablob.ID
	for _, i := range all {
		if i.Lost && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(i.Name, p) }) {
			lost = append(lost, kopiablob.ID(i.Name))
		}
	}

	return lost, nil
}

// DropCache empties the in-memory cache of packs, so that the next reads return what the storage has now.
func (s *Namespace) DropCache() { s.segments.clear() }

// DoubtFirstCopy is like [blob.Client.DoubtFirstCopy].
func (s *Namespace) DoubtFirstCopy() { s.client.DoubtFirstCopy() }

// Skew returns the greatest difference between this node's clock and that of a storage.
func (s *Namespace) Skew(ctx context.Context) (time.Duration, error) { return s.client.Skew(ctx) }

// ConnectionInfo returns only the storage type, because kopia writes it to a file.
func (s *Namespace) ConnectionInfo() kopiablob.ConnectionInfo {
	return kopiablob.ConnectionInfo{Type: storageKind, Config: &connection{}}
}

// DisplayName returns the storage's name for kopia's messages.
func (s *Namespace) DisplayName() string { return s.name }

// IsReadOnly reports whether the storage is read-only.
func (s *Namespace) IsReadOnly() bool { return s.readOnly }

func metadata(info blob.Info) kopiablob.Metadata {
	return kopiablob.Metadata{
		BlobID:    kopiablob.ID(info.Name),
		Length:    info.Size,
		Timestamp: info.Created,
	}
}
