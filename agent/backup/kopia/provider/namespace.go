package provider

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"bcm/agent/backup"
	wire "bcm/agent/storage/blob"

	kblob "github.com/kopia/kopia/repo/blob"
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
	kblob.AddSupportedStorage(storageKind, connection{},
		func(ctx context.Context, _ *connection, _ bool) (kblob.Storage, error) {
			if st, ok := ctx.Value(storageKey{}).(kblob.Storage); ok {
				return st, nil
			}
			return nil, errNoStorage
		})
}

// WithStorage returns a context in which kopia opens a repository on st.
func WithStorage(ctx context.Context, st kblob.Storage) context.Context {
	return context.WithValue(ctx, storageKey{}, st)
}

// Namespace makes a namespace of the storage usable as kopia's storage.
type Namespace struct {
	kblob.DefaultProviderImplementation
	client   *wire.Client
	name     string
	segments *segments
	readOnly bool
}

var _ kblob.Storage = (*Namespace)(nil)

// NewNamespace returns the namespace of a repository. It keeps up to the given number of MiB of
// the packs that were read last in memory.
func NewNamespace(r backup.Repo, opt wire.Options, pieces int) (*Namespace, error) {
	opt.AsOf = r.AsOf
	client, err := wire.NewClient(r.HTTP, r.URLs, r.Namespace, opt)
	if err != nil {
		return nil, err
	}

	return &Namespace{
		client:   client,
		segments: newSegments(client, pieces),
		name:     "namespace " + r.Namespace,
		readOnly: !r.AsOf.IsZero(),
	}, nil
}

// body lets the client read from kopia's buffer.
type body struct{ kblob.Bytes }

func (b body) Open() io.ReadCloser { return b.Reader() }

// GetBlob reads a blob or a part of one.
func (s *Namespace) GetBlob(
	ctx context.Context,
	id kblob.ID,
	offset, length int64,
	out kblob.OutputBuffer,
) (err error) {
	defer Recover(ctx, &err)

	if s.segments.want(string(id), length) {
		err = s.segments.get(ctx, string(id), offset, length, out)
	} else {
		err = s.client.Get(ctx, string(id), offset, length, out)
	}

	OperationOf(ctx).note(err)
	return ofKopia(err)
}

// GetMetadata returns the size and time of a blob.
func (s *Namespace) GetMetadata(ctx context.Context, id kblob.ID) (_ kblob.Metadata, err error) {
	defer Recover(ctx, &err)

	info, err := s.client.Stat(ctx, string(id))
	OperationOf(ctx).note(err)
	if err != nil {
		return kblob.Metadata{}, ofKopia(err)
	}

	return metadata(info), nil
}

// ListBlobs calls cb for each blob with the prefix.
func (s *Namespace) ListBlobs(ctx context.Context, prefix kblob.ID, cb func(kblob.Metadata) error) (err error) {
	defer Recover(ctx, &err)

	err = s.client.List(ctx, string(prefix), func(info wire.Info) error { return cb(metadata(info)) })
	OperationOf(ctx).note(err)
	return err
}

// PutBlob stores a blob. It succeeds if the blob already exists with the same content. Any
// other failure ends the operation.
func (s *Namespace) PutBlob(ctx context.Context, id kblob.ID, data kblob.Bytes, opts kblob.PutOptions) (err error) {
	defer Recover(ctx, &err)

	switch {
	case opts.HasRetentionOptions():
		return kblob.ErrUnsupportedPutBlobOption
	case !opts.SetModTime.IsZero():
		return kblob.ErrSetTimeUnsupported
	}

	info, err := s.client.Put(ctx, string(id), body{data}, wire.Replaceable(string(id)))
	if err == nil && opts.GetModTime != nil {
		*opts.GetModTime = info.Created
	}
	if err != nil && !errors.Is(err, wire.ErrExists) {
		OperationOf(ctx).Fail(err)
	}

	return ofKopia(err)
}

// DeleteBlob deletes a blob if the current operation may do so. If the storage refuses because
// the blob is too young, DeleteBlob still succeeds: an error would stop kopia's maintenance, and
// a later maintenance will find the blob again.
func (s *Namespace) DeleteBlob(ctx context.Context, id kblob.ID) (err error) {
	defer Recover(ctx, &err)

	o := OperationOf(ctx)
	if err := o.mayDelete(string(id)); err != nil {
		return err
	}

	err = s.client.Delete(ctx, string(id))
	if errors.Is(err, wire.ErrYoung) {
		o.kept()
		return nil
	}

	if err != nil {
		o.Fail(err)
		return ofKopia(err)
	}

	o.deleted(string(id))
	return nil
}

// Lost returns the packs that the storage has lost.
func (s *Namespace) Lost(ctx context.Context) ([]kblob.ID, error) {
	all, err := s.client.ListAll(ctx)
	if err != nil {
		return nil, Classify(err)
	}

	var lost []kblob.ID
	for _, i := range all {
		if i.Lost && (strings.HasPrefix(i.Name, "p") || strings.HasPrefix(i.Name, "q")) {
			lost = append(lost, kblob.ID(i.Name))
		}
	}

	return lost, nil
}

// Forget empties the memory of packs, so that the next reads return what the storage has now.
func (s *Namespace) Forget() { s.segments.forget() }

// Skew returns how far the storage's clock was ahead of this node's in the last response.
func (s *Namespace) Skew() time.Duration { return s.client.Skew() }

// ConnectionInfo returns only the storage type, because kopia writes it to a file.
func (s *Namespace) ConnectionInfo() kblob.ConnectionInfo {
	return kblob.ConnectionInfo{Type: storageKind, Config: &connection{}}
}

// DisplayName returns the storage's name for kopia's messages.
func (s *Namespace) DisplayName() string { return s.name }

// IsReadOnly reports whether the storage is read-only.
func (s *Namespace) IsReadOnly() bool { return s.readOnly }

func metadata(info wire.Info) kblob.Metadata {
	return kblob.Metadata{
		BlobID:    kblob.ID(info.Name),
		Length:    info.Size,
		Timestamp: info.Created,
	}
}
