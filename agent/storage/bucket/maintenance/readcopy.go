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

// These limits keep a forged copy from exhausting the node.
const (
	maxCopyBytes     = 2 << 30
	leastObjectBytes = 8 // of a compressed copy; real objects take more than 32
	maxLacking       = 100_000
	maxCopyDownloads = 100 // of blobs that a copy calls lost
)

// copyCursor reads a copy of the index in step with a listing. A nil cursor is an empty copy.
type copyCursor struct {
	worker   *Worker
	etag     string
	modified time.Time

	file      *os.File
	reader    *index.SnapshotReader
	next      *index.Object
	remaining int64 // the number of objects that the copy can still plausibly have

	lacking   map[string]index.Object // objects whose keys the listing has skipped
	partial   bool                    // lacking may be incomplete
	downloads atomic.Int64
}

// openCopy downloads the newest copy. It returns nil if there is no usable one, or if this node wrote
// or read it before.
func (w *Worker) openCopy(ctx context.Context) (*copyCursor, error) {
	h, err := w.historyOf(ctx, copyKey)
	if err != nil || len(h.versions) == 0 {
		return nil, err
	}

	newest := h.versions[len(h.versions)-1]
	if newest.ETag == w.readState().Copy.ETag || newest.Size > maxCopyBytes {
		return nil, nil
	}

	c := &copyCursor{
		worker:    w,
		etag:      newest.ETag,
		modified:  newest.Modified,
		remaining: newest.Size / leastObjectBytes,
		lacking:   map[string]index.Object{},
	}
	if err := c.open(ctx, newest); err != nil {
		c.close()

		if isTemporary(ctx, err) {
			return nil, err
		}

		w.log.Warn("the copy of the index can't be used; asking the bucket about each blob", "error", err)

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

func (c *copyCursor) open(ctx context.Context, listed s3.Object) (err error) {
	if c.file, err = os.CreateTemp(c.worker.cfg.TempDir, "index-copy-"); err != nil {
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
		c.worker.findings.add(copyKey, notOurs)
	}

	return err
}

func (c *copyCursor) download(ctx context.Context, listed s3.Object) error {
	body, head, err := c.worker.client.Get(ctx, copyKey, listed.VersionID, 0, s3.ToEnd)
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
		return fmt.Errorf("%s: %w", copyKey, s3.ErrChecksum)
	}

	return nil
}

func (c *copyCursor) close() {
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

// advance reads the next object. After an error, the copy counts as ended.
func (c *copyCursor) advance() {
	o, err := c.reader.Next()
	c.next = nil
	c.remaining--

	switch {
	case errors.Is(err, io.EOF):
	case err != nil || c.remaining < 0:
		c.worker.findings.add(copyKey, notOurs)
		c.partial = true
	default:
		c.next = &o
	}
}

// seek returns what the copy says about a key, or nil. Keys must come in ascending order; any other key
// is just not found.
func (c *copyCursor) seek(key string) *index.Object {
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

	if found, ok := c.lacking[key]; ok { // the server orders keys differently
		delete(c.lacking, key)
		return &found
	}

	return nil
}

func (c *copyCursor) skip() {
	if len(c.lacking) < maxLacking {
		c.lacking[c.next.Key()] = *c.next
	} else {
		c.partial = true
	}

	c.advance()
}

// finish reads the rest of the copy after the listing has ended.
func (c *copyCursor) finish() {
	for c != nil && c.next != nil {
		c.skip()
	}
}

// hasDropped reports whether a later owner has deleted the blob of a key that the listing lacks.
func (c *copyCursor) hasDropped(key string) bool {
	if c == nil || c.partial {
		return false
	}

	_, listed := c.lacking[key]

	return !listed
}

func (c *copyCursor) mayDownload() bool { return c.downloads.Add(1) <= maxCopyDownloads }

// distrust keeps only the claims about an object that can be corrected later, and limits them to what
// is possible.
func (c *copyCursor) distrust(claimed index.Object, arrived time.Time) index.Object {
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
