package storage_test

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

// padded is a store that lists generated blobs before its own.
type padded struct {
	backend.Store
	generated []blob.Info
}

func (p padded) List(ns, prefix string, asOf time.Time) ([]blob.Info, error) {
	own, err := p.Store.List(ns, prefix, asOf)
	if prefix != "" {
		return own, err
	}

	return slices.Concat(p.generated, own), err
}

// BenchmarkCopyOfAMillionBlobs measures an update over TLS. The blobs that both copies have are only listed, so
// the time of the disks is left out.
func BenchmarkCopyOfAMillionBlobs(b *testing.B) {
	generated := make([]blob.Info, 1_000_000)
	for i := range generated {
		sum := sha256.Sum256(fmt.Append(nil, i))
		generated[i] = blob.Info{Name: fmt.Sprintf("p%06x%x", i, sum[:24]), Size: 20 << 20, Created: time.Unix(1e9, 0)}
	}

	source := storagetest.Start(b, disk.Options{})
	target := source.StartAnother("target", disk.Options{})
	source.Backend, target.Backend = padded{source.Backend, generated}, padded{target.Backend, generated}
	server := storage.NewServer(storage.Config{
		Store:  source.Backend,
		Grants: source.Grants,
		Peer:   func(tls.ConnectionState) (string, error) { return target.ID, nil },
		Log:    quiet(),
	})
	source.Wrap(func(http.Handler) http.Handler { return server })

	for _, added := range []int{0, 100} {
		b.Run(fmt.Sprint(added, " new"), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				for range added {
					upload := backend.Upload{Namespace: ns, Name: "q" + rand.Text(), Sum: sha256.Sum256(nil)}
					_, err := source.Backend.Put(upload, strings.NewReader(""))
					noError(b, err)
				}

				out, err := target.Copy(b.Context(), source, ns)
				noError(b, err)
				wantEqual(b, "fetched", int(out.Stats.Files), added)
			}
		})
	}
}
