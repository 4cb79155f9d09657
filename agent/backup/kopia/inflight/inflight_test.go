package inflight

import (
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// server simulates a file server that serves a number of operations at once.
type server struct {
	capacity int
	latency  time.Duration
	cached   bool // the client's cache answers three of four operations
}

// use keeps a server busy for a time. It returns the most operations in flight in the last second.
func (s server) use(l *Limiter, length time.Duration) (most int) {
	slots := make(chan struct{}, s.capacity)
	end := time.Now().Add(length)

	var mu sync.Mutex
	var inFlight atomic.Int32
	var clients sync.WaitGroup
	for range 100 {
		clients.Go(func() {
			for time.Now().Before(end) {
				l.Acquire()
				began, now := time.Now(), int(inFlight.Add(1))
				if time.Until(end) < time.Second {
					mu.Lock()
					most = max(most, now)
					mu.Unlock()
				}

				slots <- struct{}{}
				time.Sleep(s.latency)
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
	loaded := server{capacity: 1000, latency: slow}

	for _, c := range []struct {
		name    string
		ceiling int
		phases  []phase
	}{
		{"a calm server", 0, []phase{{calm, 1, 64, 64}}},
		{"a low ceiling", 3, []phase{{calm, 1, 3, 3}, {loaded, 10, 3, 3}}},
		{"a high ceiling", 90, []phase{{calm, 1, 90, 90}}},
		{"answers from the cache", 0, []phase{{server{1000, fast, true}, 2, 64, 64}}},
		{"a small server", 0, []phase{{server{capacity: 2, latency: fast}, 30, 4, 28}}},
		{"load that passes", 0, []phase{{calm, 1, 64, 64}, {loaded, 15, 4, 4}, {calm, 4, 64, 64}}},
		{"slower disks", 0, []phase{{calm, 1, 64, 64}, {loaded, 60, 64, 64}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := NewLimiter(c.ceiling)
				for i, p := range c.phases {
					got := p.use(l, p.seconds*time.Second)
					if got < p.low || got > p.high {
						t.Errorf("phase %d: got %d operations at once, want %d to %d", i, got, p.low, p.high)
					}
				}
			})
		})
	}
}

func TestRemoteMounts(t *testing.T) {
	const table = `/dev/sda1 / ext4 rw 0 0
systemd-1 /proc/sys/fs/binfmt_misc autofs rw 0 0
lxcfs /var/lib/lxcfs fuse.lxcfs rw 0 0
/dev/sdb1 /media/stick fuseblk rw 0 0
fusectl /sys/fs/fuse/connections fusectl rw 0 0
nas:/export /mnt/my\040nas nfs4 rw 0 0
/etc/auto.home /home autofs rw 0 0
gluster:/volume /mnt/gluster fuse.glusterfs rw 0 0
`

	got, want := remoteMountsIn(table), []string{"/mnt/my nas", "/home", "/mnt/gluster"}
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
