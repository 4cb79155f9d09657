package maintenance

import (
	"cmp"
	"context"
	"errors"
	"hash/fnv"
	"io"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/semaphore"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// Client is the part of [s3.Client] that a [Worker] uses.
type Client interface {
	Capabilities() fsm.BucketCapabilities
	Now() time.Time

	List(ctx context.Context, prefix string) iter.Seq2[s3.Object, error]
	ListVersions(ctx context.Context, prefix string) iter.Seq2[s3.Object, error]
	ListAllVersions(ctx context.Context, prefix string) iter.Seq2[s3.Object, error]
	Head(ctx context.Context, key, versionID string) (s3.Object, error)
	Get(ctx context.Context, key, versionID string, offset, length int64) (io.ReadCloser, s3.Object, error)
	ReadAll(ctx context.Context, key, versionID string, limit int64) ([]byte, s3.Object, error)
	Put(ctx context.Context, upload s3.Upload) (s3.Object, error)
	Delete(ctx context.Context, key, versionID string) error

	GetLock(ctx context.Context, key, versionID string) (s3.Lock, error)
	ExtendLock(ctx context.Context, key, versionID string, lock s3.Lock) error
}

// Config configures a [Worker]. Client, Index, TempDir and Owner are required.
type Config struct {
	Client  Client
	Index   *index.Index
	TempDir string // for index snapshots on their way to or from the bucket

	Mode        fsm.LockMode
	Period      time.Duration // of the object locks; ignored without a mode
	KeepDeleted time.Duration

	// Now is the clock for the times of deletions; the default is the bucket's. Object locks always follow the
	// bucket's clock.
	Now func() time.Time
	// Owner reports whether the cluster has recently confirmed that this node may change the bucket.
	Owner func() bool
	// LacksRoom reports whether only a full bucket keeps this node from taking over.
	LacksRoom func() bool
	Log       hclog.Logger
}

// Worker maintains one bucket. Its methods are safe for concurrent use.
type Worker struct {
	cfg    Config
	client Client
	index  *index.Index
	log    hclog.Logger

	hasTakenOver atomic.Bool // the last call of TakeOver has succeeded
	isCurrent    atomic.Bool // the index knows all uploads since index/session was last replaced

	stateMu sync.Mutex
	state   state

	comparing       *semaphore.Weighted // held during a comparison
	comparedAt      atomic.Pointer[time.Time]
	storeComparedAt time.Time // guarded by comparing

	doubts   doubts
	session  session
	uploads  uploads
	findings findings
	renewal  renewal
	removal  removal
	saver    snapshotSaver
}

// stateValue is the name of the worker's state in the index.
const stateValue = "maintenance"

// state is the part of a worker that survives a restart.
type state struct {
	Complete  bool `json:"complete"`   // a rebuild has ended
	CleanStop bool `json:"clean_stop"` // the last process stopped with a current index

	// Session is the text of index/session. The bucket may still have PreviousSession instead.
	Session         string `json:"session,omitempty"`
	PreviousSession string `json:"previous_session,omitempty"`

	// WatchedSince is the time from which this node knows all uploads, by the bucket's clock.
	WatchedSince time.Time `json:"watched_since,omitzero"`
	// UnverifiedSince is when objects were taken from an index snapshot; zero once all are verified.
	UnverifiedSince time.Time `json:"unverified_since,omitzero"`

	// ModesAreFinal is set once the bucket has refused to change the mode of a lock that had ended.
	ModesAreFinal bool `json:"modes_are_final,omitempty"`

	Snapshot snapshotState        `json:"copy,omitzero"`
	Uploads  map[uint64]time.Time `json:"uploads,omitempty"` // set by a clean stop
}

// errNotOwner is returned for work that only the owner of the bucket may do.
var errNotOwner = errors.New("this node isn't the confirmed owner of the bucket")

// New returns a worker without making a request.
func New(cfg Config) (*Worker, error) {
	if cfg.Now == nil {
		cfg.Now = cfg.Client.Now
	}
	if cfg.Mode == fsm.NoLock {
		cfg.Period = 0
	}

	w := &Worker{
		cfg:       cfg,
		client:    cfg.Client,
		index:     cfg.Index,
		log:       cmp.Or(cfg.Log, hclog.NewNullLogger()),
		comparing: semaphore.NewWeighted(1),
	}
	if _, err := w.index.Value(stateValue, &w.state); err != nil {
		return nil, err
	}

	w.isCurrent.Store(w.state.CleanStop)
	w.uploads.begun, w.state.Uploads = w.state.Uploads, nil

	w.doubts.comparedAt, w.doubts.lostAt = map[string]time.Time{}, map[string]time.Time{}
	for ns, totals := range w.index.Namespaces() {
		if totals.Lost > 0 {
			w.doubts.noteLoss(ns)
		}
	}

	return w, w.findings.load(w)
}

// Close records a clean stop, which saves the next process a listing. Neither [Worker.Run] nor an
// upload may be in progress.
func (w *Worker) Close() error {
	w.hasTakenOver.Store(false)

	return errors.Join(w.findings.save(), w.changeState(func(s *state) {
		s.CleanStop, s.Uploads = w.isCurrent.Load(), w.uploads.all()
	}))
}

// Incomplete reports whether the index is new, or its rebuild was interrupted.
func (w *Worker) Incomplete() bool { return !w.readState().Complete }

func (w *Worker) readState() state {
	w.stateMu.Lock()
	defer w.stateMu.Unlock()

	return w.state
}

func (w *Worker) changeState(change func(*state)) error {
	w.stateMu.Lock()
	defer w.stateMu.Unlock()

	changed := w.state
	change(&changed)
	if err := w.index.SetValue(stateValue, changed); err != nil {
		return err
	}

	w.state = changed

	return nil
}

// mayChange reports whether this node is the confirmed owner and has taken over, so that it may change
// the bucket.
func (w *Worker) mayChange() bool { return w.hasTakenOver.Load() && w.cfg.Owner() }

// mayRenew reports whether the node may extend locks. That needs no room, and must go on if somebody fills
// the bucket.
func (w *Worker) mayRenew() bool { return w.mayChange() || w.cfg.LacksRoom != nil && w.cfg.LacksRoom() }

// update changes an object in the index under the mutex of its name, unless the index no longer has it.
func (w *Worker) update(ctx context.Context, o index.Object, change func(index.Object) error) error {
	unlock, err := w.index.Lock(ctx, o.Namespace, o.Name)
	if err != nil {
		return err
	}
	defer unlock()

	o, found, err := w.index.Find(o.Namespace, o.Name, o.Version)
	if err != nil || !found {
		return err
	}

	return change(o)
}

// objectCount returns the number of objects in the index.
func (w *Worker) objectCount() (count int64) {
	for _, totals := range w.index.Namespaces() {
		count += totals.Blobs + totals.Deleted + totals.Lost
	}

	return count
}

// refusedCount returns the number of objects that the bucket has refused to describe.
func (w *Worker) refusedCount() (count int64) {
	for _, totals := range w.index.Namespaces() {
		count += totals.Refused
	}

	return count
}

// fingerprint returns a hash that stands for its parts in large sets. It is stored, so it must not
// change.
func fingerprint(parts ...string) uint64 {
	hash := fnv.New64a()
	for _, part := range parts {
		hash.Write([]byte(part + "\x00"))
	}

	return hash.Sum64()
}

func fingerprintOf(o index.Object) uint64 { return fingerprint(o.Key(), o.Version) }
