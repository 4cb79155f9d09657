package tree

import (
	"context"
	"iter"
	"maps"
	"slices"

	"github.com/kopia/kopia/repo"
)

// ChildrenFrom returns the selected entries directly below whose names are not less than a name,
// sorted by name. An error ends the sequence.
func (s *Selection) ChildrenFrom(ctx context.Context, rep repo.Repository, first string) iter.Seq2[*Selection, error] {
	return func(yield func(*Selection, error) bool) {
		if !s.Whole() {
			for _, name := range slices.Sorted(maps.Keys(s.below)) {
				if name >= first && !yield(s.below[name], nil) {
					return
				}
			}
			return
		}

		for e, err := range EntriesFrom(ctx, rep, s.Entry, first) {
			if !yield(&Selection{Entry: e}, err) {
				return
			}
		}
	}
}
