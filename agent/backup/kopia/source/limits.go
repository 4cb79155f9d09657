package source

import (
	"cmp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"bcm/agent/backup/kopia/inflight"
	"bcm/agent/stall"
)

// A local source is read by one of kopia's workers for each CPU, and one more, because a worker that
// fills a pack waits until the storage has it. A remote source spends its time waiting for the
// server. So kopia gets many workers for it, and the limits here decide how many of them may use the
// source, the memory and the repository.

const (
	// writerMemory is about the most memory that the object writer of a file holds.
	writerMemory = 16 << 20
	// minWriters is how many large files are read at once, unless there are more CPUs.
	minWriters = 8
	// workersPerOperation allows for the files that wait for their turn, and for the directories
	// that wait for their entries.
	workersPerOperation = 6
)

// readLimits are the limits for reading one source.
type readLimits struct {
	workers       int  // of kopia
	hasRemote     bool // a part of the source may be remote
	local, remote ioLimiter

	memory *semaphore.Weighted // bytes in object writers
	writes tickets             // for passing data of small files to the repository

	mu        sync.Mutex
	largeDirs map[int]tickets // by depth
}

// ioLimiter limits the operations on either the local or the remote file systems of a source.
type ioLimiter struct {
	inFlight    *inflight.Limiter // shared by the local and the remote limiter; nil if operations aren't limited
	files, dirs tickets           // for entries that kopia works on; nil if its workers are the limit
	ahead       int               // most lookups ahead of kopia; 0 for local file systems
	lookups     atomic.Int32      // unfinished lookups ahead
	monitor     *stall.Monitor    // each operation is progress, even if it completes no file
}

// LimitReads sets how much of the source is read at once. maxReads is the most operations at once,
// and parallel the number of files that are read at once from local disks. Both are automatic if
// they are 0. Call it before the source is read.
func (s *Source) LimitReads(maxReads, parallel int, m *stall.Monitor) {
	limits := newReadLimits(maxReads, parallel, s.reachesShare())
	limits.local.monitor, limits.remote.monitor = m, m
	s.reader.limits = limits
}

// ExpectLatency passes on the result of [Inspector.Latency] on another node. Call it after [Source.LimitReads].
func (s *Source) ExpectLatency(calm time.Duration) { s.reader.limits.remote.inFlight.Expect(calm) }

// Workers returns how many workers kopia needs for the source.
func (s *Source) Workers() int { return s.reader.limits.workers }

func newReadLimits(maxReads, parallel int, hasRemote bool) *readLimits {
	parallel = cmp.Or(parallel, runtime.NumCPU()+1)
	inFlight := inflight.NewLimiter(maxReads)
	ceiling := inFlight.Ceiling()

	l := &readLimits{
		workers:   parallel,
		hasRemote: hasRemote,
		memory:    semaphore.NewWeighted(int64(max(parallel, minWriters)) * writerMemory),
		writes:    make(tickets, max(parallel, minWriters/2)),
		largeDirs: map[int]tickets{},
	}

	l.remote.inFlight = inFlight
	l.remote.files, l.remote.dirs = make(tickets, 2*ceiling), make(tickets, ceiling)
	l.remote.ahead = 2 * ceiling

	if maxReads > 0 {
		l.local.inFlight = inFlight
	}

	if hasRemote {
		l.workers += workersPerOperation * ceiling
		l.local.files, l.local.dirs = make(tickets, parallel), make(tickets, parallel)
	}

	return l
}

// reachesShare reports whether a path of the source is remote, or the backup may enter a remote
// mount below it.
func (s *Source) reachesShare() bool {
	if slices.ContainsFunc(s.sourcePaths, func(t sourcePath) bool { return t.remote }) {
		return true
	}

	mounts := inflight.RemoteMounts()
	for _, t := range s.sourcePaths {
		prefix := strings.TrimSuffix(resolveLinks(t.path), "/") + "/"
		for _, mount := range mounts {
			rel, below := strings.CutPrefix(mount, prefix)
			if below && (!s.reader.oneFileSystem || t.includes(rel) || t.includesBelow(rel)) {
				return true
			}
		}
	}

	return false
}

// limiter returns the limiter for the file system of a node.
func (n *diskNode) limiter() *ioLimiter {
	if n.remote {
		return &n.reader.limits.remote
	}
	return &n.reader.limits.local
}

// acquire waits until the caller may use the source, for one operation after the other. The caller must
// call release before it calls acquire again or waits for a ticket.
func (l *ioLimiter) acquire() {
	if l.inFlight != nil {
		l.inFlight.Acquire()
	}
}

func (l *ioLimiter) release() {
	l.monitor.Moved()
	if l.inFlight != nil {
		l.inFlight.Release()
	}
}

// timed calls an operation, and adapts the limit to its latency if the file system is remote.
func (l *ioLimiter) timed(operation func()) {
	if l.ahead == 0 {
		operation()
		return
	}

	began := time.Now()
	operation()
	l.inFlight.Observe(time.Since(began))
}

// forEach calls lookUp for 0 to n-1. If the source may be remote, it does so in parallel, within the
// limit of operations.
func (l *readLimits) forEach(n int, lookUp func(i int)) {
	if !l.hasRemote {
		for i := range n {
			l.local.acquire()
			lookUp(i)
			l.local.release()
		}

		return
	}

	var next atomic.Int64
	var running sync.WaitGroup
	for range min(n, l.remote.inFlight.Ceiling()) {
		running.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				l.remote.acquire()
				lookUp(i)
				l.remote.release()
			}
		})
	}

	running.Wait()
}
