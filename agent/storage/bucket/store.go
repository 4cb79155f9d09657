package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/singleflight"

	"bcm/agent"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/maintenance"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// Options configure a [Store]. S3 and Cluster are required.
type Options struct {
	S3      s3.Config
	Cluster string // the id of the node's cluster
	Node    string // the node's name

	Lock     fsm.LockMode
	LockFor  time.Duration // 0 means 30 days
	Capacity int64         // bytes that blobs may use in the bucket; 0 means unlimited
	Prices   fsm.BucketPrices

	MinAge      time.Duration // the age from which a blob may be deleted; 0 means 1 hour
	KeepDeleted time.Duration // how long a deleted blob can still be read as of an earlier time
	KeepFree    int64         // bytes of the directory's disk that uploads may not use
	CacheSize   int64         // in bytes; 0 means 1 GiB

	// Patience is how long a call waits for the bucket; 0 means 45 seconds. It must be shorter than
	// the stall timeout of [blob.Client].
	Patience time.Duration
	// CheckEvery is the time between two checks of a bucket without problems; 0 means a day.
	CheckEvery time.Duration
	// Clock replaces the clock for the times of blobs and deletions in tests. Object locks and requests use
	// the real time.
	Clock func() time.Time
}

// Store stores blobs in a bucket. Its methods are safe for concurrent use. It changes the bucket only
// while [Store.Maintain] runs and [Store.SetOwnership] has made it the owner.
type Store struct {
	dir      string
	opt      Options
	log      hclog.Logger
	dirLock  *agent.DirLock
	identity identity
	moved    bool // the endpoint has changed since the last start

	client   *s3.Client
	index    *index.Index
	cache    *blobCache
	owner    *ownerGuard
	worker   *maintenance.Worker
	reclaims *backend.Reclaims
	trend    *backend.SpaceTrend
	meter    CostMeter
	reserved backend.Reservations

	// lifetime ends with Close. It is the context of transfers, which may outlast their calls.
	lifetime  context.Context //nolint:containedctx // the methods of a backend have no context
	stop      context.CancelFunc
	transfers sync.WaitGroup
	downloads singleflight.Group // by key and version

	lastCheck   atomic.Pointer[checkResult]
	refusal     atomic.Pointer[refusal]
	indexSynced atomic.Pointer[fsm.Fence] // the election for which the index was compared with the bucket

	mu          sync.Mutex
	commitLocks map[string]*sync.RWMutex // by namespace
	comparisons map[comparisonKey]*comparison
	provedUntil map[string]time.Time // by namespace; see [Store.compare]
}

var (
	_ backend.Store        = (*Store)(nil)
	_ backend.Bucket       = (*Store)(nil)
	_ backend.FullScrubber = (*Store)(nil)
)

// Open checks the bucket and opens the store in it, with its index in dir. It creates the store if
// the check finds no problem, and builds the index from the bucket if dir has none.
//
// A store that exists opens in spite of problems, so that its backups can be restored; see
// [Store.Report]. With an index, it even opens while the bucket is down. The error wraps
// [agent.ErrLocked] if another process uses the directory.
func Open(ctx context.Context, dir string, opt Options, log hclog.Logger) (_ *Store, err error) {
	opt.LockFor = cmp.Or(opt.LockFor, 30*24*time.Hour)
	opt.MinAge = cmp.Or(opt.MinAge, time.Hour)
	opt.CacheSize = cmp.Or(opt.CacheSize, 1<<30)
	opt.Patience = cmp.Or(opt.Patience, 45*time.Second)
	opt.CheckEvery = cmp.Or(opt.CheckEvery, 24*time.Hour)

	s := &Store{
		dir:         dir,
		opt:         opt,
		log:         log,
		commitLocks: map[string]*sync.RWMutex{},
		comparisons: map[comparisonKey]*comparison{},
		provedUntil: map[string]time.Time{},
	}

	opt.S3.OnUse, opt.S3.OnNoBucket = s.count, s.suspectEmptied
	if s.client, err = s3.New(opt.S3); err != nil {
		return nil, fmt.Errorf("storage.bucket: %w", err)
	}
	if s.dirLock, err = agent.LockDir(dir); err != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}

	s.lifetime, s.stop = context.WithCancel(context.Background())
	for _, step := range []func(context.Context) error{s.openDir, s.connect, s.startWorker, s.warnOfWeakerLocks} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(err, s.closeParts())
		}
	}

	s.sampleUse()

	return s, nil
}

// startWorker creates the parts that work in the background, and completes the index.
func (s *Store) startWorker(ctx context.Context) (err error) {
	s.owner = newOwnerGuard(ownerConfig{
		Client:     s.client,
		Node:       s.opt.Node,
		LockPeriod: s.opt.LockFor,
		Verify:     s.beforeClaim,
		TakeOver:   s.takeOver,
		Failed:     s.probe,
		Tampered:   s.tampered,
		Log:        s.log,
	})

	s.worker, err = maintenance.New(maintenance.Config{
		Client:      s.client,
		Index:       s.index,
		TempDir:     s.tmpDir(),
		Mode:        s.opt.Lock,
		Period:      s.opt.LockFor,
		KeepDeleted: s.opt.KeepDeleted,
		Now:         s.now,
		Owner:       s.owner.Claimed,
		LacksRoom:   s.owner.LacksRoom,
		Log:         s.log,
	})
	if err != nil {
		return err
	}
	if !s.worker.Incomplete() && !s.moved {
		return nil
	}
	if err := s.worker.Rebuild(ctx); err != nil {
		return fmt.Errorf("storage: building the index from the bucket: %w", err)
	}

	return nil
}

// suspectEmptied tells the worker of a sign that the bucket was emptied. During Open there may be no worker
// yet; the takeover that follows notices an emptied bucket by itself.
func (s *Store) suspectEmptied() {
	if s.worker != nil {
		s.worker.SuspectEmptied()
	}
}

// tampered reports a change of one of the store's own objects.
func (s *Store) tampered(key, what string) {
	s.suspectEmptied()
	s.worker.Tampered(key, what)
}

// Close interrupts the transfers that have outlasted their calls, and releases the directory. No
// other call may be in progress.
func (s *Store) Close() error {
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()

	s.transfers.Wait()

	return errors.Join(s.worker.Close(), s.saveUse(), s.closeParts())
}

func (s *Store) closeParts() (err error) {
	s.stop()
	s.client.Close()
	if s.index != nil {
		err = s.index.Close()
		if s.index.Damaged() { // the next start might not notice it
			err = errors.Join(err, s.setIndexAside())
		}
	}

	return errors.Join(err, s.dirLock.Unlock())
}

// startTransfer runs a transfer that Close waits for. Handlers of an HTTP server that was shut down may still
// call the store after Close; such a transfer fails at once, because the lifetime has ended.
func (s *Store) startTransfer(transfer func()) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.lifetime.Err() != nil {
		go transfer()
		return
	}

	s.transfers.Go(transfer)
}

// Maintenance returns the worker that renews locks and removes objects, so that tests can run single
// passes.
func (s *Store) Maintenance() *maintenance.Worker { return s.worker }

// maxClockDrift is how far the host's clock may differ from the bucket's and still be used. The host's clock
// is preferred: it is more precise, and agrees with the times that users give for reads as of a time.
const maxClockDrift = time.Minute

// now returns the current time for measuring the age of blobs and deletions.
func (s *Store) now() time.Time {
	switch {
	case s.opt.Clock != nil:
		return s.opt.Clock()
	case s.client.Skew().Abs() > maxClockDrift:
		return s.client.Now().Round(0)
	default:
		return time.Now().Round(0)
	}
}

// requestContext returns the context for the requests of one call. Their cost is charged to the namespace.
// They give up early enough for the call to report the reason within its patience.
func (s *Store) requestContext(parent context.Context, ns string) context.Context {
	limit := s.opt.Patience * 2 / 3
	patience := s3.Patience{RetryFor: limit, Stall: cmp.Or(s.opt.S3.Patience.Stall, limit)}

	return s3.WithPatience(s3.WithAccount(parent, ns), patience)
}

// callContext returns a request context that ends when a call must return.
func (s *Store) callContext(ns string) (context.Context, context.CancelFunc) {
	return context.WithTimeout(s.requestContext(s.lifetime, ns), s.opt.Patience)
}

// classify turns the error of a request into the one that tells a client whether to try again. It
// leaves other errors as they are.
func (s *Store) classify(err error) error {
	_, fromBucket := errors.AsType[*s3.Error](err)
	cause := fmt.Errorf("bucket %s: %w", s.opt.S3.Bucket, err)

	switch {
	case errors.Is(err, blob.ErrUnavailable), errors.Is(err, blob.ErrForbidden):
		return err
	case errors.Is(err, index.ErrDamaged):
		return s.tryAgain("%w; restart the storage node to rebuild it", err)
	case errors.Is(err, s3.ErrFull):
		return &backend.NoRoomError{Code: blob.CodeFull, Detail: cause.Error()}
	case errors.Is(err, s3.ErrUnavailable), errors.Is(err, s3.ErrChecksum), errors.Is(err, s3.ErrChanged):
		return &backend.UnavailableError{Cause: cause}
	case fromBucket:
		return &backend.RefusedError{Cause: cause}
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return s.tooSlow()
	default:
		return backend.WrapDiskFull(err)
	}
}

// tooSlow returns the error of a call that has waited for [Options.Patience].
func (s *Store) tooSlow() error {
	if _, reason := s.client.Outage(); reason != nil {
		return s.tryAgain("%w", reason)
	}

	return s.tryAgain("the transfer has not finished within %v", s.opt.Patience)
}

func (s *Store) tryAgain(format string, args ...any) error {
	return &backend.UnavailableError{Cause: fmt.Errorf("bucket %s: %w", s.opt.S3.Bucket, fmt.Errorf(format, args...))}
}

func (s *Store) refuse(format string, args ...any) error {
	return &backend.RefusedError{Cause: fmt.Errorf("bucket %s: %w", s.opt.S3.Bucket, fmt.Errorf(format, args...))}
}

// nullVersion names the version of an object that was stored while the bucket had no versions.
const nullVersion = "null"

// versionID returns the version to name in requests for an object. In a bucket with versions, a
// request without one would concern the current version, which may be somebody else's.
func (s *Store) versionID(o index.Object) string {
	if o.Version == "" && s.client.Capabilities().Versions {
		return nullVersion
	}

	return o.Version
}
