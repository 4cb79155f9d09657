package maintenance

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

const (
	ownPrefix = "index/"
	copyKey   = "index/copy"
)

// copyState describes the last copy of the index that this node wrote or read.
type copyState struct {
	ETag    string    `json:"etag"`
	Digest  []byte    `json:"digest,omitempty"`  // of the content, if this node wrote it
	SavedAt time.Time `json:"saved_at,omitzero"` // when it last matched the index, by the bucket's clock
}

// copies is what the worker knows about the copy in the bucket.
type copies struct {
	saving sync.Mutex // held while a copy is written

	mu       sync.Mutex
	omitted  map[uint64]bool // fingerprints of the objects that were deleted when the copy was made
	failedAt time.Time
}

// mayList reports whether the copy may still list a deleted object as in use.
func (c *copies) mayList(o index.Object) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	return index.NeedsLock(o.Name) && !c.omitted[fingerprintOf(o)]
}

func (c *copies) sinceFailure() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()

	return time.Since(c.failedAt)
}

func (w *Worker) saveCopyIfDue(ctx context.Context) error {
	savedAt := w.readState().Copy.SavedAt
	age := w.client.Now().Sub(savedAt)

	// New findings are saved soon, because the attacker may wipe the node next.
	hasNews := w.findings.foundAfter(savedAt) && age > w.leastCopyInterval()
	if age < w.copyInterval() && !hasNews || w.copies.sinceFailure() < w.retryInterval() {
		return nil
	}

	return w.SaveCopy(ctx)
}

// leastCopyInterval keeps large stores from uploading copies all the time.
func (w *Worker) leastCopyInterval() time.Duration { return (w.pages() - 1) * time.Second }

// updateCopyForRemoval saves a copy without the deleted blobs, which a rebuild would otherwise count as
// lost after their removal. It returns false if the removal should wait.
func (w *Worker) updateCopyForRemoval(ctx context.Context) bool {
	if w.client.Now().Sub(w.readState().Copy.SavedAt).Abs() < w.leastCopyInterval() {
		return false
	}

	// A full bucket must not prevent the removals that make room.
	return !isTemporary(ctx, w.SaveCopy(ctx))
}

// SaveCopy stores a copy of the index in the bucket, unless nothing has changed, and removes older
// copies.
func (w *Worker) SaveCopy(ctx context.Context) error {
	if !w.mayChange() {
		return errNotOwner
	}

	w.copies.saving.Lock()
	defer w.copies.saving.Unlock()

	omitted, err := w.saveCopy(ctx)

	w.copies.mu.Lock()
	defer w.copies.mu.Unlock()

	if err != nil {
		w.copies.failedAt = time.Now()
		return err
	}

	w.copies.omitted = omitted

	return nil
}

func (w *Worker) saveCopy(ctx context.Context) (omitted map[uint64]bool, err error) {
	file, err := os.CreateTemp(w.cfg.TempDir, "index-copy-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()

	saved := copyState{SavedAt: w.client.Now()}
	hash := sha256.New()

	if saved.Digest, omitted, err = w.writeCopy(io.MultiWriter(file, hash)); err != nil {
		return nil, err
	}

	upload := s3.Upload{Key: copyKey, Body: file, SHA256: [32]byte(hash.Sum(nil))}
	if upload.Size, err = file.Seek(0, io.SeekCurrent); err != nil {
		return nil, err
	}

	if saved.ETag, err = w.replaceCopy(ctx, upload, saved.Digest); err != nil {
		return nil, err
	}

	return omitted, w.changeState(func(s *state) { s.Copy = saved })
}

// writeCopy writes the objects that aren't deleted, and returns the fingerprints of the others.
func (w *Worker) writeCopy(out io.Writer) (digest []byte, omitted map[uint64]bool, err error) {
	writer, err := index.NewSnapshotWriter(out, w.Tampering())
	if err != nil {
		return nil, nil, err
	}

	omitted = map[uint64]bool{}
	for o, err := range w.index.All("", "") {
		switch {
		case err != nil || !index.NeedsLock(o.Name) || o.IsUndescribed():
		case o.IsDeleted():
			omitted[fingerprintOf(o)] = true
		default:
			o.Earlier = nil
			err = writer.Add(o)
		}

		if err != nil {
			return nil, nil, err
		}
	}

	digest, err = writer.Close()

	return digest, omitted, err
}

// replaceCopy uploads a copy unless the bucket has it already, and returns its ETag.
func (w *Worker) replaceCopy(ctx context.Context, upload s3.Upload, digest []byte) (string, error) {
	var current s3.Object
	var obsolete []s3.Object

	for h, err := range w.histories(ctx, ownPrefix, false) {
		if err != nil {
			return "", err
		}
		if h.key != copyKey && h.key != sessionKey {
			continue
		}

		for _, listed := range slices.Concat(h.versions, h.markers) {
			switch {
			case !listed.Latest:
				obsolete = append(obsolete, listed)
			case h.key == copyKey:
				current = listed
			}
		}
	}

	last := w.readState().Copy
	if current.Key == "" || current.ETag != last.ETag || !bytes.Equal(digest, last.Digest) {
		if !w.mayChange() {
			return "", errNotOwner
		}

		stored, err := w.client.Put(ctx, upload)
		if err != nil {
			return "", err
		}

		obsolete, current = append(obsolete, current), stored
	}

	w.removeObsolete(ctx, obsolete)

	return current.ETag, nil
}

// removeObsolete removes old versions of the worker's own objects. The next copy tries again if it fails.
func (w *Worker) removeObsolete(ctx context.Context, obsolete []s3.Object) {
	removals := w.newBatch(ctx)

	for _, listed := range obsolete {
		// The version without an ID is replaced by an upload, unless the bucket has versions by now.
		isReplaced := listed.VersionID == "" || listed.VersionID == nullVersion && !w.client.Capabilities().Versions
		if !isReplaced {
			removals.start(func(ctx context.Context) error {
				return w.client.Delete(ctx, listed.Key, listed.VersionID)
			})
		}
	}

	if err := removals.wait(); err != nil {
		w.log.Debug("could not remove old copies of the index", "error", err)
	}
}
