package kopia

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	wire "bcm/agent/storage/blob"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"
)

// Tags of this package in a snapshot's manifest.
const (
	tagRun     = "bcm-run"
	tagAttempt = "bcm-attempt"
	tagFence   = "bcm-fence"
	tagTask    = "bcm-task"
	tagSource  = "bcm-source" // the paths, as JSON
	tagMoved   = "bcm-moved"  // set if moved files may be missing
)

func tagsOf(o backup.BackupOptions) map[string]string {
	return map[string]string{
		tagRun:     o.Run,
		tagAttempt: strconv.Itoa(int(o.Attempt)),
		tagFence:   wire.Fence(o.Fence).String(),
		tagTask:    o.Task,
	}
}

// fenceOf returns the fence of the attempt that made a snapshot, or the zero value if it is
// unknown.
func fenceOf(m *snapshot.Manifest) backup.Fence {
	fence, err := wire.ParseFence(m.Tags[tagFence])
	if err != nil {
		return backup.Fence{}
	}
	return backup.Fence(fence)
}

// describe converts a manifest of kopia. The counts are those of the root directory: kopia's
// upload statistics don't include unchanged files.
func describe(m *snapshot.Manifest) backup.Snapshot {
	attempt, _ := strconv.ParseInt(m.Tags[tagAttempt], 10, 32) // 0 if the tag is missing
	s := backup.Snapshot{
		ID:         backup.SnapshotID(m.ID),
		Client:     m.Source.Host,
		Task:       m.Tags[tagTask],
		Run:        m.Tags[tagRun],
		Attempt:    int32(attempt),
		Fence:      fenceOf(m),
		Started:    m.StartTime.ToTime(),
		Ended:      m.EndTime.ToTime(),
		Incomplete: m.IncompleteReason != "",
		NewFiles:   int64(m.Stats.NonCachedFiles),
	}
	if m.RootEntry == nil || m.RootEntry.DirSummary == nil {
		return s
	}

	sum := m.RootEntry.DirSummary
	s.Files = sum.TotalFileCount
	s.Dirs = sum.TotalDirCount
	s.Links = sum.TotalSymlinkCount
	s.Bytes = sum.TotalFileSize

	s.WarningCount = int64(sum.IgnoredErrorCount + sum.FatalErrorCount)
	for _, f := range sum.FailedEntries {
		s.Warnings = append(s.Warnings, backup.Warning{Path: f.EntryPath, Reason: f.Error})
	}

	return s
}

// snapshots returns the manifests of one client and task.
func snapshots(ctx context.Context, rep repo.Repository, info snapshot.SourceInfo) ([]*snapshot.Manifest, error) {
	ids, err := listManifests(ctx, rep, &info)
	if err != nil {
		return nil, err
	}
	return load(ctx, rep, ids)
}

func listManifests(ctx context.Context, rep repo.Repository, of *snapshot.SourceInfo) ([]manifest.ID, error) {
	return provider.Retry(ctx, func() ([]manifest.ID, error) {
		ids, err := snapshot.ListSnapshotManifests(ctx, rep, of, nil)
		return ids, provider.ClassifyRead(err)
	})
}

func loadOne(ctx context.Context, rep repo.Repository, id manifest.ID) (*snapshot.Manifest, error) {
	return provider.Retry(ctx, func() (*snapshot.Manifest, error) {
		m, err := snapshot.LoadSnapshot(ctx, rep, id)
		return m, provider.ClassifyRead(err)
	})
}

// load reads manifests and fails if it can't read one. kopia's own function would skip it.
func load(ctx context.Context, rep repo.Repository, ids []manifest.ID) ([]*snapshot.Manifest, error) {
	all := make([]*snapshot.Manifest, 0, len(ids))
	for _, id := range ids {
		m, err := loadOne(ctx, rep, id)
		if err != nil {
			return nil, err
		}
		all = append(all, m)
	}

	return all, nil
}

// complete returns a snapshot that has a root. Incomplete snapshots count as missing.
func complete(ctx context.Context, rep repo.Repository, id backup.SnapshotID) (*snapshot.Manifest, error) {
	m, err := loadOne(ctx, rep, manifest.ID(id))
	if errors.Is(err, snapshot.ErrSnapshotNotFound) || err == nil && m.IncompleteReason != "" {
		return nil, fmt.Errorf("%w: snapshot %s", backup.ErrNotFound, id)
	}
	if err != nil {
		return nil, err
	}
	if m.RootEntry == nil {
		return nil, fmt.Errorf("%w: snapshot %s has no root", backup.ErrCorrupt, id)
	}

	return m, nil
}

// everySnapshot returns the manifests of all snapshots, oldest first.
func everySnapshot(ctx context.Context, rep repo.Repository) ([]*snapshot.Manifest, error) {
	ids, err := listManifests(ctx, rep, nil)
	if err != nil {
		return nil, err
	}

	all, err := load(ctx, rep, ids)
	slices.SortFunc(all, func(a, b *snapshot.Manifest) int {
		return cmp.Or(cmp.Compare(a.StartTime, b.StartTime), cmp.Compare(a.ID, b.ID))
	})

	return all, err
}

// inspect refreshes the repository and calls do with it.
func (e *Engine) inspect(
	ctx context.Context,
	r backup.Repo,
	mode mode,
	do func(ctx context.Context, h *handle) error,
) error {
	op, inner, end := provider.Start(ctx, r, 0)
	defer end()

	inner = logged(inner, e.opt.Log)
	h, err := e.acquire(inner, r, mode)
	if err != nil {
		return err
	}
	defer e.release(h)

	if err := h.rep.Refresh(inner); err != nil {
		return errors.Join(op.Failed(), provider.ClassifyRead(err))
	}

	if err := do(inner, h); err != nil {
		if failure := op.Failed(); failure != nil {
			return failure
		}
		return provider.ClassifyRead(err)
	}

	return nil
}

// Snapshots returns the snapshots that match the filter, oldest first.
func (e *Engine) Snapshots(ctx context.Context, r backup.Repo, f backup.Filter) ([]backup.Snapshot, error) {
	var found []backup.Snapshot
	err := e.inspect(ctx, r, cached, func(ctx context.Context, h *handle) error {
		all, err := everySnapshot(ctx, h.rep)
		for _, m := range all {
			if s := describe(m); f.Match(s) {
				found = append(found, s)
			}
		}

		return err
	})

	return found, err
}
