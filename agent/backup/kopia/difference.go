package kopia

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/fileclass"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
)

// Compare calls visit for each entry below a path that differs between two snapshots.
func (e *Engine) Compare(
	ctx context.Context, r backup.Repo, older, newer backup.SnapshotID, at string, visit func(backup.Change),
) error {
	return e.withRepository(ctx, r, modeCached, func(ctx context.Context, h *handle) error {
		c := comparison{rep: h.rep, visit: visit}
		for i, id := range []backup.SnapshotID{older, newer} {
			if id == "" {
				continue
			}

			m, err := manifests.LoadComplete(ctx, h.rep, id)
			if err != nil {
				return err
			}

			c.sides[i] = side{m, sourceOrigins(m)}
		}

		was, is := c.sides[0].origins, c.sides[1].origins
		c.byOrigin = len(was) > 0 && len(is) > 0 && !slices.Equal(was, is)

		return c.run(ctx, path.Join("/", at))
	})
}

// comparison compares two snapshots. If they have different source paths, a file has another path in each.
// It then works with the paths on the client.
type comparison struct {
	rep      repo.Repository
	visit    func(backup.Change)
	sides    [2]side // the older and the newer
	byOrigin bool
	tops     []string // each is compared by itself, and skipped within the others
}

type side struct {
	manifest *snapshot.Manifest // nil for an empty snapshot
	origins  backup.Origins
}

func isBelow(at, folder string) bool {
	return at != folder && strings.HasPrefix(at, strings.TrimSuffix(folder, "/")+"/")
}

func (c comparison) run(ctx context.Context, at string) error {
	at, err := c.resolve(ctx, at)
	if err != nil {
		return err
	}

	c.tops = []string{at}
	for _, o := range slices.Concat(c.sides[0].origins, c.sides[1].origins) {
		if c.byOrigin && isBelow(o.Original, at) && !slices.Contains(c.tops, o.Original) {
			c.tops = append(c.tops, o.Original)
		}
	}

	for _, top := range c.tops {
		if err := c.compareTop(ctx, top, top == at); err != nil {
			return err
		}
	}

	return nil
}

// resolve returns what a path of the caller means in the newer snapshot, or else in the older one.
func (c comparison) resolve(ctx context.Context, at string) (_ string, err error) {
	for _, s := range slices.Backward(c.sides[:]) {
		if s.manifest == nil || at == "/" {
			continue
		}

		var inside string
		if _, inside, err = manifests.Locate(ctx, c.rep, s.manifest, at); errors.Is(err, backup.ErrNotFound) {
			continue
		}
		if c.byOrigin {
			inside = s.origins.Of(inside).Original
		}

		return inside, err
	}

	return at, err
}

// pathIn returns the path that an entry has in one snapshot, or "".
func (c comparison) pathIn(s side, at string) string {
	if c.byOrigin {
		return s.origins.PathOf(at)
	}
	return at
}

func (c comparison) compareTop(ctx context.Context, at string, open bool) error {
	var entries [2]*tree.Entry
	for i, s := range c.sides {
		inside := c.pathIn(s, at)
		if s.manifest == nil || inside == "" {
			continue
		}

		e, err := tree.Find(ctx, c.rep, tree.Root(s.manifest), inside)
		if err == nil {
			entries[i], open = e, open || inside == "/"
		} else if !errors.Is(err, backup.ErrNotFound) {
			return err
		}
	}

	return c.compare(ctx, at, entries[0], entries[1], open)
}

func (c comparison) compareChild(ctx context.Context, at string, older, newer *tree.Entry) error {
	if slices.Contains(c.tops, at) {
		return nil
	}
	return c.compare(ctx, at, older, newer, false)
}

// compare compares two entries, which may be nil. With open, it lists a directory that only one snapshot has.
func (c comparison) compare(ctx context.Context, at string, older, newer *tree.Entry, open bool) error {
	isDirectory := func(e *tree.Entry) bool { return e != nil && e.Type == snapshot.EntryTypeDirectory }
	sameType := older != nil && newer != nil && older.Mode().Type() == newer.Mode().Type()
	onlyOne := older == nil || newer == nil
	open = open || slices.ContainsFunc(c.tops, func(top string) bool { return isBelow(top, at) })

	switch {
	case sameType && haveSameContent(older, newer): // also for directories: nothing below them differs
		return nil
	case (sameType || onlyOne && open) && (isDirectory(older) || isDirectory(newer)):
		return c.compareDirectories(ctx, at, older, newer)
	case sameType:
		return c.report(ctx, backup.ChangedEntry, at, newer, older.FileSize)
	}

	return cmp.Or(c.report(ctx, backup.DeletedEntry, at, older, 0), c.report(ctx, backup.NewEntry, at, newer, 0))
}

// haveSameContent compares object IDs. For files that were cut into other chunks, size, date and class must do.
func haveSameContent(a, b *tree.Entry) bool {
	looksEqual := a.FileSize == b.FileSize && a.Modified().Equal(b.Modified())
	looksEqual = looksEqual && !fileclass.IsEncryption(a.Attributes.Class, b.Attributes.Class)

	return a.ObjectID == b.ObjectID || looksEqual && !a.Attributes.IsCutLike(&b.Attributes)
}

// report visits a change, unless the entry is nil.
func (c comparison) report(ctx context.Context, kind backup.ChangeKind, at string, e *tree.Entry, oldSize int64) error {
	if e == nil {
		return nil
	}

	in := c.sides[1]
	if kind == backup.DeletedEntry {
		in = c.sides[0]
	}

	change := backup.Change{Entry: toEntry(e), Kind: kind, Path: c.pathIn(in, at)}
	change.Origin, change.OldSize = in.origins.Of(change.Path), oldSize

	if e.Type == snapshot.EntryTypeSymlink {
		var err error
		if change.Link, err = readListedLink(ctx, c.rep, e); err != nil {
			return err
		}
	}

	c.visit(change)
	return nil
}

// compareDirectories reads both directories side by side, so that their size doesn't decide the memory.
func (c comparison) compareDirectories(ctx context.Context, at string, older, newer *tree.Entry) error {
	return tree.SideBySide(c.entries(ctx, older), c.entries(ctx, newer), func(before, after *tree.Entry) error {
		return c.compareChild(ctx, path.Join(at, cmp.Or(after, before).Name), before, after)
	})
}

func (c comparison) entries(ctx context.Context, dir *tree.Entry) iter.Seq2[*tree.Entry, error] {
	if dir == nil {
		return tree.NoEntries
	}
	return tree.Entries(ctx, c.rep, dir)
}
