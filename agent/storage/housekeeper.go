package storage

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/fsm"
	"bcm/fsm/command"
)

const (
	// checkEvery is how often a [Housekeeper] looks at the store.
	checkEvery = 5 * time.Second
	// reportEvery is the minimum time between two reports of changed sizes, because each is an
	// entry in the replicated log. It is also the pause after a failure.
	reportEvery = 30 * time.Second
	// maxCheckGap is the time without a check after which everything is reported again.
	maxCheckGap = 4 * reportEvery
)

// Housekeeper tells the cluster how much space each repository takes in a store, and deletes the
// old copies and expired blobs whose end the cluster permits. If the store is in a bucket, it also
// reports the state of the bucket.
type Housekeeper struct {
	store     backend.Purger
	reaper    *reaper
	log       hclog.Logger
	send      func(context.Context, fsm.Command) error
	reclaimed atomic.Pointer[reclaims]
	wake      chan struct{}
	bucket    *bucketReporter // nil for a disk
	filling   sync.Map        // its values are the namespaces of the running copies

	filled sync.Map // namespaces whose copies have ended since the last check

	hasReported atomic.Bool

	// Only Run uses these.
	reportedUnder mandate
	reported      map[string]fsm.UsageReport
	reportedAt    time.Time
	checkedAt     time.Time
	completeAt    time.Time            // of the last report that left out no change
	failedAt      map[string]time.Time // of purges, by namespace
}

// reclaims lists the copies that the cluster allows the storage to delete.
type reclaims struct {
	epoch uint64
	items []fsm.Reclaim
}

// NewHousekeeper returns a housekeeper. send must return nil only if the cluster has applied the
// command.
func NewHousekeeper(
	store backend.Store,
	send func(context.Context, fsm.Command) error,
	log hclog.Logger,
) *Housekeeper {
	h := &Housekeeper{
		store:    store,
		log:      log,
		send:     send,
		wake:     make(chan struct{}, 1),
		reported: map[string]fsm.UsageReport{},
		failedAt: map[string]time.Time{},
	}

	h.reaper = &reaper{
		store:   store,
		log:     log,
		changed: func() { notify(h.wake) },
		batches: map[string]batch{},
		askedAt: map[string]time.Time{},
	}

	if b, ok := store.(backend.Bucket); ok {
		h.bucket = &bucketReporter{
			store: b,
			send:  h.sendWithTimeout,
			log:   log,
			wake:  make(chan struct{}, 1),
		}
	}

	return h
}

// Capacity returns what the node reports as the capacity of its store. A storage in a bucket offers
// no space until it is the owner, so that the cluster never takes it for a disk.
func (h *Housekeeper) Capacity(ofStore fsm.Capacity) fsm.Capacity {
	if h.bucket != nil && !h.bucket.mandate.Load().isOwner() {
		return fsm.PendingBucket
	}

	return ofStore
}

// keep takes the ownership, the permits and the reclaims from a standing order.
func (h *Housekeeper) keep(o fsm.Order, epoch uint64) {
	if h.bucket != nil {
		h.bucket.setOwnership(o.Bucket, epoch)
	}

	h.reaper.order.Store(&permitOrder{o.Permits})
	h.setReclaims(o.Reclaims, epoch)
}

// noteWork makes a bucket's costs be reported soon.
func (h *Housekeeper) noteWork() {
	if h.bucket != nil {
		h.bucket.hadWork.Store(true)
	}
}

// beginCopy prepares for a copy into a namespace. The caller must call end, also after an error.
func (h *Housekeeper) beginCopy(ns string) (end func(), err error) {
	h.filling.Store(&ns, ns)

	// The repository may have moved back to this storage, so its existing blobs must not be purged.
	return func() {
		h.filling.Delete(&ns)
		h.filled.Store(ns, true)
	}, h.store.CancelCountdown(ns)
}

// awaitsFirstBlob reports whether a copy is about to fill a namespace that is reclaimed already. If it were
// reported as empty, the cluster would forget the reclaim, and keep what arrives later.
func (h *Housekeeper) awaitsFirstBlob(r fsm.UsageReport) bool {
	for _, ns := range h.filling.Range {
		if ns == r.Repository {
			return r.Empty() && r.Countdown != fsm.ReclaimCountdown{}
		}
	}

	return false
}

// mandateIn returns the mandate under which the storage works in an epoch, and false if it has
// none: the blobs of a bucket are only its owner's concern.
func (h *Housekeeper) mandateIn(epoch uint64) (mandate, bool) {
	if h.bucket == nil {
		return mandate{epoch: epoch}, true
	}

	m := h.bucket.mandate.Load()
	if !m.isOwner() {
		return mandate{}, false
	}

	return *m, true
}

// setReclaims replaces the reclaims.
func (h *Housekeeper) setReclaims(items []fsm.Reclaim, epoch uint64) {
	before := h.reclaimed.Swap(&reclaims{epoch, items})
	if before != nil && before.epoch == epoch && slices.Equal(before.items, items) {
		return
	}

	notify(h.wake)
}

// Run works until ctx ends. It does nothing before the first standing order.
func (h *Housekeeper) Run(ctx context.Context) error {
	var reporting sync.WaitGroup
	defer reporting.Wait()

	reporting.Go(func() { h.reaper.run(ctx) })
	if h.bucket != nil {
		reporting.Go(func() { h.bucket.run(ctx) })
	}

	timer := time.NewTimer(checkEvery)
	defer timer.Stop()

	for {
		select {
		case <-timer.C:
		case <-h.wake:
		case <-ctx.Done():
			return nil
		}

		pause := checkEvery
		if err := h.check(ctx); err != nil {
			h.log.Debug("could not report the sizes of repositories", "error", err)
			pause = reportEvery
		}

		timer.Reset(pause)
	}
}

// check acts on the reclaims once, and reports the sizes.
func (h *Housekeeper) check(ctx context.Context) error {
	orders := h.reclaimed.Load()
	if orders == nil {
		return nil
	}

	under, ok := h.mandateIn(orders.epoch)
	if !ok {
		return nil
	}

	h.updateCountdowns(orders.items)
	h.purgeDue(ctx, orders.items)

	hasScanned := h.reaper.hasScanned.Load()
	err := h.report(ctx, under)
	if hasScanned && err == nil {
		h.hasReported.Store(true)
	}

	return err
}

// HasReported reports whether the cluster has heard of the contents of the store, and of its expired blobs.
func (h *Housekeeper) HasReported() bool { return h.hasReported.Load() }

// updateCountdowns starts the countdowns of reclaimed copies and stops all others.
func (h *Housekeeper) updateCountdowns(items []fsm.Reclaim) {
	reclaimed := make(map[string]bool, len(items))
	for _, r := range items {
		reclaimed[r.Repository] = true
		if err := h.store.StartCountdown(r.Repository, r.Fence); err != nil {
			h.log.Warn("could not record a release", "namespace", r.Repository, "error", err)
		}
	}

	withdrawn := func(r fsm.UsageReport) bool {
		return r.Countdown != fsm.ReclaimCountdown{} && !reclaimed[r.Repository]
	}
	for _, r := range h.store.Reports(withdrawn) {
		if err := h.store.CancelCountdown(r.Repository); err != nil {
			h.log.Error("could not take back a release", "namespace", r.Repository, "error", err)
		}
	}
}

// purgeDue deletes the copies that both the cluster and the store's own clock allow to be deleted.
func (h *Housekeeper) purgeDue(ctx context.Context, items []fsm.Reclaim) {
	for _, r := range items {
		ns := r.Repository
		if !r.Delete || time.Since(h.failedAt[ns]) < reportEvery || ctx.Err() != nil {
			continue
		}

		stored := h.store.Stored(ns)
		if stored.Blobs+stored.Lost == 0 {
			continue
		}

		err := h.sendWithTimeout(ctx, &command.PurgeCopy{Repository: ns, Reclaim: r.Fence})
		if err == nil {
			err = h.store.Purge(ns)
		}

		if err != nil {
			h.log.Warn("old copy not deleted", "namespace", ns, "error", err)
			h.failedAt[ns] = time.Now()
			continue
		}

		h.log.Info("old copy deleted", "namespace", ns, "bytes", stored.Used)
	}
}

// report sends what has changed since the last report, and everything under a new mandate.
func (h *Housekeeper) report(ctx context.Context, under mandate) error {
	// A machine that resumes from a snapshot of its memory doesn't know what was reported since.
	now := time.Now().Round(0)
	wasAway := now.Sub(h.checkedAt) > maxCheckGap
	h.checkedAt = now

	if under != h.reportedUnder || wasAway {
		h.reportedUnder, h.reportedAt = under, time.Time{}
		clear(h.reported)
	}

	// The result of a copy replaces the reported contents, so even a return to those is news.
	for ns := range h.filled.Range {
		h.filled.Delete(ns)
		if r, ok := h.reported[ns.(string)]; ok {
			r.Contents = 0
			h.reported[r.Repository] = r
		}
	}

	complete := time.Since(h.completeAt) >= countersEvery
	changed := h.store.Reports(func(r fsm.UsageReport) bool {
		reported := h.reported[r.Repository]
		r.Expiry = h.reaper.expiryOf(r.Repository)

		return r != reported && (complete || differsBeyondUpkeep(r, reported)) && !h.awaitsFirstBlob(r)
	})
	for i, r := range changed {
		changed[i].Expiry = h.reaper.expiryOf(r.Repository)
	}

	if time.Since(h.reportedAt) < reportEvery && !slices.ContainsFunc(changed, h.isUrgent) {
		return nil
	}

	for batch := range slices.Chunk(changed, fsm.MaxUsageReports) {
		if err := h.sendWithTimeout(ctx, &command.ReportUsage{Reports: batch}); err != nil {
			return err
		}

		h.reportedAt = time.Now()
		h.noteWork()

		for _, r := range batch {
			h.reported[r.Repository] = r
		}
	}

	if complete {
		h.completeAt = time.Now()
	}

	return nil
}

// isUrgent reports whether a repository's report has changed in anything but its size.
func (h *Housekeeper) isUrgent(now fsm.UsageReport) bool {
	reported := h.reported[now.Repository]

	return reported.Empty() != now.Empty() ||
		reported.Lost != now.Lost ||
		reported.Expiry != now.Expiry ||
		reported.Refusal.Quota != now.Refusal.Quota ||
		reported.Countdown.Reclaim != now.Countdown.Reclaim ||
		reported.Countdown.Due != now.Countdown.Due
}

func (h *Housekeeper) sendWithTimeout(ctx context.Context, cmd fsm.Command) error {
	ctx, cancel := context.WithTimeout(ctx, reportEvery)
	defer cancel()

	return h.send(ctx, cmd)
}
