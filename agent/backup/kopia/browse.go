package kopia

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/storage/blob"
)

// List returns a page of a directory of a snapshot.
func (e *Engine) List(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	path string,
	page backup.Page,
) (backup.Listing, error) {
	var found backup.Listing
	err := e.withRepository(ctx, r, modeCached, func(ctx context.Context, h *handle) error {
		m, err := manifests.LoadComplete(ctx, h.rep, id)
		if err != nil {
			return err
		}

		dir, _, err := manifests.Locate(ctx, h.rep, m, path)
		if err != nil {
			return err
		}

		found, err = readPage(ctx, h.rep, dir, page)
		return err
	})

	return found, err
}

func readPage(ctx context.Context, rep repo.Repository, dir *tree.Entry, page backup.Page) (backup.Listing, error) {
	var found backup.Listing
	entries, err := tree.Open(ctx, rep, dir)
	if err == nil && page.Count {
		found.Total, err = entries.Count()
	}
	if err != nil {
		return backup.Listing{}, err
	}

	for entry, err := range entries.From(page.From) {
		if err != nil {
			return backup.Listing{}, err
		}

		// A damaged directory can have a name twice. The next page must not begin with it again.
		if len(found.Entries) >= page.Limit && entry.Name != page.From {
			found.Next = entry.Name
			break
		}

		b := toEntry(entry)
		if entry.Type == snapshot.EntryTypeSymlink {
			if b.Link, err = tree.ReadLink(ctx, rep, entry); err != nil {
				return backup.Listing{}, err
			}
		}

		found.Entries = append(found.Entries, b)
	}

	return found, nil
}

// Origins returns the original paths of a path in a snapshot and of everything below it. The output
// of a command has none.
func (e *Engine) Origins(ctx context.Context, r backup.Repo, id backup.SnapshotID, at string) (backup.Origins, error) {
	var found backup.Origins

	err := e.withRepository(ctx, r, modeCached, func(ctx context.Context, h *handle) error {
		m, err := manifests.LoadComplete(ctx, h.rep, id)
		if err != nil {
			return err
		}

		_, inside, err := manifests.Locate(ctx, h.rep, m, at)
		if err != nil {
			return err
		}

		found = sourceOrigins(m)
		if origin := found.Of(inside); origin.Original != "" {
			origin.Path = at // it may be the path on the client
			found = backup.Origins{origin}
		}

		return nil
	})

	return found, err
}

// sourceOrigins returns the path that each path of the source has in a snapshot.
func sourceOrigins(m *snapshot.Manifest) backup.Origins {
	var all backup.Origins

	paths := manifests.SourcePaths(m)
	for i, name := range source.RootEntryNames(paths) {
		if m.RootEntry.Name != tree.VirtualRoot {
			name = "" // the source is the root itself
		}

		original := path.Clean(paths[i])
		all = append(all, backup.Origin{
			Path:     "/" + tree.StoredName(name),
			Original: original,
			Source:   original,
		})
	}

	return all
}

func toEntry(e *tree.Entry) backup.Entry {
	b := backup.Entry{
		Name:     e.Name,
		Mode:     e.Mode(),
		Size:     e.FileSize,
		Modified: e.Modified(),
		UID:      e.UserID,
		GID:      e.GroupID,
	}

	if e.DirSummary != nil {
		b.Size = e.DirSummary.TotalFileSize
		b.Files = e.DirSummary.TotalFileCount
	}

	return b
}

// Open opens a file of a snapshot for reading.
func (e *Engine) Open(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	path string,
) (io.ReadSeekCloser, error) {
	op, inner, end := provider.Start(ctx, r, 0)
	inner = withLogger(blob.WithRemains(inner, true), e.opt.Log)
	h, err := e.acquire(inner, r, modeCached)
	if err != nil {
		end()
		return nil, err
	}

	release := func() {
		e.release(h)
		end()
	}

	entry, err := findFile(inner, h, id, path)
	if err != nil {
		release()
		return nil, cmp.Or(op.Err(), err)
	}

	files := tree.NewFileReader(inner, h.rep)
	content := files.Open(inner, entry.ObjectID)
	return openFile{io.NewSectionReader(content, 0, entry.FileSize), func() error {
		defer release()
		defer files.Close()

		return content.Close()
	}}, nil
}

func findFile(ctx context.Context, h *handle, id backup.SnapshotID, path string) (*tree.Entry, error) {
	m, err := manifests.LoadComplete(ctx, h.rep, id)
	if err != nil {
		return nil, err
	}

	entry, _, err := manifests.Locate(ctx, h.rep, m, path)
	if err == nil && entry.Type != snapshot.EntryTypeFile {
		err = fmt.Errorf("%w: %s is not a file", backup.ErrNotFound, path)
	}
	return entry, err
}

// openFile is an open file of a snapshot. It keeps the repository open.
type openFile struct {
	io.ReadSeeker
	close func() error
}

func (f openFile) Close() error { return f.close() }
