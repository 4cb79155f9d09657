package kopia

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/filename"
)

// walkAhead is the number of entries that a walk knows before it visits them.
const walkAhead = 4096

// Walk calls visit for a path and everything below it.
func (e *Engine) Walk(ctx context.Context, r backup.Repo, id backup.SnapshotID, at string, visit backup.Visit) error {
	return e.withRepository(ctx, r, modeUncached, func(ctx context.Context, h *handle) error {
		m, err := manifests.LoadComplete(ctx, h.rep, id)
		if err != nil {
			return err
		}

		entry, _, err := manifests.Locate(ctx, h.rep, m, at)
		if err != nil {
			return err
		}

		w := &walker{rep: h.rep, files: tree.NewFileReader(ctx, h.rep), visit: visit}
		defer w.files.Close()

		err = w.walk(ctx, entry, "")
		for err == nil && len(w.queue) > 0 {
			err = w.visitNext()
		}
		return err
	})
}

// walker visits entries some time after it has found them, so that their data can be read ahead.
type walker struct {
	rep     repo.Repository
	files   *tree.FileReader
	visit   backup.Visit
	queue   []walkedEntry
	visited int
}

type walkedEntry struct {
	*tree.Entry
	rel     string
	content *tree.File
}

func (w *walker) walk(ctx context.Context, e *tree.Entry, rel string) error {
	w.queue = append(w.queue, walkedEntry{e, rel, w.files.Expect(ctx, e)})
	if len(w.queue) > min(64*w.visited, walkAhead) { // the first entries come at once
		if err := w.visitNext(); err != nil {
			return err
		}
	}
	if e.Type != snapshot.EntryTypeDirectory {
		return nil
	}

	for child, err := range tree.Entries(ctx, w.rep, e) {
		if err != nil {
			return err
		}

		name, err := filename.OnDisk(child.Name)
		if err != nil {
			return fmt.Errorf("%w: %q: %w", backup.ErrCorrupt, path.Join(rel, child.Name), err)
		}
		if err := w.walk(ctx, child, path.Join(rel, name)); err != nil {
			return err
		}
	}

	return nil
}

func (w *walker) visitNext() error {
	e := w.queue[0]
	w.queue, w.visited = w.queue[1:], w.visited+1
	defer e.content.Close()

	b := toEntry(e.Entry)
	perm := e.Attributes.ModeWithoutACLs(uint32(b.Mode.Perm())) // archives have no access control lists
	b.Mode = b.Mode&^fs.ModePerm | fs.FileMode(perm)
	if e.Type == snapshot.EntryTypeSymlink {
		link, err := io.ReadAll(e.content)
		if err != nil {
			return err
		}
		b.Link = string(link)
	}

	return w.visit(e.rel, b, func() (io.ReadCloser, error) { return e.content, nil })
}
