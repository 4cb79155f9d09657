package tree

import (
	"bytes"
	"context"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/attributes"
)

// Listing is an open directory. Its memory doesn't depend on the number of entries. It is not safe
// for concurrent use, but each iteration is independent of the others.
type Listing struct {
	small *Directory // exactly one of these two is set
	large *largeDirectory
}

// Open opens a directory. The listing uses ctx for all its reads, and need not be closed.
func Open(ctx context.Context, rep repo.Repository, dir *Entry) (*Listing, error) {
	r, length, err := openDirectory(ctx, rep, dir)
	if err != nil {
		return nil, err
	}

	l := &Listing{}
	l.large, err = asLarge(r, length)
	if err == nil && l.large == nil {
		l.small, err = decodeSorted(io.NewSectionReader(r, 0, length))
	}

	if err != nil {
		return nil, r.wrap(err)
	}

	return l, nil
}

// IsLarge reports whether the entries are read from the repository each time that they are needed.
func (l *Listing) IsLarge() bool { return l.large != nil }

// From returns the entries whose names are not less than a name, sorted by name. An error ends the
// sequence.
func (l *Listing) From(name string) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		if l.large != nil {
			if err := l.large.each(name, func(e *Entry) bool { return yield(e, nil) }); err != nil {
				yield(nil, l.large.wrap(err))
			}
			return
		}

		first, _ := slices.BinarySearchFunc(l.small.Entries, name, compareName)
		for _, e := range l.small.Entries[first:] {
			if !yield(e, nil) {
				return
			}
		}
	}
}

// Lookup returns the entry with a name, or nil if there is none.
func (l *Listing) Lookup(name string) (*Entry, error) {
	for e, err := range l.From(name) {
		if err != nil || e.Name == name {
			return e, err
		}
		break
	}

	return nil, nil
}

// subdirectories returns the entries that are directories, sorted by name. In a large directory, it
// doesn't read the others.
func (l *Listing) subdirectories() iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		if l.large == nil {
			for _, e := range l.small.Entries {
				if e.Type == snapshot.EntryTypeDirectory && !yield(e, nil) {
					return
				}
			}

			return
		}

		middle, err := l.large.subdirectoriesEnd()
		if err == nil {
			dirs := newCursor(l.large.clone(), firstPosition, middle)
			err = merge(dirs, &cursor{}, func(e *Entry) bool { return yield(e, nil) })
		}

		if err != nil {
			yield(nil, l.large.wrap(err))
		}
	}
}

// Root returns what the root directory of a snapshot records about itself and the source.
func (l *Listing) Root() (attributes.Root, error) {
	if l.large == nil {
		return l.small.Root, nil
	}

	dir, err := decode(io.MultiReader(strings.NewReader("{"), bytes.NewReader(l.large.trailer)))
	if err != nil {
		return attributes.Root{}, l.large.wrap(err)
	}

	return dir.Root, nil
}

// Entries returns the entries of a directory, sorted by name. An error ends the sequence.
func Entries(ctx context.Context, rep repo.Repository, dir *Entry) iter.Seq2[*Entry, error] {
	return EntriesFrom(ctx, rep, dir, "")
}

// EntriesFrom is like [Entries], but skips the names that are less than a name.
func EntriesFrom(ctx context.Context, rep repo.Repository, dir *Entry, name string) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		if l, err := Open(ctx, rep, dir); err != nil {
			yield(nil, err)
		} else {
			l.From(name)(yield)
		}
	}
}

// Subdirectories is like [Entries] for those that are directories.
func Subdirectories(ctx context.Context, rep repo.Repository, dir *Entry) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		if l, err := Open(ctx, rep, dir); err != nil {
			yield(nil, err)
		} else {
			l.subdirectories()(yield)
		}
	}
}

// Lookup opens a directory and calls [Listing.Lookup].
func Lookup(ctx context.Context, rep repo.Repository, dir *Entry, name string) (*Entry, error) {
	l, err := Open(ctx, rep, dir)
	if err != nil {
		return nil, err
	}
	return l.Lookup(name)
}

// ReadRoot opens the root directory of a snapshot and calls [Listing.Root].
func ReadRoot(ctx context.Context, rep repo.Repository, root *Entry) (attributes.Root, error) {
	l, err := Open(ctx, rep, root)
	if err != nil {
		return attributes.Root{}, err
	}
	return l.Root()
}

func compareName(e *Entry, name string) int { return strings.Compare(e.Name, name) }
