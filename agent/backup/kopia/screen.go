package kopia

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/restore"
	"bcm/agent/backup/kopia/screening"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
)

// The number of files from before 0.14.0 that are read to find their class. Each costs up to three chunks.
const (
	maxReadsOfBackup = 200
	maxReadsOfList   = 10_000
)

func sideOf(m *snapshot.Manifest) screening.Side {
	return screening.Side{Root: tree.Root(m), Origins: sourceOrigins(m)}
}

// screen compares a complete snapshot with its baseline. previous has the roots from which it took unchanged files.
func (b *backupRun) screen(ctx context.Context, made *snapshot.Manifest, previous []*tree.Entry) {
	if b.opt.Baseline == nil {
		return
	}

	s := screening.Screener{
		Repository: b.evidence.index,
		Baseline:   b.opt.Baseline,
		Newest:     sideOf(made),
		Load:       b.loadFromBaseline,
		IsLeftOut:  b.leftOutOf(ctx, made),
		MaxReads:   maxReadsOfBackup,
	}

	s.MayDifferFrom = func(older screening.Side) func(string) bool {
		hasReadAllChanges := b.join == nil && len(previous) == 1 && previous[0].ObjectID == older.Root.ObjectID
		if !hasReadAllChanges {
			return nil
		}

		return b.src.MayHaveReadOpaqueFile
	}

	b.screening = s.Screen(ctx).Limited()
}

func (b *backupRun) loadFromBaseline(ctx context.Context, id string) (screening.Side, error) {
	stored, ok := b.opt.Baseline.Snapshots[id]
	if !ok {
		return screening.Side{}, fmt.Errorf("backup %s was deleted or damaged, or is in another repository", id)
	}

	m, err := manifests.LoadComplete(ctx, b.catalog(ctx), backup.SnapshotID(stored))
	if err != nil {
		return screening.Side{}, err
	}

	return sideOf(m), nil
}

// leftOutOf returns [screening.Screener.IsLeftOut]. If the scope of the snapshot can't be read, no loss is excused.
func (b *backupRun) leftOutOf(ctx context.Context, made *snapshot.Manifest) func(string, bool) bool {
	readScope := sync.OnceValues(func() (*source.Scope, error) {
		root, err := tree.ReadRoot(ctx, b.evidence.index, tree.Root(made))
		if err != nil || root.Coverage == nil {
			return nil, cmp.Or(err, backup.ErrNotFound)
		}

		return source.NewScope(root.Coverage)
	})

	return func(at string, isDir bool) bool {
		scope, err := readScope()
		return err == nil && scope.LeftOut(strings.TrimPrefix(at, "/"), isDir)
	}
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

		c, err := compareWith(ctx, h.rep, before, newer)
		if err != nil {
			return err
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

func compareWith(
	ctx context.Context, rep repo.DirectRepository, older *snapshot.Manifest, newer backup.SnapshotID,
) (*screening.Comparison, error) {
	m, err := manifests.LoadComplete(ctx, rep, newer)
	if err != nil {
		return nil, err
	}

	return &screening.Comparison{
		Repository: rep,
		Older:      sideOf(older),
		Newer:      sideOf(m),
		MaxReads:   maxReadsOfList,
	}, nil
}

// restoreOriginals restores the files of [backup.Target.EncryptedIn].
func restoreOriginals(
	ctx context.Context, rep repo.DirectRepository, m *snapshot.Manifest, req restore.Request,
) (backup.RestoreStats, error) {
	c, err := compareWith(ctx, rep, m, *req.Target.EncryptedIn)
	if err == nil {
		err = c.EachEncrypted(ctx, func(p screening.Pair) { req.Target.Only = append(req.Target.Only, p.Older.Path) })
	}
	if err != nil { // the fault may be in the other backup, so it must not count as damage to this one
		why := err.Error()
		return backup.RestoreStats{}, fmt.Errorf("%w: the encrypted files can't be listed: %s", backup.ErrRefused, why)
	}
	if len(req.Target.Only) == 0 {
		return backup.RestoreStats{}, nil
	}

	return restore.Run(ctx, rep, req)
}
