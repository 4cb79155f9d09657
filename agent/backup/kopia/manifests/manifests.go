package manifests

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/layout"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Tags that the engine stores in a snapshot's manifest.
const (
	TagRun     = "bcm-run"
	TagAttempt = "bcm-attempt"
	tagFence   = "bcm-fence"
	tagTask    = "bcm-task"
	tagMachine = "bcm-machine"
	tagSource  = "bcm-source" // the paths, as JSON
	tagLinks   = "bcm-links"  // where some of them have led, as JSON
	TagMoved   = "bcm-moved"  // set if moved files may be missing
	tagTaken   = "bcm-taken"  // of an import, in RFC 3339
	tagLayout  = "bcm-layout" // as JSON
)

// Tags returns the tags that identify the task, the run and the attempt of a backup.
func Tags(o backup.BackupOptions) map[string]string {
	tags := map[string]string{
		TagRun:     o.Run,
		TagAttempt: strconv.Itoa(int(o.Attempt)),
		tagFence:   blob.Fence(o.Fence).String(),
		tagTask:    o.Task,
	}
	if o.MachineID != "" {
		tags[tagMachine] = o.MachineID
	}
	if !o.Taken.IsZero() {
		tags[tagTaken] = o.Taken.UTC().Format(time.RFC3339Nano)
	}
	if o.Layout != nil {
		encoded, _ := json.Marshal(o.Layout) // it has only texts
		tags[tagLayout] = string(encoded)
	}

	return tags
}

// Layout returns the description of the client's disks, if the snapshot has one.
func Layout(m *snapshot.Manifest) (all []layout.Section, err error) {
	err = json.Unmarshal([]byte(cmp.Or(m.Tags[tagLayout], "null")), &all)
	return all, err
}

// Fence returns the fence of the attempt that made a snapshot, or the zero value if it is
// unknown.
func Fence(m *snapshot.Manifest) fsm.Fence {
	fence, err := blob.ParseFence(m.Tags[tagFence])
	if err != nil {
		return fsm.Fence{}
	}
	return fsm.Fence(fence)
}

// Describe converts a manifest of kopia. The counts are those of the root directory: kopia's
// upload statistics don't include unchanged files.
func Describe(m *snapshot.Manifest) backup.Snapshot {
	attempt, _ := strconv.ParseInt(m.Tags[TagAttempt], 10, 32) // 0 if the tag is missing
	s := backup.Snapshot{
		ID:         backup.SnapshotID(m.ID),
		Client:     m.Source.Host,
		Task:       m.Tags[tagTask],
		Run:        m.Tags[TagRun],
		Attempt:    int32(attempt),
		Fence:      Fence(m),
		MachineID:  m.Tags[tagMachine],
		Paths:      SourcePaths(m),
		Followed:   linksOf(m),
		Started:    m.StartTime.ToTime(),
		Ended:      m.EndTime.ToTime(),
		Incomplete: m.IncompleteReason != "",
		NewFiles:   int64(m.Stats.NonCachedFiles),
	}
	if taken, err := time.Parse(time.RFC3339, m.Tags[tagTaken]); err == nil {
		s.Taken = &taken
	}
	if c := Cursor(m).Cursor; c.Kind != "" {
		s.Cursor = &c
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

func listIDs(ctx context.Context, rep repo.Repository, source *snapshot.SourceInfo) ([]manifest.ID, error) {
	return provider.Retry(ctx, func() ([]manifest.ID, error) {
		ids, err := snapshot.ListSnapshotManifests(ctx, rep, source, nil)
		return ids, provider.ClassifyRead(err)
	})
}

func loadOne(ctx context.Context, rep repo.Repository, id manifest.ID) (*snapshot.Manifest, error) {
	return provider.Retry(ctx, func() (*snapshot.Manifest, error) {
		m, err := snapshot.LoadSnapshot(ctx, rep, id)
		return m, provider.ClassifyRead(err)
	})
}

// loadAll reads manifests and fails if it can't read one. kopia's own function would skip it.
func loadAll(ctx context.Context, rep repo.Repository, ids []manifest.ID, known decoded) ([]*snapshot.Manifest, error) {
	all := make([]*snapshot.Manifest, 0, len(ids))
	for _, id := range ids {
		if m := known[id]; m != nil {
			all = append(all, m)
			continue
		}

		m, err := loadOne(ctx, rep, id)
		if errors.Is(err, snapshot.ErrSnapshotNotFound) {
			continue // another job has deleted it since the listing
		}
		if err != nil {
			return nil, err
		}

		all = append(all, m)
	}

	return all, nil
}

// LoadComplete returns a snapshot that has a root. Incomplete snapshots count as missing.
func LoadComplete(ctx context.Context, rep repo.Repository, id backup.SnapshotID) (*snapshot.Manifest, error) {
	m, err := loadOne(ctx, rep, manifest.ID(id))
	if errors.Is(err, backup.ErrCorrupt) {
		if found, _ := Readable(ctx, rep, id); len(found) > 0 { // otherwise the first error stays
			m, err = found[0], nil
		}
	}

	incomplete := err == nil && m.IncompleteReason != ""
	if incomplete || errors.Is(err, snapshot.ErrSnapshotNotFound) {
		return nil, fsm.WithCause(fsm.CauseDamage,
			fmt.Errorf("%w: snapshot %s is missing in the repository", backup.ErrNotFound, id))
	}
	if err != nil {
		return nil, err
	}
	if m.RootEntry == nil {
		return nil, fmt.Errorf("%w: snapshot %s has no root", backup.ErrCorrupt, id)
	}

	return m, nil
}

// All returns the manifests of all snapshots, oldest first.
func All(ctx context.Context, rep repo.Repository) ([]*snapshot.Manifest, error) {
	ids, err := listIDs(ctx, rep, nil)
	if err != nil {
		return nil, err
	}

	all, err := loadAll(ctx, rep, ids, nil)
	slices.SortFunc(all, func(a, b *snapshot.Manifest) int {
		return cmp.Or(cmp.Compare(a.StartTime, b.StartTime), cmp.Compare(a.ID, b.ID))
	})

	return all, err
}
