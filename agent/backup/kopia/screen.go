package kopia

import (
	"context"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/screening"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// The number of files from before 0.14.0 that are read to find their class. Each costs up to three chunks.
const (
	maxReadsOfBackup = 200
	maxReadsOfList   = 10_000
)

func sideOf(m *snapshot.Manifest) screening.Side {
	return screening.Side{Root: tree.Root(m), Origins: sourceOrigins(m)}
}

// screen compares a complete snapshot with its references. previous has the roots from which it took unchanged files.
// A damaged reference must not cost the new backup, so a failure is only a part of the result.
func (b *backupRun) screen(ctx context.Context, made *snapshot.Manifest, previous []*tree.Entry) {
	for _, reference := range b.opt.References {
		result, err := b.screenAgainst(ctx, reference, made, previous)
		if err != nil {
			result = &fsm.Screening{Failure: fsm.Truncate(err.Error(), fsm.MaxWarningBytes)}
		}

		result.Reference = reference.Backup
		if b.screening == nil || result.IsAlarming() { // see [fsm.View.References]
			b.screening = result
		}
	}
}

func (b *backupRun) screenAgainst(
	ctx context.Context, reference fsm.Reference, made *snapshot.Manifest, previous []*tree.Entry,
) (*fsm.Screening, error) {
	older, err := manifests.LoadComplete(ctx, b.catalog(ctx), backup.SnapshotID(reference.Snapshot))
	if err != nil {
		return nil, err
	}

	c := screening.Comparison{
		Repository: b.evidence.index,
		Older:      sideOf(older),
		Newer:      sideOf(made),
		MaxReads:   maxReadsOfBackup,
	}

	hasReadAllChanges := b.join == nil && len(previous) == 1 && previous[0].ObjectID == older.RootEntry.ObjectID
	if hasReadAllChanges {
		c.MayDiffer = b.src.MayHaveReadOpaqueFile
	}

	return c.Screen(ctx)
}

// FindEncrypted calls visit for each file of one snapshot that looks encrypted in another.
func (e *Engine) FindEncrypted(
	ctx context.Context, r backup.Repo, older, newer backup.SnapshotID, visit func(backup.Change),
) error {
	return e.withRepository(ctx, r, modeCached, func(ctx context.Context, h *handle) error {
		before, err := manifests.LoadComplete(ctx, h.rep, older)
		if err != nil {
			return err
		}

		after, err := manifests.LoadComplete(ctx, h.rep, newer)
		if err != nil {
			return err
		}

		c := screening.Comparison{
			Repository: h.rep,
			Older:      sideOf(before),
			Newer:      sideOf(after),
			MaxReads:   maxReadsOfList,
		}

		return c.EachEncrypted(ctx, func(p screening.Pair) {
			visit(backup.Change{
				Entry:     toEntry(p.Older.Entry),
				Kind:      backup.EncryptedEntry,
				Path:      p.Older.Path,
				Origin:    c.Older.Origins.Of(p.Older.Path),
				Successor: p.Newer.Path,
			})
		})
	})
}
