package storage

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/giveup"
)

const (
	// reaperTick is how often a [reaper] looks for permits, and for a person's request.
	reaperTick = time.Second
	// answerPatience is how long a person waits for the cluster to take note of a batch.
	answerPatience = time.Minute
)

// reaper has the expired blobs of a store destroyed. It collects them in batches, which the [Housekeeper] reports,
// and passes the cluster's permits on to the store.
type reaper struct {
	store   backend.Store
	log     hclog.Logger
	changed func() // is called when a batch has begun or ended

	order      atomic.Pointer[permitOrder] // nil before the first standing order
	hasScanned atomic.Bool

	mu      sync.Mutex
	batches map[string]batch // by namespace; only run changes it

	// Only run uses these.
	scannedAt time.Time
	isWaiving bool                 // a person is giving up deleted data
	askedAt   map[string]time.Time // when the last batch of each namespace began
}

// permitOrder is what a standing order says about expired blobs.
type permitOrder struct {
	permits []fsm.Permit
}

// batch is the blobs of a namespace that were expired at one moment. It stays as it is until they are gone, because
// a changed request needs a new check.
type batch struct {
	fsm.Expiry
	until int64 // the last time of deletion
}

// permitFor returns the verdict on a batch, and false if the cluster has not heard of it yet.
func (o *permitOrder) permitFor(b batch) (fsm.Permit, bool) {
	i := slices.IndexFunc(o.permits, func(p fsm.Permit) bool { return p.Batch == b.Batch })
	if i < 0 {
		return fsm.Permit{}, false
	}

	return o.permits[i], true
}

// expiryOf returns what the cluster must know about the expired blobs of a namespace.
func (r *reaper) expiryOf(ns string) fsm.Expiry {
	r.mu.Lock()
	defer r.mu.Unlock()

	return r.batches[ns].Expiry
}

// run works until ctx ends.
func (r *reaper) run(ctx context.Context) {
	serveWaiver := r.openMailbox(ctx)

	for backoff.Sleep(ctx, reaperTick) == nil {
		serveWaiver()

		order := r.order.Load()
		if order == nil {
			continue
		}

		isDue := time.Since(r.scannedAt) >= backend.ScanEvery(r.store.KeepDeleted())
		if isDue {
			r.scannedAt = time.Now()
		}

		err := r.step(order, isDue)
		if !r.hasScanned.Swap(true) {
			r.changed()
		}
		if err != nil {
			r.log.Error("could not remove expired deleted blobs", "error", err)
			_ = backoff.Sleep(ctx, reportEvery) // the loop notices the end of ctx
		}
	}
}

// step destroys what the order permits. With scan, it also looks for further expired blobs.
func (r *reaper) step(order *permitOrder, scan bool) error {
	permits := backend.Permits{}
	for ns, b := range r.batches {
		if p, _ := order.permitFor(b); p.Granted {
			permits[ns] = b.until
		}
	}
	r.store.SetPermits(permits)

	var errs []error
	if scan || len(permits) > 0 {
		n, err := r.store.Reap()
		if n > 0 {
			r.log.Info("removed expired deleted blobs", "blobs", n)
		}

		errs = append(errs, err, r.endBatches(permits, scan))
	}
	if scan {
		errs = append(errs, r.beginBatches())
	}

	return errors.Join(errs...)
}

// endBatches forgets the permitted batches whose blobs are gone. With all, it looks at the others too: a repair may
// have taken their blobs back.
func (r *reaper) endBatches(permits backend.Permits, all bool) error {
	for _, ns := range slices.Collect(maps.Keys(r.batches)) {
		if !all && permits[ns] == 0 {
			continue
		}

		left, err := r.store.Expired(ns)
		if err != nil {
			return err
		}
		if left.Blobs == 0 || left.From > r.batches[ns].until {
			r.setBatch(ns, batch{})
		}
	}

	return nil
}

// beginBatches asks for the expired blobs of the namespaces without a batch. Each request costs a check, and the
// locks in a bucket end one by one, so a namespace pauses between two.
func (r *reaper) beginBatches() (errs error) {
	pause := min(r.store.KeepDeleted()/4, 18*time.Hour)

	for _, usage := range r.store.Reports(func(u fsm.UsageReport) bool { return u.Deleted > 0 }) {
		ns := usage.Repository
		_, waits := r.batches[ns]
		if waits || time.Since(r.askedAt[ns]) < pause {
			continue
		}

		expired, err := r.store.Expired(ns)
		if err != nil || expired.Blobs == 0 {
			errs = errors.Join(errs, err)
			continue
		}

		expiry := fsm.Expiry{Batch: rand.Uint64() | 1, Unlisted: len(expired.DataPacks) > 0, Waived: r.isWaiving}
		r.askedAt[ns] = time.Now()
		r.setBatch(ns, batch{expiry, expired.Until})
	}

	return errs
}

// setBatch replaces the batch of a namespace. The zero value removes it.
func (r *reaper) setBatch(ns string, b batch) {
	defer r.changed()

	r.mu.Lock()
	defer r.mu.Unlock()

	if r.batches[ns] = b; b == (batch{}) {
		delete(r.batches, ns)
	}
}

// openMailbox returns a function that answers a request of package giveup, if there is one.
func (r *reaper) openMailbox(ctx context.Context) (serve func()) {
	store, ok := r.store.(backend.Waiver)
	if !ok {
		return func() {}
	}

	mailbox := store.Mailbox()
	if err := mailbox.Clear(); err != nil {
		r.log.Warn("can't take requests to give up deleted data", "error", err)
		return func() {}
	}

	return func() {
		err := mailbox.Serve(func(isAwaited func() bool) error {
			if err := store.Waive(); err != nil {
				return err
			}
			return r.destroyWaived(ctx, isAwaited)
		})
		if err != nil && !errors.Is(err, os.ErrNotExist) && ctx.Err() == nil {
			r.log.Warn("could not give up all deleted data", "error", err)
		}
	}
}

// destroyWaived asks for all expired blobs anew, and follows the requests while a person waits for them.
func (r *reaper) destroyWaived(ctx context.Context, isAwaited func() bool) error {
	r.isWaiving = true
	defer func() { r.isWaiving = false }()

	clear(r.askedAt)
	for _, ns := range slices.Collect(maps.Keys(r.batches)) {
		r.setBatch(ns, batch{})
	}

	for began, scan := time.Now(), true; isAwaited(); scan = false {
		order := r.order.Load()
		if order == nil {
			return giveup.ErrHeld
		}
		err := r.step(order, scan)
		if err != nil || len(r.batches) == 0 {
			return err
		}

		isOpen := func(b batch) bool {
			p, known := order.permitFor(b)
			if !known {
				return time.Since(began) < answerPatience
			}

			return !p.Refused
		}
		if !slices.ContainsFunc(slices.Collect(maps.Values(r.batches)), isOpen) {
			return giveup.ErrHeld
		}
		if err := backoff.Sleep(ctx, reaperTick/4); err != nil {
			return err
		}
	}

	return nil
}
