package maintenance

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// These limits keep a forged index snapshot from exhausting the node.
const (
	maxSnapshotBytes = 2 << 30
	leastObjectBytes = 8       // per object after compression; real objects take more than 32
	maxUnlisted      = 100_000 // objects of the snapshot that the listing lacks
	maxLostChecks    = 100     // blobs that are downloaded because the snapshot says that they are lost
)

// snapshotCursor reads an index snapshot alongside a listing of the bucket. Both are sorted by S3 key, so
// neither has to fit into memory. A nil cursor stands for an empty snapshot.
type snapshotCursor struct {
	worker   *Worker
	etag     string
	modified time.Time

	file      *os.File
	reader    *index.SnapshotReader
	next      *index.Object
	remaining int64 // the number of objects that the index snapshot can still plausibly have

	unlisted   map[string]index.Object // by key: objects of the snapshot that the listing lacks so far
	truncated  bool                    // the snapshot is damaged or too long, so unlisted is incomplete
	lostChecks atomic.Int64
}

// openSnapshot downloads the newest index snapshot. It returns nil if there is no usable one, or if
// this node wrote or read it before.
func (w *Worker) openSnapshot(ctx context.Context) (*snapshotCursor, error) {
	h, err := w.historyOf(ctx, snapshotKey)
	if err != nil || len(h.versions) == 0 {
		return nil, err
	}

	newest := h.versions[len(h.versions)-1]
	if newest.ETag == w.readState().Snapshot.ETag || newest.Size > maxSnapshotBytes {
		return nil, nil
	}

	c := &snapshotCursor{
		worker:    w,
		etag:      newest.ETag,
		modified:  newest.Modified,
		remaining: newest.Size / leastObjectBytes,
		unlisted:  map[string]index.Object{},
	}
	if err := c.open(ctx, newest); err != nil {
		c.close()

		if isTemporary(ctx, err) && !w.isUnreadable(ctx, snapshotKey, newest.VersionID, err) {
			return nil, err
		}

		w.log.Warn("the index snapshot can't be used; asking the bucket about each blob", "error", err)

		return nil, nil
	}

	w.findings.inherit(c.reader.Tampering)
	c.advance()

	if err := w.changeState(func(s *state) { s.UnverifiedSince = w.client.Now() }); err != nil {
		c.close()
		return nil, err
	}

	return c, nil
}

func (c *snapshotCursor) open(ctx context.Context, listed s3.Object) (err error) {
	if c.file, err = os.CreateTemp(c.worker.cfg.TempDir, "index-snapshot-"); err != nil {
		return err
	}

	for range maxDownloads {
		if err = c.download(ctx, listed); !errors.Is(err, s3.ErrChecksum) {
			break
		}
	}
	if err != nil {
		return err
	}

	c.reader, err = index.NewSnapshotReader(io.NewSectionReader(c.file, 0, listed.Size))
	if err != nil && !errors.Is(err, index.ErrNewerSnapshot) {
		c.worker.findings.add(snapshotKey, notOurs)
	}

	return err
}

func (c *snapshotCursor) download(ctx context.Context, listed s3.Object) error {
	body, head, err := c.worker.client.Get(ctx, snapshotKey, listed.VersionID, 0, s3.ToEnd)
	if err != nil {
		return err
	}
	defer body.Close()

	hash := sha256.New()
	out := io.MultiWriter(io.NewOffsetWriter(c.file, 0), hash)

	if _, err := io.Copy(out, io.LimitReader(body, listed.Size)); err != nil {
		return err
	}
	if head.SHA256 != [32]byte{} && head.SHA256 != [32]byte(hash.Sum(nil)) {
		return fmt.Errorf("%s: %w", snapshotKey, s3.ErrChecksum)
	}

	return nil
}

func (c *snapshotCursor) close() {
	if c == nil || c.file == nil {
		return
	}
	if c.reader != nil {
		c.reader.Close()
	}

	if err := errors.Join(c.file.Close(), os.Remove(c.file.Name())); err != nil {
		c.worker.log.Warn("could not remove a temporary file", "error", err)
	}
}

// advance reads the next object. After an error, the index snapshot counts as ended.
func (c *snapshotCursor) advance() {
	o, err := c.reader.Next()
	c.next = nil
	c.remaining--

	switch {
	case errors.Is(err, io.EOF):
	case err != nil || c.remaining < 0:
		c.worker.findings.add(snapshotKey, notOurs)
		c.truncated = true
	default:
		c.next = &o
	}
}

// seek returns what the index snapshot says about a key, or nil. Keys must come in ascending order; a key out
// of order is found only if it is in unlisted.
func (c *snapshotCursor) seek(key string) *index.Object {
	if c == nil {
		return nil
	}

	for c.next != nil && c.next.Key() < key {
		c.skip()
	}

	if c.next != nil && c.next.Key() == key {
		found := c.next
		c.advance()

		return found
	}

	if found, ok := c.unlisted[key]; ok { // the server orders keys differently
		delete(c.unlisted, key)
		return &found
	}

	return nil
}

// skip passes over the next object, whose key the listing lacks.
func (c *snapshotCursor) skip() {
	if len(c.unlisted) < maxUnlisted {
		c.unlisted[c.next.Key()] = *c.next
	} else {
		c.truncated = true
	}

	c.advance()
}

// finish reads the rest of the index snapshot after the listing has ended.
func (c *snapshotCursor) finish() {
	for c != nil && c.next != nil {
		c.skip()
	}
}

// showsDeletionOf reports whether the snapshot lacks a key that the listing lacks, too. The owner that
// wrote the snapshot has then deleted the blob, so it isn't lost.
func (c *snapshotCursor) showsDeletionOf(key string) bool {
	if c == nil || c.truncated {
		return false
	}

	_, inSnapshot := c.unlisted[key]
	return !inSnapshot
}

// mayCheckLost reports whether one more blob that the snapshot marks as lost may be downloaded to check
// that.
func (c *snapshotCursor) mayCheckLost() bool { return c.lostChecks.Add(1) <= maxLostChecks }

// sanitise turns an object of the snapshot, which may be forged, into an unverified object for the
// index. It drops deletions and losses, and caps the times at what is possible.
func (c *snapshotCursor) sanitise(claimed index.Object, arrived time.Time) index.Object {
	o := index.Object{
		Namespace:  claimed.Namespace,
		Name:       claimed.Name,
		Version:    claimed.Version,
		Size:       claimed.Size,
		Sum:        claimed.Sum,
		Created:    notAfter(claimed.Created, arrived),
		Arrived:    arrived,
		Unverified: true,
	}

	if claimed.Mode == fsm.GovernanceLock || claimed.Mode == fsm.ComplianceLock {
		o.Mode, o.LockedUntil = claimed.Mode, claimed.LockedUntil
		if latest := c.modified.Add(c.worker.cfg.Period + clockTolerance); o.LockedUntil.After(latest) {
			o.LockedUntil = latest
		}
	}

	return o
}
