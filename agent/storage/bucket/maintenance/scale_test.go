package maintenance

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"iter"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm/bucket"
)

// generatedBucket has any number of packs without storing them.
type generatedBucket struct {
	*fakeBucket

	packs int
	began time.Time
	heads atomic.Int64
}

func (b *generatedBucket) pack(number int) s3.Object {
	sum := sha256.Sum256(binary.AppendUvarint(nil, uint64(number)))
	created := b.began.Add(-spread(15*day, uint64(number), 0))

	return s3.Object{
		Key:       fmt.Sprintf("%sp%08d%x-s%x", blobs, number, sum[:12], sum[12:22]),
		VersionID: fmt.Sprintf("%x", sha256.Sum256(sum[:]))[:32],
		ETag:      fmt.Sprintf("%x", sha256.Sum256(sum[1:]))[:32],
		Size:      20 << 20,
		Modified:  created,
		SHA256:    sha256.Sum256(sum[2:]),
		Lock:      s3.Lock{Mode: bucket.Compliance, Until: created.Add(30 * day)},
	}
}

func (b *generatedBucket) ListVersions(ctx context.Context, prefix string) iter.Seq2[s3.Object, error] {
	if prefix != index.BlobsPrefix {
		return b.fakeBucket.ListVersions(ctx, prefix)
	}

	return func(yield func(s3.Object, error) bool) {
		for number := range b.packs {
			if !yield(b.pack(number), nil) {
				return
			}
		}
	}
}

func (b *generatedBucket) Head(_ context.Context, key, _ string) (s3.Object, error) {
	b.heads.Add(1)
	number, err := strconv.Atoi(strings.TrimPrefix(key, blobs+"p")[:8])

	pack := b.pack(number)
	pack.Metadata = index.Object{Created: pack.Modified, Sum: pack.SHA256}.Metadata()

	return pack, err
}

// BenchmarkLargeStore measures the node's own work for as many objects as -benchtime says, such as
// 1000000x. The bucket answers at once.
func BenchmarkLargeStore(b *testing.B) {
	generated := &generatedBucket{fakeBucket: newFakeBucket(true), packs: b.N, began: time.Now()}
	cfg := Config{Client: generated, Mode: bucket.Compliance, Period: 30 * day}

	measure := func(name string, step func()) {
		began := time.Now()
		step()

		var memory runtime.MemStats
		runtime.ReadMemStats(&memory)
		b.Logf("%s of %d objects: %v, %d HEAD requests, heap at most %d MB so far",
			name, b.N, time.Since(began).Round(time.Millisecond), generated.heads.Swap(0), memory.HeapSys/1e6)
	}

	var n *node
	measure("rebuild without a copy", func() { n = openNode(b, cfg) })
	measure("comparison", n.takeOver)
	measure("copy", func() { noError(b, n.SaveCopy(b.Context())) })
	measure("start after a clean stop", n.restart)

	file, err := os.Stat(n.indexFile())
	noError(b, err)
	b.Logf("index: %d MB, copy: %d MB", file.Size()/1e6, generated.versions(copyKey)[0].Size/1e6)

	n.crash()
	noError(b, os.Remove(n.indexFile()))
	measure("rebuild with a copy", n.open)
}
