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

// Readable returns those of some snapshots whose manifests can still be read. kopia reads all manifests or none, so
// one lost pack would hide every snapshot. After an error, nothing is known about any of them.
func Readable(ctx context.Context, rep repo.Repository, ids ...backup.SnapshotID) ([]*snapshot.Manifest, error) {
	direct, ok := rep.(repo.DirectRepository)
	if !ok {
		return nil, errors.ErrUnsupported
	}

	all, err := manifest.NewManager(ctx, readableContents{from: direct.ContentReader()}, manifest.ManagerOptions{}, nil)
	if err != nil {
		return nil, err
	}

	var found []*snapshot.Manifest
	for _, id := range ids {
		m := new(snapshot.Manifest)
		entry, err := all.Get(ctx, manifest.ID(id), m)
		switch {
		case errors.Is(err, manifest.ErrNotFound):
		case err != nil:
			return nil, err
		case entry.Labels[manifest.TypeLabelKey] == snapshot.ManifestType:
			m.ID = manifest.ID(id)
			found = append(found, m)
		}
	}

	return found, nil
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
