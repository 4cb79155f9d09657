package screening

import (
	"cmp"
	"context"
	"hash/maphash"
	"slices"
	"strings"

	"bcm/fsm"
)

// maxRemembered limits the files of one folder that are looked for elsewhere.
const maxRemembered = 1_000_000

// shrunkenFolders returns the source paths and data folders that have lost files, those with the smallest rest first.
// emptied names those that the previous backup has found empty. For isLeftOut, see [Screener].
func (c *Comparison) shrunkenFolders(
	ctx context.Context, emptied []string, isLeftOut func(string, bool) bool,
) (all []fsm.ShrunkenFolder, _ error) {
	isUnwanted := func(old Item) bool {
		return isLeftOut(c.Newer.pathOf(c.Older.displayPath(old.Path)), isDir(old.Entry))
	}

	measure := func(p Pair, isSourcePath bool) error {
		folder, err := c.measure(ctx, p, isSourcePath)
		folder.IsOngoing = slices.Contains(emptied, folder.Path)
		isHome := !isSourcePath && isHomeDirectory(folder.Path)

		switch {
		case err != nil:
		case folder.IsOngoing || folder.IsEmptied():
			folder, err = c.measureExactly(ctx, p, folder, folder.IsOngoing || isHome, isUnwanted)
		case isHome:
			folder, err = c.measureHome(ctx, p, folder, isUnwanted)
		}

		if err == nil && folder.HasShrunk() {
			all = append(all, folder)
		}

		return err
	}

	for _, source := range c.Newer.Origins {
		top, err := c.at(ctx, source.Original)
		if err != nil {
			return nil, err
		}
		if !isDir(top.Older.Entry) || isDir(top.Newer.Entry) && top.Older.ObjectID == top.Newer.ObjectID {
			continue
		}

		measureDataFolder := func(p Pair) error { return measure(p, false) }
		err = cmp.Or(measure(top, true), c.eachMatch(ctx, top, patternsBelow(source.Original), measureDataFolder))
		if err != nil {
			return nil, err
		}
	}

	slices.SortStableFunc(all, func(a, b fsm.ShrunkenFolder) int { return cmp.Compare(a.Left*b.Files, b.Left*a.Files) })
	return all[:min(len(all), fsm.MaxShrunkenFolders)], nil
}

// measure counts the files of a folder in both snapshots, from the totals that directories have.
func (c *Comparison) measure(ctx context.Context, p Pair, isSourcePath bool) (fsm.ShrunkenFolder, error) {
	folder := fsm.ShrunkenFolder{
		IsSourcePath: isSourcePath,
		Path:         c.Older.displayPath(p.Older.Path),
		Files:        fileCount(p.Older.Entry),
		Left:         fileCount(p.Newer.Entry),
	}

	before, errBefore := c.countDisposable(ctx, p.Older)
	after, errAfter := c.countDisposable(ctx, p.Newer)
	folder.Files -= before
	folder.Left -= after

	return folder, cmp.Or(errBefore, errAfter)
}

// measureHome looks for a loss that the totals hide. After a home directory is gone, the next login fills it with new
// files, whereas other folders may replace all their files every day.
func (c *Comparison) measureHome(
	ctx context.Context, p Pair, folder fsm.ShrunkenFolder, isUnwanted func(Item) bool,
) (fsm.ShrunkenFolder, error) {
	estimate := folder
	estimate.Left = folder.Files
	err := eachDifference(ctx, c.entries, p, func(d Pair) error {
		if d.Older.Entry != nil && (!isDir(d.Older.Entry) || !isDisposable(d.Older)) {
			estimate.Left -= max(0, fileCount(d.Older.Entry)-fileCount(d.Newer.Entry))
		}
		return nil
	})

	mayBeTruncated := byteCount(p.Newer.Entry)*10 <= byteCount(p.Older.Entry)
	if err != nil || !estimate.IsEmptied() && !mayBeTruncated {
		return folder, err
	}

	exact, err := c.measureExactly(ctx, p, folder, true, isUnwanted)
	if exact.IsEmptied() {
		return exact, err
	}

	return folder, err
}

// countDisposable counts the files in the disposable children of a folder. A large cache would hide the loss of all
// the rest of a home directory.
func (c *Comparison) countDisposable(ctx context.Context, dir Item) (files int64, _ error) {
	for e, err := range c.subdirectories(ctx, dir.Entry) {
		if err != nil {
			return 0, err
		}
		if isDisposable(child(dir, e)) {
			files += fileCount(e)
		}
	}

	return files, nil
}

// measureExactly leaves out all disposable folders and unwanted files, and counts a file as left if it was moved
// elsewhere. With onlyOld, new files don't count. For a folder that was found empty before, new excludes don't either.
func (c *Comparison) measureExactly(
	ctx context.Context, p Pair, folder fsm.ShrunkenFolder, onlyOld bool, isUnwanted func(Item) bool,
) (fsm.ShrunkenFolder, error) {
	folder.Files, folder.Left = 0, 0

	seed := maphash.MakeSeed()
	missing := map[uint64]int64{} // the number of files by their content
	contentOf := func(file Item) uint64 { return maphash.Comparable(seed, file.ObjectID) }
	names := map[uint64]bool{}
	nameIn := func(dir, file Item) uint64 { return maphash.String(seed, strings.TrimPrefix(file.Path, dir.Path)) }
	find := func(file Item) bool {
		wasMissing := missing[contentOf(file)] > 0
		if wasMissing {
			missing[contentOf(file)]--
		}

		return wasMissing
	}

	err := c.eachFile(ctx, p.Older, isDisposable, func(file Item) {
		if !folder.IsOngoing && isUnwanted(file) {
			return
		}
		if isLeftover(file, func(original Item) bool { return names[nameIn(p.Older, original)] }) {
			return
		}

		folder.Files++
		if len(names) < maxRemembered {
			missing[contentOf(file)]++
			names[nameIn(p.Older, file)] = true
		}
	})
	if err != nil {
		return folder, err
	}

	err = c.eachFile(ctx, p.Newer, isDisposable, func(file Item) {
		isEdited := names[nameIn(p.Newer, file)] && file.FileSize > 0
		if find(file) || isEdited || !onlyOld || len(names) == maxRemembered {
			folder.Left++
		}
	})
	if err != nil || !folder.IsEmptied() {
		return folder, err
	}

	err = c.eachNewFile(ctx, p.Newer.Path, func(file Item) {
		if find(file) {
			folder.Left++
		}
	})

	return folder, err
}

// eachNewFile visits the files that only the newer snapshot has, except those in one of its folders or in disposable
// ones.
func (c *Comparison) eachNewFile(ctx context.Context, except string, visit func(Item)) error {
	var walk func(p Pair) error
	walk = func(p Pair) error {
		switch {
		case isFile(p.Newer.Entry) && p.Older.Entry == nil:
			visit(p.Newer)
		case isDir(p.Newer.Entry) && p.Newer.Path != except && (p.Newer.Path == "/" || !isDisposable(p.Newer)):
			return eachDifference(ctx, c.entries, p, walk)
		}

		return nil
	}

	return walk(Pair{Item{c.Older.Root, "/"}, Item{c.Newer.Root, "/"}})
}
