package bucket_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/s3"
	"bcm/internal/test/testenv/s3server"
)

// newRottenNode returns a node with the packs p1 and p2. MinIO can't read the second mebibyte of p1.
func newRottenNode(t *testing.T, features s3server.Features) (n *node, pack []byte) {
	t.Helper()
	n, pack = newNode(t, features), randomBytes(1, 3*mebibyte)
	n.opt.S3 = n.bucket.Config(prefix) // the proxy doesn't pass on parts of answers

	n.start().put("p1", pack)
	n.put("p2", pack)
	n.bucket.Rot(t, prefix+key("p1"), mebibyte+mebibyte/2)

	return n, pack
}

func TestScrubFindsAnObjectThatAlwaysBreaksOff(t *testing.T) {
	for name, features := range map[string]s3server.Features{"plain": s3server.Plain, "locked": s3server.Locking} {
		t.Run(name, func(t *testing.T) {
			n, pack := newRottenNode(t, features)
			ctx := s3.WithPatience(t.Context(), s3.Patience{RetryFor: time.Second})
			wantScrub := func(run string, intact, damaged int64) {
				t.Helper()
				got, err := n.ScrubFully(ctx, ns, run, backend.Throttle{}, func(_, _ backend.ScrubReport) {})
				if err != nil || got.Blobs != intact || got.Damaged != damaged {
					t.Fatalf("%s: got %+v, %v; want %d intact and %d damaged", run, got, err, intact, damaged)
				}
			}

			wantScrub("rotten", 1, 1)
			n.put("p1", pack)
			wantScrub("healed", 2, 0)
		})
	}
}

func TestReadFindsAnObjectThatAlwaysBreaksOff(t *testing.T) {
	n, pack := newRottenNode(t, s3server.Plain)
	n.opt.Patience = 2 * time.Second
	n.start()

	eventually(t, "the loss", func() bool {
		_, err := n.read("p1", 0, len(pack))
		return errors.Is(err, blob.ErrMissing)
	})
	if got := n.Lost(ns); !slices.Equal(got, []string{"p1"}) {
		t.Errorf("got the lost blobs %q, want p1", got)
	}

	remains, err := n.Remains(t.Context(), ns, "p1", 100, 4*mebibyte)
	if err != nil {
		t.Fatal(err)
	}
	defer remains.Close()

	clear(pack[mebibyte : 2*mebibyte])

	got, err := io.ReadAll(remains)
	if err != nil || !bytes.Equal(got, pack[100:]) {
		t.Errorf("got %d bytes of remains and %v, want all but the rotten mebibyte", len(got), err)
	}
}
