package tree

import (
	"context"
	"iter"
	"maps"
	"path"
	"slices"

	"github.com/kopia/kopia/repo"
)

// ChildrenFrom returns the selected entries directly below whose names are not less than a name,
// sorted by name. An error ends the sequence.
func (s *Selection) ChildrenFrom(ctx context.Context, rep repo.Repository, first string) iter.Seq2[*Selection, error] {
	return func(yield func(*Selection, error) bool) {
		if !s.Whole() {
			for _, name := range slices.Sorted(maps.Keys(s.below)) {
				if name >= first && !s.offer(yield, *s.below[name], nil) {
					return
				}
			}
			return
		}

		for e, err := range EntriesFrom(ctx, rep, s.Entry, first) {
			if !s.offer(yield, Selection{Entry: e}, err) {
				return
			}
		}
	}
}

// offer passes a child to yield, unless the filter leaves it out. It reports whether the sequence goes on.
func (s *Selection) offer(yield func(*Selection, error) bool, child Selection, err error) bool {
	if s.Filter != nil && err == nil {
		child.Filter, child.Path = s.Filter, path.Join(s.Path, DiskPath(child.Entry.Name))
		if s.Filter(child.Path, child.Entry) {
			return true
		}
	}

	return yield(&child, err)
}
