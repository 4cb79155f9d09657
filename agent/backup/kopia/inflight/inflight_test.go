package inflight

import (
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/internal/mounttable"
)

// server simulates a file server that serves a number of operations at once.
type server struct {
	capacity   int
	latency    time.Duration
	cached     bool    // the client's cache answers three of four operations
	fromMemory float64 // share of the answers that take a hundredth of the latency
}

// use keeps a server busy for a time, with some readers. It returns the most operations in flight in the
// last second.
func (s server) use(readers []*Limiter, length time.Duration) (most int) {
	slots := make(chan struct{}, s.capacity)
	end := time.Now().Add(length)

	var mu sync.Mutex
	var inFlight atomic.Int32
	var clients sync.WaitGroup
	for client := range 100 * len(readers) {
		clients.Go(func() {
			l, random := readers[client%len(readers)], rand.New(rand.NewPCG(uint64(client), 0))
			for time.Now().Before(end) {
				l.Acquire()
				began, now := time.Now(), int(inFlight.Add(1))
				left := time.Until(end)
				if left > 0 && left < time.Second {
					mu.Lock()
					most = max(most, now)
					mu.Unlock()
				}

				latency := s.latency
				if random.Float64() < s.fromMemory {
					latency /= 100
				}

				slots <- struct{}{}
				time.Sleep(latency)
				<-slots

				l.Observe(time.Since(began))
				for i := 0; s.cached && i < 3; i++ {
					l.Observe(time.Microsecond)
				}

				inFlight.Add(-1)
				l.Release()
			}
		})
	}

	clients.Wait()
	return most
}

func TestLimitFollowsServer(t *testing.T) {
	type phase struct {
		server
		seconds   time.Duration
		low, high int // operations in flight at its end
	}

	const fast, slow = 30 * time.Millisecond, 300 * time.Millisecond
	calm := server{capacity: 1000, latency: fast}
	slowDisks := server{capacity: 1000, latency: slow}
	small := server{capacity: 2, latency: fast}
	quick := server{capacity: 1000, latency: 3 * time.Millisecond}
	shared := server{capacity: 16, latency: fast}
	mixed := func(share float64) server { return server{capacity: 1000, latency: fast, fromMemory: share} }

	for _, c := range []struct {
		name             string
		readers, ceiling int
		phases           []phase
	}{
		{"a calm server", 1, 0, []phase{{calm, 1, 64, 64}}},
		{"a low ceiling", 1, 3, []phase{{calm, 1, 3, 3}, {slowDisks, 10, 3, 3}}},
		{"a high ceiling", 1, 90, []phase{{calm, 1, 90, 90}}},
		{"answers from the cache", 1, 0, []phase{{server{capacity: 1000, latency: fast, cached: true}, 2, 64, 64}}},
		{"a third from memory", 1, 0, []phase{{mixed(0.33), 2, 64, 64}}},
		{"first all from memory", 1, 0, []phase{{quick, 1, 64, 64}, {mixed(0.6), 2, 64, 64}}},
		{"slower disks", 1, 0, []phase{{calm, 1, 64, 64}, {slowDisks, 4, 64, 64}}},
		{"a small server", 1, 0, []phase{{small, 30, 4, 28}}},
		{"load that passes", 1, 0, []phase{{calm, 1, 64, 64}, {small, 20, 4, 12}, {calm, 2, 64, 64}}},
		{"readers share a server", 4, 0, []phase{{calm, 1, 256, 256}, {shared, 20, 16, 100}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var readers []*Limiter
				for range c.readers {
					readers = append(readers, NewLimiter(c.ceiling))
				}

				for i, p := range c.phases {
					got := p.use(readers, p.seconds*time.Second)
					if got < p.low || got > p.high {
						t.Errorf("phase %d: got %d operations at once, want %d to %d", i, got, p.low, p.high)
					}
				}
			})
		})
	}
}

// Readers that begin at once never see the server without a queue.
func TestReadersAreToldTheCalmLatency(t *testing.T) {
	const latency = 60 * time.Millisecond

	for name, c := range map[string]struct {
		capacity  int
		told      time.Duration
		low, high int
	}{
		"a server at its limit":     {32, latency, 32, 224}, // they begin with 256
		"a calm server":             {1000, latency, 512, 512},
		"it was told too little":    {1000, time.Microsecond, 512, 512},
		"an older node has no idea": {1000, 0, 512, 512},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				readers := make([]*Limiter, 8)
				for i := range readers {
					readers[i] = NewLimiter(0)
					readers[i].Expect(c.told)
				}

				got := server{capacity: c.capacity, latency: latency}.use(readers, 10*time.Second)
				if got < c.low || got > c.high {
					t.Errorf("got %d operations at once, want %d to %d", got, c.low, c.high)
				}
			})
		})
	}
}

func TestPatientOperationsComeLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLimiter(0)
		l.Acquire()

		var started atomic.Int32
		for range 2 {
			go func() {
				l.AcquireWhenIdle()
				started.Add(1)
			}()
		}

		for want := range int32(3) {
			synctest.Wait()
			if got := started.Load(); got != want {
				t.Errorf("after %d operations have ended: got %d patient ones, want %d", want, got, want)
			}

			l.Release()
		}
	})
}

func TestRemoteMounts(t *testing.T) {
	const table = `20 1 0:30 / / rw - ext4 /dev/sda1 rw
21 1 0:31 / /proc/sys/fs/binfmt_misc rw - autofs systemd-1 rw
22 1 0:32 / /var/lib/lxcfs rw - fuse.lxcfs lxcfs rw
23 1 0:33 / /media/stick rw - fuseblk /dev/sdb1 rw
24 1 0:34 / /sys/fs/fuse/connections rw - fusectl fusectl rw
25 1 0:35 / /mnt/my\040nas rw - nfs4 nas:/export rw
26 1 0:36 / /home rw - autofs /etc/auto.home rw
27 1 0:37 / /mnt/gluster rw - fuse.glusterfs gluster:/volume rw
`

	got, want := remotePoints(mounttable.Parse(table)), []string{"/mnt/my nas", "/home", "/mnt/gluster"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLocalFileSystemIsNotRemote(t *testing.T) {
	dir, err := os.Open("/proc")
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()

	if IsRemote(int(dir.Fd())) {
		t.Error("got a remote file system, want a local one")
	}
}
