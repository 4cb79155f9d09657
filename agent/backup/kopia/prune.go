package kopia

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/maintenance"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/snapshotgc"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// maxSkew is the maximum difference between the clocks of this node and the storage. Both
// decide what is old enough to be deleted.
const maxSkew = 5 * time.Minute

// Prune deletes data that no snapshot uses any more.
func (e *Engine) Prune(
	ctx context.Context,
	r backup.Repo,
	l backup.Lease,
	ev backup.Events,
	known ...fsm.KnownBackup,
) (backup.PruneStats, error) {
	if r.Exclusive {
		return e.pruneExclusively(ctx, r, l, ev, known)
	}

	return e.prune(ctx, r, l, ev, maintenance.SafetyFull, known...)
}

// prune does without rewriting partly used packs if the storage has no room for that.
func (e *Engine) prune(
	ctx context.Context,
	r backup.Repo,
	l backup.Lease,
	ev backup.Events,
	safety maintenance.SafetyParameters,
	known ...fsm.KnownBackup,
) (backup.PruneStats, error) {
	var first backup.PruneStats
	if !r.KeepMoved {
		var err error
		first, err = e.tryPrune(blob.WithPurpose(ctx, blob.Replacing), r, l, ev, safety, known...)
		if !errors.Is(err, backup.ErrQuota) {
			return first, err
		}
	}

	// kopia still records a rewrite, so it keeps the packs that the first attempt has just replaced.
	safety.RewriteMinAge = math.MaxInt64
	stats, err := e.tryPrune(blob.WithPurpose(ctx, blob.Deleting), r, l, ev, safety, known...)
	stats.Deleted += first.Deleted
	stats.Forgotten = max(stats.Forgotten, first.Forgotten)

	return stats, err
}

func (e *Engine) tryPrune(
	ctx context.Context,
	r backup.Repo,
	l backup.Lease,
	ev backup.Events,
	safety maintenance.SafetyParameters,
	known ...fsm.KnownBackup,
) (backup.PruneStats, error) {
	var stats backup.PruneStats
	if l == nil {
		return stats, fmt.Errorf("%w: there is no lease", backup.ErrLeaseLost)
	}

	copies := r.Copies
	r.Copies = nil // only the primary says what is unused

	err := e.withRepository(ctx, r, modeWritable, func(ctx context.Context, h *handle) error {
		op := provider.OperationOf(ctx)
		if err := op.UseLease(l); err != nil {
			return err
		}

		all, err := preparePrune(ctx, h, copies, known)
		if err != nil {
			return err
		}

		meter := backup.NewMeter("prune", ev)
		defer meter.Stop()

		stats.HeldBy, stats.HeldFor = oldestUnfinished(known, h.rep.Time())
		work := func(ctx context.Context, w repo.DirectRepositoryWriter) error {
			obsolete := obsoleteSnapshots(all, known)
			if err := manifests.Delete(ctx, w, obsolete); err != nil {
				return err
			}

			stats.Forgotten = int64(len(obsolete))
			gc, err := newCollector(ctx, h, w, all, known)
			if err == nil {
				gc.maxMoved = r.MaxMoved
				err = maintain(ctx, gc, extendMargins(safety, stats.HeldFor))
			}
			if err == nil {
				err = h.store.NoteSuccessors(ctx, gc.successors, r.KeepMoved)
			}
			if err != nil {
				return err
			}

			return forgetLost(ctx, h, w)
		}

		options := repo.WriteSessionOptions{Purpose: "prune", OnUpload: meter.AddUploaded}
		err = repo.DirectWriteSession(ctx, h.rep, options, work)
		if err == nil {
			err = h.store.DeleteQueued(ctx, h.rep.Time())
		}

		stats.Deleted, stats.TooYoung = op.Deletions()
		return classifyWrite(ctx, err)
	})

	return stats, err
}

// preparePrune salvages lost data. It returns all snapshots, or an error if a prune could take needed data for
// unused.
func preparePrune(
	ctx context.Context, h *handle, copies *blob.Copies, known []fsm.KnownBackup,
) ([]*snapshot.Manifest, error) {
	if err := h.store.GuardIndex(ctx); err != nil {
		return nil, err
	}

	salvaging := blob.WithPurpose(ctx, blob.Replacing) // it must leave room for the deletions of other repositories
	err := repo.DirectWriteSession(salvaging, h.rep, repo.WriteSessionOptions{Purpose: "salvage"},
		func(ctx context.Context, w repo.DirectRepositoryWriter) error { return salvage(ctx, w, copies) })
	if err != nil {
		return nil, classifyWrite(ctx, err)
	}

	// kopia skips unreadable snapshots and would then delete their data. So make sure that all can
	// be read.
	all, err := manifests.All(ctx, h.rep)
	if err != nil {
		return nil, err
	}
	if err := checkExpected(all, known); err != nil {
		return nil, err
	}

	skew, err := h.store.Skew(ctx)
	if err != nil {
		return nil, err
	}
	if skew > maxSkew {
		return nil, fmt.Errorf("%w: the node and the storage differ by %v, more than the allowed %v",
			backup.ErrClock, skew, maxSkew)
	}

	// kopia would take the difference for damage.
	if lead := h.store.ClockLead(); lead > maxSkew {
		return nil, fmt.Errorf("%w: an earlier prune ran with a clock that was ahead; prunes go on in %v",
			backup.ErrClock, lead.Round(time.Minute))
	}

	return all, nil
}

// checkExpected returns an error if the snapshot of a backup is missing.
func checkExpected(all []*snapshot.Manifest, known []fsm.KnownBackup) error {
	stored := make(map[string]bool, len(all))
	for _, m := range all {
		stored[string(m.ID)] = true
	}

	for _, b := range known {
		if b.Snapshot != "" && !stored[b.Snapshot] {
			return fmt.Errorf(
				"%w: snapshot %s of a backup is missing, so no data was deleted; "+
					"run bcm storage repository repair",
				backup.ErrCorrupt, b.Snapshot)
		}
	}

	return nil
}

// obsoleteSnapshots returns the snapshots that the cluster knows to be unneeded. Those of deleted
// backups can be among them: a writer that compacts the manifests from an old view brings them back.
func obsoleteSnapshots(all []*snapshot.Manifest, known []fsm.KnownBackup) (obsolete []*snapshot.Manifest) {
	byID := make(map[string]fsm.KnownBackup, len(known))
	expected := make(map[string]bool, len(known))
	for _, b := range known {
		byID[b.ID], expected[b.Snapshot] = b, true
	}

	for _, m := range all {
		s := manifests.Describe(m)
		b := byID[s.Run]
		renamed := b.State == fsm.ResumableBackup && (s.Client != b.Client || s.Task != b.Task)
		abandoned := s.Incomplete && (b.State == fsm.EndedBackup || renamed)
		erased := b.State == fsm.ErasedBackup && (s.Incomplete || manifests.Fence(m).Epoch == b.Epoch)
		erasedAfterAdoption := byID[fsm.AdoptedID(string(s.ID))].State == fsm.ErasedBackup

		isUnneeded := erased || abandoned || erasedAfterAdoption
		if isUnneeded && !expected[string(s.ID)] {
			obsolete = append(obsolete, m)
		}
	}

	return obsolete
}

// oldestUnfinished returns the id and the age of the oldest unfinished backup, "" if there is none.
func oldestUnfinished(known []fsm.KnownBackup, now time.Time) (id string, oldest time.Duration) {
	for _, b := range known {
		age := max(b.Age, now.Sub(b.Created.Time()))
		if b.State == fsm.UnfinishedBackup && age > oldest {
			id, oldest = b.ID, age
		}
	}

	return id, oldest
}

// extendMargins makes a prune delete only what it could have deleted before a backup of that age
// began. kopia's margins rely on checkpoints that name all data of a running backup. Ours don't name
// that of half-read files, commands and ranges.
func extendMargins(s maintenance.SafetyParameters, age time.Duration) maintenance.SafetyParameters {
	s.MinContentAgeSubjectToGC += age // contents that the backup has stored
	s.MarginBetweenSnapshotGC += age  // older contents that it has found and relies on
	s.PackDeleteMinAge += age         // packs that it has not added to the index yet
	s.SessionExpirationAge += age

	return s
}

// maintain runs kopia's full maintenance.
func maintain(ctx context.Context, gc *collector, safety maintenance.SafetyParameters) error {
	return maintenance.RunExclusive(ctx, gc, maintenance.ModeFull, true,
		func(ctx context.Context, run maintenance.RunParameters) error {
			if err := snapshotgc.Run(ctx, gc, true, safety, run.MaintenanceStartTime); err != nil {
				return fmt.Errorf("snapshot GC failure: %w", err)
			}
			if gc.needsMarked.Load() { // drop nothing from the index
				safety.RequireTwoGCCycles, safety.MarginBetweenSnapshotGC = true, math.MaxInt64
			}

			return maintenance.Run(ctx, run, safety)
		})
}

// collector notices contents that a snapshot needs, but that are marked as deleted and lie in a lost
// pack. kopia can't remove their marks, and would drop them although the pack may come back.
type collector struct {
	*holes
	needsMarked atomic.Bool
	maxMoved    int64
}

func newCollector(
	ctx context.Context, h *handle, w repo.DirectRepositoryWriter, all []*snapshot.Manifest, known []fsm.KnownBackup,
) (*collector, error) {
	givenUp, good, err := splitGivenUp(ctx, w, all, known)
	if err != nil {
		return nil, err
	}

	lost, err := lostPacks(ctx, w, content.IterateOptions{IncludeDeleted: true})
	gc := &collector{holes: &holes{maintenanceWriter: maintenanceWriter{tree.SliceDirectories(w), lost}}}
	if err != nil || len(givenUp) == 0 {
		return gc, err
	}

	mayHeal, err := h.store.LostPacks(ctx) // nobody has given these up
	if err != nil || len(mayHeal) > 0 {
		return gc, err
	}

	return gc, gc.find(ctx, givenUp, good)
}

// VerifyObject implements repo.Repository. The garbage collection calls it for each object in use.
func (c *collector) VerifyObject(ctx context.Context, id object.ID) ([]content.ID, error) {
	ids, err := c.holes.VerifyObject(ctx, id)
	isMarkedAndLost := func(id content.ID) bool {
		info, err := c.ContentInfo(ctx, id)
		return err != nil || info.Deleted && c.lost[info.PackBlobID]
	}

	if len(c.lost) > 0 && slices.ContainsFunc(ids, isMarkedAndLost) {
		c.needsMarked.Store(true)
	}

	return ids, err
}
