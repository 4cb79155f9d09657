package kopia

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"syscall"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/backup/layout"
	"bcm/fsm"
	"bcm/internal/filename"
)

// List returns a page of a directory of a snapshot.
func (e *Engine) List(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	at string,
	page backup.Page,
) (backup.Listing, error) {
	var found backup.Listing
	err := e.browse(ctx, r, func(ctx context.Context, h *handle) error {
		dir, err := h.locate(ctx, id, at)
		if err != nil {
			return err
		}

		found, err = readPage(ctx, h.rep, dir.Entry, page, func(entry *tree.Entry) {
			h.entries.Add(pathKey{id, path.Join(dir.inside, entry.Name)}, dir.child(entry))
		})
		if err != nil || !page.Inodes || page.From != "" {
			return err
		}
		if path.Clean(dir.inside) == "/" {
			if dir.Entry, err = tree.RootWithAttributes(ctx, h.rep, dir.manifest); err != nil {
				return err
			}
		}

		self := toEntry(dir.Entry)
		self.Name, self.Inode = ".", toInode(dir.Entry, "")
		found.Entries = slices.Insert(found.Entries, 0, self)
		return nil
	})

	return found, err
}

// Stat describes a path of a snapshot.
func (e *Engine) Stat(ctx context.Context, r backup.Repo, id backup.SnapshotID, at string) (backup.Entry, error) {
	found, err := e.locate(ctx, r, id, at)
	if err != nil {
		return backup.Entry{}, err
	}
	return toEntry(found.Entry), nil
}

// Layout returns the description of the client's disks, if the snapshot has one.
func (e *Engine) Layout(ctx context.Context, r backup.Repo, id backup.SnapshotID) ([]layout.Section, error) {
	root, err := e.locate(ctx, r, id, "/")
	if err != nil {
		return nil, err
	}
	return manifests.Layout(root.manifest)
}

// readPage calls remember for the entries of a page with inodes, since a mount is about to open them.
func readPage(
	ctx context.Context, rep repo.Repository, dir *tree.Entry, page backup.Page, remember func(*tree.Entry),
) (backup.Listing, error) {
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
			if b.Link, err = readListedLink(ctx, rep, entry); err != nil {
				return backup.Listing{}, err
			}
		}

		if page.Inodes {
			b.Inode = toInode(entry, b.Link)
			remember(entry)
		}

		found.Entries = append(found.Entries, b)
	}

	return found, nil
}

// readListedLink returns "" for a damaged link, so that it doesn't hide the other entries of a list. No real link
// has an empty target.
func readListedLink(ctx context.Context, rep repo.Repository, link *tree.Entry) (string, error) {
	target, err := tree.ReadLink(ctx, rep, link)
	if errors.Is(err, fsm.ErrDamaged) {
		return "", nil
	}
	return target, err
}

// Origins returns the original paths of a path in a snapshot and of everything below it. The output
// of a command has none.
func (e *Engine) Origins(ctx context.Context, r backup.Repo, id backup.SnapshotID, at string) (backup.Origins, error) {
	found, err := e.locate(ctx, r, id, at)
	if err != nil {
		return nil, err
	}

	all := sourceOrigins(found.manifest)
	if origin := all.Of(found.inside); origin.Original != "" {
		origin.Path = at // it may be the path on the client
		return backup.Origins{origin}, nil
	}

	return all, nil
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
			Path:     "/" + filename.Stored(name),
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

func toInode(e *tree.Entry, link string) *backup.Inode {
	kind := cmp.Or(e.Attributes.SpecialType, syscall.S_IFREG)
	switch e.Type {
	case snapshot.EntryTypeDirectory:
		kind = syscall.S_IFDIR
	case snapshot.EntryTypeSymlink:
		kind = syscall.S_IFLNK
	}

	return &backup.Inode{
		Mode:    kind | e.Attributes.ModeWithoutACLs(attributes.SystemMode(e.Mode())),
		Device:  e.Attributes.Device,
		LinkKey: e.LinkIdentity(),
		Target:  []byte(link),
		Xattrs:  e.Attributes.Xattrs,
	}
}
