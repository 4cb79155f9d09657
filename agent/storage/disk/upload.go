package disk

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/internal/bytesize"
)

// Put stores a blob of exactly o.Size bytes read from body. The blob is durable when Put
// returns without an error. Possible errors are [blob.ErrExists], with the Info of the existing
// blob, [blob.ErrNoRoom], [blob.ErrName], and one that wraps io.ErrUnexpectedEOF if the body is
// too short. After an error nothing has changed. A damaged blob doesn't hold its name.
func (s *Store) Put(o backend.Upload, body io.Reader) (blob.Info, error) {
	if err := cmp.Or(o.Check(), s.checkDir()); err != nil {
		return blob.Info{}, err
	}
	if err := s.verify(o.Namespace, o.Name); err != nil {
		return blob.Info{}, err
	}
	if info, err := s.checkNameFree(o); err != nil {
		return info, err
	}

	free, err := s.reserve(o)
	if errors.Is(err, blob.ErrNoRoom) && o.Size <= maxInPlace {
		if remains := s.remainsOf(o.Namespace, o.Name); len(remains) > 0 {
			return s.putInPlace(o, body, remains)
		}
	}
	if err != nil {
		return blob.Info{}, err
	}
	defer free()

	return s.putReserved(o, body)
}

// maxInPlace is the size of the largest blob that can be healed on a full disk. Packs have about 20 MiB.
const maxInPlace = 64 << 20

// putInPlace heals a blob on a full disk. Its damaged files make the room, once the intact blob is in memory.
func (s *Store) putInPlace(o backend.Upload, body io.Reader, remains []string) (blob.Info, error) {
	s.healMu.Lock() // one pack at a time fits into the memory and the spare files
	defer s.healMu.Unlock()

	intact := bytes.NewBuffer(make([]byte, 0, o.Size))
	if err := o.Receive(intact, body); err != nil {
		return blob.Info{}, err
	}

	for _, path := range remains {
		if err := errors.Join(ignoreMissing(os.Remove(path)), syncDir(filepath.Dir(path))); err != nil {
			return blob.Info{}, fmt.Errorf("storage: %w", err)
		}
	}

	s.ensureRoom(o.Size)

	return s.putReserved(o, intact)
}

// putReserved stores an upload for which there is room.
func (s *Store) putReserved(o backend.Upload, body io.Reader) (blob.Info, error) {
	if o.IsForDeletion() {
		s.ensureRoom(s.reserved.Of(o.Namespace))
	}

	h := header{size: o.Size, created: o.Created}
	if h.created.IsZero() {
		h.created = s.now()
	}

	tmp, err := s.receive(&h, o, body)
	if err != nil {
		return blob.Info{}, backend.WrapDiskFull(err)
	}

	info, err := s.publish(o, h, tmp)
	if isDamage(err) && exists(tmp) {
		if err = s.renewFolder(o.Namespace, o.Name); err == nil {
			info, err = s.publish(o, h, tmp)
		}
	}
	if err != nil {
		return info, backend.WrapDiskFull(errors.Join(err, ignoreMissing(os.Remove(tmp))))
	}

	return info, nil
}

// checkNameFree returns an error if the name is taken and may not be replaced.
func (s *Store) checkNameFree(o backend.Upload) (blob.Info, error) {
	otherKey := s.checkKey(o) // first, so that a key that arrives meanwhile counts as existing, not as lost
	if o.Replace {
		return blob.Info{}, otherKey
	}

	r, err := s.open(o.Namespace, o.Name, time.Time{})
	if errors.Is(err, blob.ErrMissing) {
		return blob.Info{}, otherKey
	}
	if err != nil {
		return blob.Info{}, err
	}

	return r.Info, errors.Join(fmt.Errorf("%w: %s", blob.ErrExists, o.Name), r.Close())
}

// reserve reserves space for an upload and returns the function that releases it.
func (s *Store) reserve(o backend.Upload) (free func(), err error) {
	total, avail, err := s.diskSpace()
	if err != nil {
		return nil, err
	}

	err = s.checkInodes()
	if err != nil && !o.IsForDeletion() {
		return nil, err
	}

	keepFree := s.keepFree(total)
	if o.Purpose == blob.Replacing {
		keepFree /= 2
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	sp := s.ensureNamespaceLocked(o.Namespace)

	return s.reserved.Reserve(o, backend.Room{
		Used: func() int64 { return sp.used + sp.deletedBytes },
		Check: func(reserved int64) error {
			if need := reserved + o.Size + headerSize; avail-need < keepFree {
				return &backend.NoRoomError{
					Code: blob.CodeFull,
					Detail: fmt.Sprintf("the disk has %s free; %s must stay free and %s are needed",
						bytesize.Format(avail), bytesize.Format(keepFree), bytesize.Format(need)),
				}
			}
			return o.CheckHeadroom(total, avail-reserved-keepFree)
		},
	}, s.now())
}

// receive writes an upload to a temporary file, verifies and syncs it. It sets the checksum in the header.
func (s *Store) receive(h *header, o backend.Upload, body io.Reader) (path string, err error) {
	f, err := os.CreateTemp(s.tmpDir(), "put-")
	if err != nil {
		return "", fmt.Errorf("storage: %w", err)
	}
	defer func() {
		err = errors.Join(err, f.Close())
		if err != nil {
			path = ""
			err = errors.Join(err, ignoreMissing(os.Remove(f.Name())))
		}
	}()

	out := s.wrapWriter(f)
	if _, err := out.Write(make([]byte, headerSize)); err != nil {
		return "", fmt.Errorf("storage: %w", err)
	}
	if err := o.Receive(out, body); err != nil {
		return "", err
	}

	h.sum = o.Sum
	if _, err := f.WriteAt(h.encode(), 0); err != nil {
		return "", fmt.Errorf("storage: %w", err)
	}
	if err := f.Sync(); err != nil {
		return "", fmt.Errorf("storage: %w", err)
	}

	return f.Name(), nil
}

// publish moves a received blob to its final name, durably, and adds it to the store. If the
// same name was uploaded twice at once, the second upload is refused here.
func (s *Store) publish(o backend.Upload, h header, tmp string) (blob.Info, error) {
	lock := s.commitLock(o.Namespace, o.Name)
	lock.Lock()
	defer lock.Unlock()

	if info, err := s.checkNameFree(o); err != nil {
		return info, err
	}
	// A new blob cancels the namespace's reclaim. Otherwise an early reclaim would let a cluster
	// delete new data without the waiting time.
	if err := s.reclaims.Cancel(o.Namespace); err != nil {
		return blob.Info{}, err
	}

	dir := s.shard(o.Namespace, o.Name)
	if err := makeDir(dir); err != nil {
		return blob.Info{}, err
	}

	there, err := os.Lstat(s.path(o.Namespace, o.Name))
	if err == nil && there.IsDir() {
		s.quarantine(o.Namespace, s.path(o.Namespace, o.Name))
	}
	if err := s.keepReplaced(o.Namespace, o.Name); err != nil {
		return blob.Info{}, fmt.Errorf("storage: %w", err)
	}
	if err := os.Rename(tmp, s.path(o.Namespace, o.Name)); err != nil {
		return blob.Info{}, fmt.Errorf("storage: %w", err)
	}
	if err := syncDir(dir); err != nil {
		return blob.Info{}, err
	}

	s.ledger.record('+', o.Namespace, o.Name)
	if o.Name == blob.KeyName {
		s.ledger.recordKey(o.Namespace, h.sum)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.namespaces[o.Namespace].add(o.Name, h)
	if !blob.IsSessionMarker(o.Name) {
		s.uploadCount.Add(1)
	}

	return blob.Info{
		Name:    o.Name,
		Size:    h.size,
		Created: h.created,
		Sum:     h.sum,
	}, nil
}
