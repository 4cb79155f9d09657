package source

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/tree"
	"bcm/internal/filename"
)

// A renamed folder has no earlier version under its name. It borrows those of the folders that have
// vanished from its parent. A wrong guess does no harm, because each file is still compared by its inode.

// maxFormerNames is how many vanished folders are searched for the files of a new one.
const maxFormerNames = 3

// vanishedFolders are the subfolders that a directory had in earlier snapshots, and no longer lists.
type vanishedFolders struct {
	byName map[string]*tree.Entry // while the directory is being listed
	byTime []*tree.Entry          // afterwards
}

// subfolders returns the folders in the versions that are in memory.
func (all previousVersions) subfolders() (found vanishedFolders) {
	for _, v := range all {
		for name, e := range v.entries {
			if e.Type != snapshot.EntryTypeDirectory {
				continue
			}
			if found.byName == nil {
				found.byName = map[string]*tree.Entry{}
			}

			found.byName[name] = e
		}
	}

	return found
}

// dropListed removes the folders that still exist.
func (v *vanishedFolders) dropListed(diskNames []string) {
	for i := 0; i < len(diskNames) && len(v.byName) > 0; i++ {
		delete(v.byName, filename.Stored(diskNames[i]))
	}
}

// endListing prepares for calls of candidates.
func (v *vanishedFolders) endListing() {
	v.byTime = slices.SortedFunc(maps.Values(v.byName), func(a, b *tree.Entry) int {
		return cmp.Or(b.Modified().Compare(a.Modified()), cmp.Compare(a.Name, b.Name))
	})
	v.byName = nil
}

// candidates returns the folders that a new one may have been. Renaming keeps its modification time, so
// they are the newest ones that aren't newer than it.
func (v *vanishedFolders) candidates(modified time.Time) []*tree.Entry {
	first, _ := slices.BinarySearchFunc(v.byTime, modified, func(e *tree.Entry, t time.Time) int {
		return t.Compare(e.Modified())
	})

	return v.byTime[first:min(first+maxFormerNames, len(v.byTime))]
}
