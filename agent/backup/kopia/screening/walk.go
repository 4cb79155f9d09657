package screening

import (
	"context"
	"iter"
	"path"

	"bcm/agent/backup/kopia/tree"
)

// lister returns some entries of a directory, and none for nil or a file.
type lister func(context.Context, *tree.Entry) iter.Seq2[*tree.Entry, error]

// eachDifference visits the entries that differ between two directories. One side of a pair is nil if the other has a
// name alone. It reads both directories side by side, so that their size doesn't decide the memory.
func eachDifference(ctx context.Context, list lister, dirs Pair, visit func(Pair) error) error {
	pair := func(older, newer *tree.Entry) error {
		if older != nil && newer != nil && older.ObjectID == newer.ObjectID {
			return nil
		}

		return visit(Pair{child(dirs.Older, older), child(dirs.Newer, newer)})
	}

	return tree.SideBySide(list(ctx, dirs.Older.Entry), list(ctx, dirs.Newer.Entry), pair)
}

func child(dir Item, e *tree.Entry) Item {
	if e == nil {
		return Item{}
	}

	return Item{e, path.Join(dir.Path, e.Name)}
}

func (c *Comparison) entries(ctx context.Context, dir *tree.Entry) iter.Seq2[*tree.Entry, error] {
	if !isDir(dir) {
		return tree.NoEntries
	}

	return tree.Entries(ctx, c.Repository, dir)
}

// subdirectories doesn't read the files of a huge directory.
func (c *Comparison) subdirectories(ctx context.Context, dir *tree.Entry) iter.Seq2[*tree.Entry, error] {
	if !isDir(dir) {
		return tree.NoEntries
	}

	return tree.Subdirectories(ctx, c.Repository, dir)
}

// eachFile visits a file, or the files below a directory, except those in the directories that skip selects.
func (c *Comparison) eachFile(ctx context.Context, top Item, skip func(Item) bool, visit func(Item)) error {
	if isFile(top.Entry) {
		visit(top)
	}

	for e, err := range c.entries(ctx, top.Entry) {
		if err != nil {
			return err
		}

		item := child(top, e)
		if !isDir(e) || !skip(item) {
			if err := c.eachFile(ctx, item, skip, visit); err != nil {
				return err
			}
		}
	}

	return nil
}
