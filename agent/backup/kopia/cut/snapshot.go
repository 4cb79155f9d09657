package cut

import (
	"context"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/tree"
)

// Costs, in lookups of an unchanged file.
const (
	folderCost = 3
	readCost   = 4 // of a file that is read, and of each MiB
	// changedDivisor is the assumption that one byte in 100 has changed since the last snapshot.
	changedDivisor = 100
)

// MinAutoCost is the least cost for which a restore or a verification is divided automatically: that
// of reading 100,000 small files, or about 100 GB.
const MinAutoCost = 100_000 * readCost

// ReadCost returns the cost of reading or writing the given numbers of files, folders and bytes.
func ReadCost(files, folders, bytes int64) int64 { return costOf(files, folders, bytes, true) }

// costOf returns the cost of a backup. readAll says that all files are read, not only the changed ones.
func costOf(files, folders, bytes int64, readAll bool) int64 {
	reading := readCost * bytes >> 20
	if readAll {
		return readCost*files + folderCost*folders + reading
	}

	return files + folderCost*folders + reading/changedDivisor
}

// OfSnapshot returns the tree below an entry of a snapshot. It reads only the folders that are
// opened. readAll says that all files will be read, not only the changed ones.
func OfSnapshot(ctx context.Context, rep repo.Repository, e *tree.Entry, readAll bool) Item {
	item := Item{Name: e.Name}
	item.Files, _, item.Bytes = e.TreeSize()

	sum := e.DirSummary
	if e.Type != snapshot.EntryTypeDirectory || sum == nil {
		item.Cost = costOf(1, 0, item.Bytes, readAll)
		return item
	}

	item.Cost = costOf(item.Files+sum.TotalSymlinkCount, sum.TotalDirCount, item.Bytes, readAll)
	if item.Files+sum.TotalSymlinkCount+sum.TotalDirCount <= 1 {
		return item
	}

	item.Children = func(yield func(Item, error) bool) {
		for child, err := range tree.Entries(ctx, rep, e) {
			if err != nil {
				yield(Item{}, err)
				return
			}
			if !yield(OfSnapshot(ctx, rep, child, readAll), nil) {
				return
			}
		}
	}

	return item
}

// maxSearched is how many entries of a folder Newest looks at.
const maxSearched = 20_000

// Newest returns the path of the most recently modified file of a snapshot and the folders above
// it, the deepest first. A copy of the source that is out of date most likely differs there.
func Newest(ctx context.Context, rep repo.Repository, root *tree.Entry) (paths []string) {
	at := "."
	for dir := root; dir.Type == snapshot.EntryTypeDirectory; {
		var newest *tree.Entry
		searched := 0
		for e, err := range tree.Entries(ctx, rep, dir) {
			searched++
			if err != nil || searched > maxSearched {
				break
			}
			if newest == nil || lastChange(e) > lastChange(newest) {
				newest = e
			}
		}

		if newest == nil {
			break
		}

		dir, at = newest, Join(at, newest.Name)
		paths = append([]string{at}, paths...)
	}

	return paths
}

// lastChange returns the time of the latest known change in an entry, in nanoseconds.
func lastChange(e *tree.Entry) int64 {
	latest := max(int64(e.ModTime), e.Attributes.ChangeTime)
	if e.DirSummary != nil {
		return max(latest, int64(e.DirSummary.MaxModTime))
	}

	return latest
}
