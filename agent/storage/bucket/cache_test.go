package bucket_test

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/internal/test/testenv/s3server"
)

// readAll reads a whole blob as the blob server does for a request with a context.
func (n *node) readAll(ctx context.Context, name string) ([]byte, error) {
	r, err := n.GetAsOf(ns, name, time.Time{})
	if err != nil {
		return nil, err
	}
	defer r.Close()

	if err := r.Prepare(ctx, 0, r.Size); err != nil {
		return nil, err
	}

	return io.ReadAll(r)
}

func TestVerificationDownloadsEachBlobOnce(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	directories := randomBytes(1, 200_000)
	n.put("q1", directories)
	n.proxy.Reset()

	for range 2 {
		verification := blob.FromMedium(t.Context())
		for range 3 {
			got, err := n.readAll(verification, "q1")
			if err != nil || !bytes.Equal(got, directories) {
				t.Errorf("got %d bytes and %v, want the blob", len(got), err)
			}
		}

		n.wantRequests("three reads of a verification", s3server.Get)
	}
}

func TestCacheHidesNoDamageFromAVerification(t *testing.T) {
	for _, name := range []string{"q1", "xn1", "kopia.maintenance"} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, s3server.Plain).start()
			content := randomBytes(1, 200_000)
			n.put(name, content)

			n.overwrite(key(name), randomBytes(2, len(content)))
			n.wantBlob(name, content)

			_, err := n.readAll(blob.FromMedium(t.Context()), name)
			wantError(t, "a read from the bucket", err, blob.ErrMissing)
			if lost := n.Lost(ns); len(lost) != 1 {
				t.Errorf("got the lost blobs %v, want %s", lost, name)
			}
		})
	}
}

func TestDamagedCacheHealsItself(t *testing.T) {
	content := randomBytes(1, 200_000)
	changed := bytes.Clone(content)
	changed[150_000]++

	for name, c := range map[string]struct {
		wasRead bool
		file    []byte
	}{
		"changed after the upload": {false, changed},
		"changed after a read":     {true, changed},
		"cut after a read":         {true, content[:100_000]},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, s3server.Plain).start()
			n.put("q1", content)
			if c.wasRead {
				n.wantBlob("q1", content)
			}

			cached, _ := filepath.Glob(filepath.Join(n.dir, "cache", "*"))
			wantError(t, "damaging the cache", os.WriteFile(cached[0], c.file, 0), nil)
			n.wantBlob("q1", content)
			n.wantBlob("q1", content)

			n.proxy.Reset()
			n.wantBlob("q1", content)
			n.wantRequests("a read from the healed cache")
		})
	}
}
