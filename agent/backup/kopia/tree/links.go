package tree

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// GroupLinks groups the entries of a snapshot that are names of the same file, and returns their
// indexes. An equal key is not enough: the file may have changed between two of its names, and in
// older snapshots different files may share a key. So content and attributes must be equal, too.
func GroupLinks(entries []*Entry) [][]int {
	var groups [][]int
	byFile := map[string]int{}
	for i, e := range withCommonObjects(entries) {
		file := e.Attributes.LinkKey + " " + e.fingerprint()
		at, ok := byFile[file]
		if !ok {
			at = len(groups)
			byFile[file] = at
			groups = append(groups, nil)
		}

		groups[at] = append(groups[at], i)
	}

	return joinAcrossDeviceChange(entries, groups)
}

// withCommonObjects gives names the same object ID that were read in the same state of their file, but
// cut into other chunks.
func withCommonObjects(entries []*Entry) []*Entry {
	entries = slices.Clone(entries)
	byState := map[string]*Entry{}

	for i, e := range entries {
		a := &e.Attributes
		state := fmt.Sprintln(a.LinkKey, a.ChangeTime)

		switch first := byState[state]; {
		case a.ChangeTime == 0, a.HasOldLinkKey():
		case first == nil:
			byState[state] = e
		case !a.IsCutLike(&first.Attributes):
			same := *e
			same.ObjectID = first.ObjectID
			entries[i] = &same
		}
	}

	return entries
}

// joinAcrossDeviceChange repairs older snapshots, in which a name that was read again after a
// change of the device number has another key than the other names of its file. A name that is
// alone joins those with the same inode, change time, content and attributes. Larger groups stay
// apart, because they may be in two clones of a file system.
func joinAcrossDeviceChange(entries []*Entry, groups [][]int) (joined [][]int) {
	byInode := map[string]int{}
	for _, single := range []bool{false, true} {
		for _, group := range groups {
			if single != (len(group) == 1) {
				continue
			}

			e := entries[group[0]]
			a := &e.Attributes
			if a.HasOldLinkKey() && a.ChangeTime != 0 {
				inode := fmt.Sprintln(a.Inode, a.ChangeTime, e.fingerprint())
				at, ok := byInode[inode]
				if ok && single {
					joined[at] = append(joined[at], group...)
					continue
				}

				byInode[inode] = len(joined)
			}

			joined = append(joined, group)
		}
	}

	slices.SortFunc(joined, slices.Compare)
	return joined
}

// LinkIdentity returns a text that only names of the same file share, or "" for a file with one name. Unlike
// [GroupLinks], it separates names that were cut into different chunks.
func (e *Entry) LinkIdentity() string {
	if e.Attributes.LinkKey == "" {
		return ""
	}
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(e.Attributes.LinkKey+" "+e.fingerprint())))
}

// fingerprint returns everything that the names of a file have in common after a restore.
func (e *Entry) fingerprint() string {
	modified := e.Modified()
	return fmt.Sprintf("%v %d %o %d:%d %d.%d %d %q",
		e.ObjectID, e.FileSize, e.Mode(), e.UserID, e.GroupID,
		modified.Unix(), modified.Nanosecond(), e.Attributes.Device, e.Attributes.Xattrs)
}
