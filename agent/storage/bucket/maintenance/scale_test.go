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
	"syscall"
	"testing"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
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
		Lock:      s3.Lock{Mode: fsm.ComplianceLock, Until: created.Add(30 * day)},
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

func (b *generatedBucket) Head(ctx context.Context, key, versionID string) (s3.Object, error) {
	if !strings.HasPrefix(key, blobs) {
		return b.fakeBucket.Head(ctx, key, versionID)
	}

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

	measureSteps(b, generated, func() any { return fmt.Sprint(generated.heads.Swap(0), " HEAD") })
}

// BenchmarkStoreOnServer does the same with real objects on MinIO, and counts all requests.
func BenchmarkStoreOnServer(b *testing.B) {
	direct := s3server.NewBucket(b, s3server.Locking)
	writer := openNode(b, Config{Client: direct.Client(b, "bcm/"), Mode: fsm.ComplianceLock, Period: 30 * day})
	writer.put(packNames(b.N)...)

	proxy := direct.Proxy(b)
	client := proxy.Bucket.Client(b, "bcm/")
	client.SetCapabilities(fsm.BucketCapabilities{Versions: true})

	measureSteps(b, client, func() any {
		defer proxy.Reset()
		return proxy.Counts()
	})
}

// measureSteps logs the cost of a node's work on a bucket that has b.N blobs.
func measureSteps(b *testing.B, client Client, requests func() any) {
	if b.N == 1 { // the trial run would fill the log
		return
	}

	measure := func(name string, step func()) {
		began, cpuBefore := time.Now(), cpuTime(b)
		step()

		var memory runtime.MemStats
		runtime.ReadMemStats(&memory)
		b.Logf("%s: %.2f s, %.2f s of CPU, requests: %v, largest heap so far: %d MB", name,
			time.Since(began).Seconds(), (cpuTime(b) - cpuBefore).Seconds(), requests(), memory.HeapSys/1e6)
	}

	var n *node
	measure("rebuild without an index snapshot", func() {
		n = openNode(b, Config{Client: client, Mode: fsm.ComplianceLock, Period: 30 * day})
	})
	measure("takeover with a comparison", n.takeOver)
	measure("index snapshot", func() { noError(b, n.SaveIndexSnapshot(b.Context())) })
	measure("start after a clean stop", n.restart)

	file, err := os.Stat(n.indexFile())
	noError(b, err)
	saved, err := client.Head(b.Context(), snapshotKey, "")
	noError(b, err)
	b.Logf("index: %d kB, index snapshot: %d kB", file.Size()/1000, saved.Size/1000)

	n.crash()
	noError(b, os.Remove(n.indexFile()))
	requests()
	measure("rebuild with an index snapshot", n.open)
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	noError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))

	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
