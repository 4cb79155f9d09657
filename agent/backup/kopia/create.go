package kopia

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/format"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
)

// Create creates the repository. It consists of its key file alone, so it is never half created.
func (e *Engine) Create(ctx context.Context, r backup.Repo) error {
	_, ctx, end := provider.Start(ctx, r, 0)
	defer end()

	found, err := e.look(ctx, r)
	switch {
	case err != nil:
		return err
	case found.key != nil || r.Key.File != nil:
		return fmt.Errorf("%w: %s", backup.ErrExists, r.Namespace)
	case r.Key.HasBackups || len(found.blobs) > 0:
		return backup.ErrNoKey
	}

	key, err := newKeyFile(withLogger(ctx, e.opt.Log), r.Password)
	if err == nil && r.Key.Propose != nil {
		key, err = r.Key.Propose(ctx, key)
	}
	if err != nil {
		return provider.Classify(err)
	}

	err = found.store.WriteKey(ctx, key)
	if errors.Is(err, blob.ErrExists) {
		return fmt.Errorf("%w: %s", backup.ErrExists, r.Namespace)
	}

	return err
}

// newKeyFile returns the key file of a new repository. The simulation replaces it.
var newKeyFile = func(ctx context.Context, password string) ([]byte, error) {
	var key keyRecorder
	err := repo.Initialize(ctx, &key, newFormat(), password)

	return key.file, err
}

// keyRecorder is an empty storage that keeps the key file of a new repository. It drops kopia's lock
// settings, which have no effect here.
type keyRecorder struct {
	kopiablob.Storage // nil; kopia needs only the methods below
	file              []byte
}

// GetBlob finds no blob.
func (*keyRecorder) GetBlob(context.Context, kopiablob.ID, int64, int64, kopiablob.OutputBuffer) error {
	return kopiablob.ErrBlobNotFound
}

// PutBlob keeps the key file.
func (k *keyRecorder) PutBlob(
	_ context.Context, id kopiablob.ID, b kopiablob.Bytes, _ kopiablob.PutOptions,
) (err error) {
	if id == format.KopiaRepositoryBlobID {
		k.file, err = io.ReadAll(b.Reader())
	}
	return err
}
