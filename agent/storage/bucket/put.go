package bucket

import (
	"context"
	"fmt"
	"io"
	"os"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
)

// upload is a blob that has arrived in a temporary file.
type upload struct {
	backend.Upload
	file   *os.File
	blocks *blockSums
}

// object returns what is known about the upload's object before it is stored.
func (u *upload) object() index.Object {
	return index.Object{
		Namespace: u.Namespace,
		Name:      u.Name,
		Size:      u.Size,
		Sum:       u.Sum,
	}
}

// replaces reports whether the upload may take the place of a blob in use.
func replaces(o backend.Upload) bool { return o.Replace && !index.NeedsLock(o.Name) }

// Put implements [backend.Backend]. After [blob.ErrUnavailable], the blob may have been stored anyway, just as
// when a client doesn't receive the answer.
func (s *Store) Put(o backend.Upload, body io.Reader) (blob.Info, error) {
	if err := o.Check(); err != nil {
		return blob.Info{}, err
	}
	if err := s.waitWritable(); err != nil {
		return blob.Info{}, err
	}
	if info, err := s.checkNameFree(o); err != nil {
		return info, err
	}

	free, err := s.reserve(o)
	if err != nil {
		return blob.Info{}, err
	}

	u, err := s.receive(o, body)
	if err != nil {
		free()
		return blob.Info{}, backend.WrapDiskFull(err)
	}

	return s.commitInTime(u, func() {
		s.removeTemporary(u.file)
		free()
	})
}

// waitWritable returns an error unless new blobs are safe in the bucket and this node may store them.
func (s *Store) waitWritable() error {
	if problems := s.lastCheck.Load().Problems; len(problems) > 0 {
		return s.refuse("it takes no new data: %s", problems[0])
	}

	return s.waitOwner()
}

// checkNameFree avoids the transfer of a blob whose name is taken. The final decision is made under the name's
// mutex.
func (s *Store) checkNameFree(o backend.Upload) (blob.Info, error) {
	current, found, err := s.index.Current(o.Namespace, o.Name)
	if err != nil || !found || !current.InUse() || current.Unverified || replaces(o) {
		return blob.Info{}, s.classify(err)
	}

	return current.Info(), existsError(o.Name)
}

func existsError(name string) error { return fmt.Errorf("%w: %s", blob.ErrExists, name) }

// receive writes an upload to a temporary file and verifies it. The file isn't synced, because it is only a
// buffer, and the upload from it is verified by checksum.
func (s *Store) receive(o backend.Upload, body io.Reader) (*upload, error) {
	file, err := os.CreateTemp(s.tmpDir(), "put-")
	if err != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}

	u := &upload{Upload: o, file: file, blocks: newBlockSums(o.Size)}
	if err := u.Receive(io.MultiWriter(file, u.blocks), body); err != nil {
		s.removeTemporary(file)
		return nil, err
	}

	return u, nil
}

// commitInTime commits an upload and calls cleanUp. If that takes longer than [Options.Patience], the commit
// continues in the background. The client's retry then waits for the name's mutex and finds the blob.
func (s *Store) commitInTime(u *upload, cleanUp func()) (blob.Info, error) {
	ctx, cancel := s.callContext(u.Namespace)
	defer cancel()

	unlock, err := s.lockForUpload(ctx, u.Upload)
	if err != nil {
		cleanUp()
		return blob.Info{}, s.classify(err)
	}

	var stored blob.Info
	done := make(chan error, 1)
	s.startTransfer(func() {
		info, err := s.commit(s.requestContext(s.lifetime, u.Namespace), u)
		cleanUp()
		unlock()

		stored = info
		done <- err
	})

	select {
	case err := <-done:
		return stored, s.classify(err)
	case <-ctx.Done():
		return blob.Info{}, s.tooSlow()
	}
}

// lockForUpload takes the mutexes that block purges of the namespace and all other changes to the name.
func (s *Store) lockForUpload(ctx context.Context, o backend.Upload) (unlock func(), err error) {
	commits := s.commitLock(o.Namespace)
	if !commits.TryRLock() {
		return nil, s.tryAgain("the old copy of %s is being released or deleted", o.Namespace)
	}

	unlockName, err := s.index.Lock(ctx, o.Namespace, o.Name)
	if err != nil {
		commits.RUnlock()
		return nil, err
	}

	return func() {
		unlockName()
		commits.RUnlock()
	}, nil
}
