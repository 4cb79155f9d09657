package fsm

import (
	"iter"
	"path"
	"slices"

	"bcm/fsm/table"
)

// An index of folders finds the rows with a folder that overlaps a path, without reading all rows. A row with the
// folder /srv/a has the keys "/srv/a", "in /srv" and "in /".

const (
	folderIndex  = "folder"
	insidePrefix = "in "
)

// byFolder returns an index of the clean folders of a row.
func byFolder[R any](folders func(*R) []string) table.Index[R] {
	return table.ByEach(folderIndex, func(row *R, emit func(string)) {
		var keys []string
		for _, folder := range folders(row) {
			keys = append(keys, folder)
			for parent := range parentsOf(folder) {
				keys = append(keys, insidePrefix+parent)
			}
		}

		slices.Sort(keys)
		for _, key := range slices.Compact(keys) {
			emit(key)
		}
	})
}

// overlapping yields the rows with a folder that overlaps a clean path. It may yield a row more than once.
func overlapping[R any](t table.Table[R], p string) iter.Seq[*R] {
	keys := []string{p, insidePrefix + p}
	for parent := range parentsOf(p) {
		keys = append(keys, parent)
	}

	return func(yield func(*R) bool) {
		for _, key := range keys {
			for row := range t.By(folderIndex, key) {
				if !yield(row) {
					return
				}
			}
		}
	}
}

// parentsOf yields the folders above a clean path, the nearest first.
func parentsOf(p string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for child := p; path.Dir(child) != child; child = path.Dir(child) {
			if !yield(path.Dir(child)) {
				return
			}
		}
	}
}
