package tree

import (
	"context"
	"slices"

	"github.com/kopia/kopia/repo"
)

// maxCountedSubdirectories is the number of subdirectories that [Listing.Count] reads at most.
const maxCountedSubdirectories = 200_000

// Count returns the number of entries. It is an estimate if more than 200,000 of them are
// directories.
func (l *Listing) Count() (int64, error) {
	if l.large == nil {
		return int64(len(l.small.Entries)), nil
	}

	// The summary counts everything below the directory, and so do those of the subdirectories.
	files, others, _ := l.large.dir.TreeSize()
	count := files + others - 1
	read := 0

	for e, err := range l.Subdirectories() {
		if err != nil {
			return 0, err
		}

		if read++; read > maxCountedSubdirectories {
			count, err := l.large.estimateCount(e.Name)
			return count, l.large.wrap(err)
		}

		files, others, _ := e.TreeSize()
		count -= files + others - 1
	}

	return count, nil
}

// estimateCount extrapolates the number of entries from the length of the counted subdirectories.
// next is the name of the subdirectory after them.
func (d *largeDirectory) estimateCount(next string) (int64, error) {
	middle, err := d.subdirectoriesEnd()
	if err != nil {
		return 0, err
	}

	counted, err := d.search(firstPosition, middle, func(e *Entry) bool { return e.Name >= next })
	return maxCountedSubdirectories * d.end / max(counted, 1), err
}

// SplitNames returns at most n-1 sorted names that divide a directory into ranges with about the
// same number of entries. Each of them is the first name of a range.
func SplitNames(ctx context.Context, rep repo.Repository, dir *Entry, n int) ([]string, error) {
	l, err := Open(ctx, rep, dir)
	if err != nil {
		return nil, err
	}

	var names []string
	for i := 1; i < n; i++ {
		e, err := l.entryAtFraction(i, n)
		if err != nil {
			return nil, l.large.wrap(err)
		}
		if e != nil {
			names = append(names, e.Name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names), nil
}

// entryAtFraction returns the entry after the fraction i/n of the directory, or nil if there is
// none.
func (l *Listing) entryAtFraction(i, n int) (*Entry, error) {
	if l.large == nil {
		if at := len(l.small.Entries) * i / n; at > 0 {
			return l.small.Entries[at], nil
		}
		return nil, nil
	}

	at, err := l.large.positionAfter(l.large.end * int64(i) / int64(n))
	if err != nil {
		return nil, err
	}

	return newCursor(l.large.objectReader, at, l.large.end).next()
}
