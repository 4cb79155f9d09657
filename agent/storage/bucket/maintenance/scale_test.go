package maintenance

import (
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

// BenchmarkStoreOnServer measures the node's work for as many objects on MinIO as -benchtime says, such as 3000x.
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
