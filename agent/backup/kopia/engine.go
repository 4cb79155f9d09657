package kopia

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/divide"
	"bcm/agent/storage/blob"
	_ "bcm/internal/kopiaenv" // the library must not see the variables of kopia's program
	"bcm/internal/panics"
)

// Options configure an [Engine]. A zero field means its default.
type Options struct {
	Log hclog.Logger

	// files read from local disks or written at once; default: about one for each CPU, at least 8 for restores
	Parallel           int
	CheckpointInterval time.Duration // interval at which a running backup is saved; default 5 minutes, at most 45
	CancelGrace        time.Duration // how long a cancelled backup may take to save its state; default 8 seconds
	MaxOpen            int           // number of repositories kept open; default 16
	IdleTimeout        time.Duration // how long an unused repository is kept open; default 10 minutes
	PackCacheMiB       int           // MiB of packs kept in memory per open repository; default 32
	// maximum size of each repository's data cache on disk; the caches for directories and indexes
	// may each be four times as large; default 256 MiB
	CacheBytes int64
	CacheDir   string // the CacheDir of the repositories; unused caches in it are removed; if empty, none are

	// number of entries above which a backup keeps those of a directory in temporary files, and number of
	// files that restores and verifications sort by their packs at once; default 20,000
	HugeFolder int

	// how long listings and reads of single files go on without asking the storage for new indexes; default 0
	IndexLifetime time.Duration

	Division divide.Tuning // thresholds of divided backups

	Storage blob.Options // timeouts and retries of the storage client

	now             func() time.Time // kopia's clock, for tests
	ctimeResolution time.Duration    // resolution of the change times of files; default 20 ms
	claimInterval   time.Duration    // see restore.Request, for tests
	restoreBatch    int              // files of a restore that share a flush, for tests
	testHook        func()           // called repeatedly while a source is read, for tests
	stopHook        func()           // called after kopia was asked to stop, for tests
}

func (o Options) withDefaults() Options {
	if o.Log == nil {
		o.Log = hclog.NewNullLogger()
	}
	if o.CheckpointInterval <= 0 {
		o.CheckpointInterval = 5 * time.Minute
	}
	if o.CancelGrace <= 0 {
		o.CancelGrace = 8 * time.Second // an agent that stops waits 10 seconds for its roles
	}
	if o.MaxOpen <= 0 {
		o.MaxOpen = 16
	}
	if o.IdleTimeout <= 0 {
		o.IdleTimeout = 10 * time.Minute
	}
	if o.PackCacheMiB <= 0 {
		o.PackCacheMiB = 32
	}
	if o.CacheBytes <= 0 {
		o.CacheBytes = 256 << 20
	}
	if o.HugeFolder <= 0 {
		o.HugeFolder = 20_000
	}
	if o.testHook == nil {
		o.testHook = func() {}
	}
	if o.ctimeResolution <= 0 {
		o.ctimeResolution = 20 * time.Millisecond
	}

	o.CheckpointInterval = min(o.CheckpointInterval, 45*time.Minute)
	o.Storage.Log, o.Storage.Listings = o.Log, blob.NewListings()
	return o
}

// Engine implements [backup.Engine] with kopia.
type Engine struct {
	opt     Options
	opening chan struct{} // semaphore of [Engine.awaitTurnToOpen]

	mu            sync.Mutex
	open          map[handleKey]*handle
	openCount     int            // how many times a repository was opened
	idleTimer     *time.Timer    // closes unused repositories; nil if none are open
	background    sync.WaitGroup // closing of repositories and removal of caches
	sweepTimer    *time.Timer    // removes unused caches
	closed        bool
	usedCacheDirs map[string]bool // cache directories that this engine has used
}

var _ backup.Engine = (*Engine)(nil)

// New returns an engine.
func New(opt Options) *Engine {
	e := &Engine{
		opt:           opt.withDefaults(),
		opening:       make(chan struct{}, runtime.GOMAXPROCS(0)),
		open:          map[handleKey]*handle{},
		usedCacheDirs: map[string]bool{},
	}
	if opt.CacheDir != "" {
		e.sweepCaches()
	}

	return e
}

// Close closes the open repositories. No other method may be running.
func (e *Engine) Close() error {
	defer e.background.Wait()

	e.mu.Lock()
	defer e.mu.Unlock()

	e.closed = true
	for _, timer := range []*time.Timer{e.idleTimer, e.sweepTimer} {
		if timer != nil {
			timer.Stop()
		}
	}

	var errs []error
	for key, h := range e.open {
		delete(e.open, key)
		errs = append(errs, h.close(context.Background()))
	}

	return errors.Join(errs...)
}

// abortTimeout is how long an operation may take to return after it was aborted.
const abortTimeout = time.Second

// runAbandonable runs an operation that a source or target may block forever, such as a network
// mount whose server is gone. A blocked system call can't be interrupted. So when ctx has ended
// and the operation doesn't return, it is left behind without access to the storage, and
// runAbandonable returns. blocker is "source" or "target", for messages.
func runAbandonable[T any](ctx context.Context, e *Engine, blocker string, work func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}

	done := make(chan result, 1)
	go func() {
		var r result
		r.value, r.err = panics.Catch(work)
		done <- r
	}()

	var r result
	select {
	case r = <-done:
	case <-ctx.Done():
		select {
		case r = <-done:
		case <-time.After(e.opt.CancelGrace + abortTimeout):
			e.opt.Log.Warn("a cancelled run was left behind because its " + blocker + " doesn't respond")
			r.err = fmt.Errorf("%w: the %s %w", backup.ErrCanceled, blocker, backup.ErrHung)
		}
	}

	return r.value, r.err
}

// logPanic logs a panic of work that no run depends on.
func (e *Engine) logPanic(err error) {
	if p, ok := errors.AsType[*panics.Error](err); ok {
		e.opt.Log.Error("background work panicked", "panic", p.Value, "stack", p.Stack)
	}
}
