package kopia

import (
	"context"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/policy"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/fsm"
)

// Forget deletes snapshots.
func (e *Engine) Forget(
	ctx context.Context,
	r backup.Repo,
	keep fsm.Retention,
	ids ...backup.SnapshotID,
) ([]backup.SnapshotID, error) {
	toDelete := map[backup.SnapshotID]bool{}
	for _, id := range ids {
		toDelete[id] = true
	}

	var deleted []backup.SnapshotID
	err := e.withRepository(ctx, r, modeWritable, func(ctx context.Context, h *handle) error {
		all, err := manifests.All(ctx, h.rep)
		if err != nil {
			return err
		}

		addExpired(all, keep, toDelete)

		var unwanted []*snapshot.Manifest
		for _, m := range all {
			if id := backup.SnapshotID(m.ID); toDelete[id] {
				unwanted, deleted = append(unwanted, m), append(deleted, id)
			}
		}

		return classifyWrite(ctx, repo.DirectWriteSession(ctx, h.rep, repo.WriteSessionOptions{Purpose: "forget"},
			func(ctx context.Context, w repo.DirectRepositoryWriter) error {
				return manifests.Delete(ctx, w, unwanted)
			}))
	})
	if err != nil {
		return nil, err
	}

	return deleted, nil
}

// addExpired adds the snapshots to toDelete that the retention doesn't keep. Incomplete ones don't
// count. An empty retention keeps all.
func addExpired(all []*snapshot.Manifest, keep fsm.Retention, toDelete map[backup.SnapshotID]bool) {
	if keep == (fsm.Retention{}) {
		return
	}

	number := func(n int) *policy.OptionalInt {
		o := policy.OptionalInt(n)
		return &o
	}

	rule := policy.RetentionPolicy{
		KeepLatest:  number(keep.Last),
		KeepHourly:  number(keep.Hourly),
		KeepDaily:   number(keep.Daily),
		KeepWeekly:  number(keep.Weekly),
		KeepMonthly: number(keep.Monthly),
		KeepAnnual:  number(keep.Yearly),
	}

	for _, group := range snapshot.GroupBySource(all) {
		rule.ComputeRetentionReasons(group)
		for _, m := range group {
			if m.IncompleteReason == "" && len(m.RetentionReasons) == 0 && len(m.Pins) == 0 {
				toDelete[backup.SnapshotID(m.ID)] = true
			}
		}
	}
}
