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
	ownPrefix   = "index/"
	snapshotKey = "index/copy" // existing buckets have this key, so it must not change
)

// snapshotState describes the last index snapshot that this node wrote or read.
type snapshotState struct {
	ETag    string    `json:"etag"`
	Digest  []byte    `json:"digest,omitempty"`  // of the content, if this node wrote it
	SavedAt time.Time `json:"saved_at,omitzero"` // when it last matched the index, by the bucket's clock
}

// snapshotSaver is the state of the job that saves index snapshots in the bucket.
type snapshotSaver struct {
	saving sync.Mutex // held while an index snapshot is written

	mu       sync.Mutex
	omitted  map[uint64]bool // fingerprints of the objects that were deleted when the index snapshot was made
	failedAt time.Time
}

// mayInclude reports whether the index snapshot may still list a deleted object as in use.
func (s *snapshotSaver) mayInclude(o index.Object) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	return index.NeedsLock(o.Name) && !s.omitted[fingerprintOf(o)]
}

func (s *snapshotSaver) sinceFailure() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()

	return time.Since(s.failedAt)
}

func (w *Worker) saveSnapshotIfDue(ctx context.Context) error {
	savedAt := w.readState().Snapshot.SavedAt
	age := w.client.Now().Sub(savedAt)

	// New findings are saved soon, because the attacker may wipe the node's directory next.
	hasNews := w.findings.foundAfter(savedAt) && age > w.leastSnapshotInterval()
	if age < w.snapshotInterval() && !hasNews || w.saver.sinceFailure() < w.retryInterval() {
		return nil
	}

	return w.SaveIndexSnapshot(ctx)
}

// leastSnapshotInterval keeps large stores from uploading index snapshots all the time.
func (w *Worker) leastSnapshotInterval() time.Duration { return (w.pages() - 1) * time.Second }

// updateSnapshotForRemoval saves an index snapshot without the deleted blobs, which a rebuild would
// otherwise count as lost after their removal. It returns false if the removal should wait.
func (w *Worker) updateSnapshotForRemoval(ctx context.Context) bool {
	if w.client.Now().Sub(w.readState().Snapshot.SavedAt).Abs() < w.leastSnapshotInterval() {
		return false
	}

	// Only an outage delays the removal. A full bucket refuses the snapshot, and needs the removals to make
	// room.
	return !isTemporary(ctx, w.SaveIndexSnapshot(ctx))
}

// SaveIndexSnapshot stores an index snapshot in the bucket, unless nothing has changed, and removes
// older ones.
func (w *Worker) SaveIndexSnapshot(ctx context.Context) error {
	if !w.mayChange() {
		return errNotOwner
	}

	w.saver.saving.Lock()
	defer w.saver.saving.Unlock()

	omitted, err := w.saveSnapshot(ctx)

	w.saver.mu.Lock()
	defer w.saver.mu.Unlock()

	if err != nil {
		w.saver.failedAt = time.Now()
		return err
	}

	w.saver.omitted = omitted

	return nil
}

func (w *Worker) saveSnapshot(ctx context.Context) (omitted map[uint64]bool, err error) {
	file, err := os.CreateTemp(w.cfg.TempDir, "index-snapshot-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()

	saved := snapshotState{SavedAt: w.client.Now()}
	hash := sha256.New()

	if saved.Digest, omitted, err = w.writeSnapshot(io.MultiWriter(file, hash)); err != nil {
		return nil, err
	}

	upload := s3.Upload{Key: snapshotKey, Body: file, SHA256: [32]byte(hash.Sum(nil))}
	if upload.Size, err = file.Seek(0, io.SeekCurrent); err != nil {
		return nil, err
	}

	if saved.ETag, err = w.replaceSnapshot(ctx, upload, saved.Digest); err != nil {
		return nil, err
	}

	return omitted, w.changeState(func(s *state) { s.Snapshot = saved })
}

// writeSnapshot writes the objects that aren't deleted, and returns the fingerprints of the others.
func (w *Worker) writeSnapshot(out io.Writer) (digest []byte, omitted map[uint64]bool, err error) {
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

// replaceSnapshot uploads an index snapshot unless the bucket has it already, and returns its ETag.
func (w *Worker) replaceSnapshot(ctx context.Context, upload s3.Upload, digest []byte) (string, error) {
	var current s3.Object
	var obsolete []s3.Object

	for h, err := range w.histories(ctx, ownPrefix, false) {
		if err != nil {
			return "", err
		}
		if h.key != snapshotKey && h.key != sessionKey {
			continue
		}

		for _, listed := range slices.Concat(h.versions, h.markers) {
			switch {
			case !listed.Latest:
				obsolete = append(obsolete, listed)
			case h.key == snapshotKey:
				current = listed
			}
		}
	}

	last := w.readState().Snapshot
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

// removeObsolete removes old versions of the worker's own objects. The next index snapshot tries again
// if it fails.
func (w *Worker) removeObsolete(ctx context.Context, obsolete []s3.Object) {
	removals := w.newRequestGroup(ctx)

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
		w.log.Debug("could not remove old index snapshots", "error", err)
	}
}
