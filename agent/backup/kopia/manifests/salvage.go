package manifests

import (
	"context"
	"errors"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
)

// salvage looks for a snapshot among the manifests that can still be read, and returns nil if it isn't there.
func salvage(ctx context.Context, rep repo.Repository, id manifest.ID) *snapshot.Manifest {
	found := Readable(ctx, rep, []backup.SnapshotID{backup.SnapshotID(id)})
	if len(found) == 0 {
		return nil
	}

	return found[0]
}

// Readable returns those of some snapshots whose manifests can still be read. kopia reads all manifests or none, so
// one lost pack would hide every snapshot.
func Readable(ctx context.Context, rep repo.Repository, ids []backup.SnapshotID) (found []*snapshot.Manifest) {
	direct, ok := rep.(repo.DirectRepository)
	if !ok {
		return nil
	}

	all, err := manifest.NewManager(ctx, readableContents{from: direct.ContentReader()}, manifest.ManagerOptions{}, nil)
	if err != nil {
		return nil
	}

	for _, id := range ids {
		m := new(snapshot.Manifest)
		entry, err := all.Get(ctx, manifest.ID(id), m)
		if err == nil && entry.Labels[manifest.TypeLabelKey] == snapshot.ManifestType {
			m.ID = manifest.ID(id)
			found = append(found, m)
		}
	}

	return found
}

// readableContents is a read-only content manager without the contents that are lost or damaged.
type readableContents struct {
	*content.WriteManager // nil; reading needs only the methods below
	from                  content.Reader
}

func (readableContents) Revision() int64  { return 1 }
func (readableContents) IsReadOnly() bool { return true }

func (c readableContents) GetContent(ctx context.Context, id content.ID) ([]byte, error) {
	return c.from.GetContent(ctx, id)
}

func (c readableContents) IterateContents(
	ctx context.Context, o content.IterateOptions, visit content.IterateCallback,
) error {
	return c.from.IterateContents(ctx, o, func(info content.Info) error {
		if err := visit(info); !errors.Is(provider.ClassifyRead(err), backup.ErrCorrupt) {
			return err
		}
		return nil
	})
}
