package screening

import (
	"context"
	"path"
	"strings"

	"bcm/fsm"
)

// isCleanUp reports whether the totals of some source paths have fallen suspiciously, but only by files that nobody
// misses.
func (c *Comparison) isCleanUp(ctx context.Context) (isExplained bool, _ error) {
	for _, source := range c.Newer.Origins {
		top, err := c.at(ctx, source.Original)
		if err != nil {
			return false, err
		}
		if !isDir(top.Older.Entry) {
			continue
		}
		if !isDir(top.Newer.Entry) {
			return false, nil
		}
		if fsm.FilesAnomaly(totalsOf(top.Newer), totalsOf(top.Older)) == "" {
			continue
		}

		before, err := c.sumWanted(ctx, top.Older)
		if err != nil {
			return false, err
		}

		after, err := c.sumWanted(ctx, top.Newer)
		if err != nil || fsm.FilesAnomaly(&after, &before) != "" {
			return false, err
		}

		isExplained = true
	}

	return isExplained, nil
}

func totalsOf(dir Item) *fsm.Stats {
	return &fsm.Stats{Files: fileCount(dir.Entry), Bytes: byteCount(dir.Entry)}
}

// sumWanted returns the totals of a folder without its disposable folders and leftovers.
func (c *Comparison) sumWanted(ctx context.Context, top Item) (sum fsm.Stats, _ error) {
	seen := map[uint64]bool{}
	err := c.eachFile(ctx, top, isDisposable, func(file Item) {
		if isLeftover(file, func(original Item) bool { return seen[hashOf(original.Path)] }) {
			return
		}
		if len(seen) < maxRemembered {
			seen[hashOf(file.Path)] = true
		}

		sum.Files++
		sum.Bytes += file.FileSize
	})

	return sum, err
}

// isLeftover reports whether a file is what an attack has made of one that is there too, as offer.pdf.locked may be.
func isLeftover(file Item, has func(Item) bool) bool {
	for original := file; isOpaque(file) && path.Ext(original.Path) != ""; {
		original.Path = strings.TrimSuffix(original.Path, path.Ext(original.Path))
		if has(original) {
			return true
		}
	}

	return false
}
