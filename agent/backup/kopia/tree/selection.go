package tree

import (
	"context"
	"iter"
	"strings"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"
)

// Selection is the selected part of an entry: all of it, or only some paths below it.
type Selection struct {
	Entry *Entry
	below map[string]*Selection // by name; nil selects everything

	// Filter leaves out entries below this one; it may be nil. It affects neither Whole nor Size.
	Filter Filter
	// Path is the entry's path for the filter, with the names on disk.
	Path string
}

// Filter reports whether the entry at a path is left out.
type Filter func(path string, e *Entry) bool

// Select selects the entry at a path, or only some paths below it. All of them must exist.
func Select(ctx context.Context, rep repo.Repository, root *Entry, path string, only []string) (*Selection, error) {
	entry, err := Find(ctx, rep, root, path)
	if err != nil || len(only) == 0 {
		return &Selection{Entry: entry}, err
	}

	selected := &Selection{Entry: entry, below: map[string]*Selection{}}
	var last openDir
	for _, sub := range only {
		if err := selected.add(ctx, rep, sub, &last); err != nil {
			return nil, err
		}
	}

	return selected, nil
}

// Whole reports whether everything in the entry is selected.
func (s *Selection) Whole() bool { return s.below == nil }

// add selects another path below.
func (s *Selection) add(ctx context.Context, rep repo.Repository, path string, last *openDir) error {
	at := s
	for part := range strings.SplitSeq(path, "/") {
		if part == "" {
			continue
		}

		next, ok := at.below[part]
		if ok && next.below == nil {
			return nil // everything in it is selected already
		}

		if !ok {
			entry, err := last.find(ctx, rep, at.Entry, part)
			if err != nil {
				return err
			}

			next = &Selection{Entry: entry, below: map[string]*Selection{}}
			at.below[part] = next
		}

		at = next
	}

	at.below = nil
	return nil
}

// openDir keeps a directory open, so that many of its files cost one read.
type openDir struct {
	entry   *Entry
	listing *Listing // nil until the second lookup
}

// find is [Find] for one name.
func (d *openDir) find(ctx context.Context, rep repo.Repository, dir *Entry, name string) (found *Entry, err error) {
	if d.entry != dir {
		*d = openDir{entry: dir}
		return Find(ctx, rep, dir, name)
	}

	if d.listing == nil {
		if d.listing, err = Open(ctx, rep, dir); err != nil {
			return nil, err
		}
	}

	found, err = d.listing.Lookup(name)
	if found == nil && err == nil {
		return Find(ctx, rep, dir, name)
	}

	return found, err
}

// Children opens the directory and returns the selected entries directly below, sorted by name. The
// sequence can be used several times, and an error ends it.
func (s *Selection) Children(ctx context.Context, rep repo.Repository) (iter.Seq2[*Selection, error], error) {
	if !s.Whole() {
		return s.ChildrenFrom(ctx, rep, ""), nil
	}

	listing, err := Open(ctx, rep, s.Entry)
	if err != nil {
		return nil, err
	}

	return func(yield func(*Selection, error) bool) {
		for e, err := range listing.From("") {
			if !s.offer(yield, Selection{Entry: e}, err) {
				return
			}
		}
	}, nil
}

// Size returns the number of selected files and of other entries, and the total size.
func (s *Selection) Size() (files, others, bytes int64) {
	if s.below == nil {
		return s.Entry.TreeSize()
	}

	others = 1 // the directory
	for _, b := range s.below {
		f, o, n := b.Size()
		files += f
		others += o
		bytes += n
	}

	return files, others, bytes
}

// TreeSize returns the number of files and of other entries in an entry, including itself, and
// their total size.
func (e *Entry) TreeSize() (files, others, bytes int64) {
	if sum := e.DirSummary; sum != nil {
		return sum.TotalFileCount, sum.TotalSymlinkCount + sum.TotalDirCount, sum.TotalFileSize
	}
	if e.Type == snapshot.EntryTypeFile {
		return 1, 0, e.FileSize
	}

	return 0, 1, 0
}
