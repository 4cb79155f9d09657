package screening

import (
	"cmp"
	"context"
	"slices"

	"bcm/agent/backup/kopia/fileclass"
	"bcm/agent/backup/kopia/tree"
)

const (
	// maxUnpaired limits the files of one folder that are remembered as gone, and as new.
	maxUnpaired = 50_000

	// maxFooter is how much larger than its original an encrypted file with another name may be.
	maxFooter = 2 << 10
	// minPairsBySize is the number of such pairs in a folder below which they are chance.
	minPairsBySize = 3
)

// EachEncrypted visits the files of the older snapshot that look encrypted in the newer one.
func (c *Comparison) EachEncrypted(ctx context.Context, visit func(Pair)) error {
	tops, err := c.tops(ctx)
	if err != nil {
		return err
	}

	s := &search{c, tree.NewFileReader(ctx, c.Repository), c.MaxReads, visit}
	defer s.files.Close()

	for _, top := range tops {
		if err := s.compare(ctx, top); err != nil {
			return err
		}
	}

	return nil
}

// search is one call of [Comparison.EachEncrypted].
type search struct {
	*Comparison
	files     *tree.FileReader
	readsLeft int
	visit     func(Pair)
}

func (s *search) compare(ctx context.Context, p Pair) error {
	switch {
	case isFile(p.Older.Entry) && isFile(p.Newer.Entry):
		return s.judge(ctx, p)
	case s.isUnaffected(p.Newer):
		return nil
	}

	var gone, added []Item
	err := eachDifference(ctx, s.entries, p, func(d Pair) error {
		if d.Older.Entry != nil && d.Newer.Entry != nil && d.Older.Type == d.Newer.Type {
			if isOpaque(d.Older) && isOpaque(d.Newer) { // a second attack overwrites what the first has left
				added = appendBounded(added, d.Newer)
			}

			return s.compare(ctx, d)
		}

		if d.Older.Entry != nil {
			gone = appendBounded(gone, d.Older)
		}
		if isDir(d.Newer.Entry) || isOpaque(d.Newer) {
			added = appendBounded(added, d.Newer)
		}

		return nil
	})
	if err != nil || len(gone) == 0 {
		return err
	}

	return s.pair(ctx, gone, added)
}

func (s *search) isUnaffected(dir Item) bool { return s.MayDiffer != nil && !s.MayDiffer(dir.Path) }

func isOpaque(file Item) bool { return isFile(file.Entry) && file.Attributes.Class.IsOpaque() }

func appendBounded(items []Item, item Item) []Item {
	if len(items) == maxUnpaired {
		return items
	}

	return append(items, item)
}

// pair looks for the successors of the entries that have gone from a folder.
func (s *search) pair(ctx context.Context, gone, added []Item) error {
	successors, err := s.filesIn(ctx, added, s.isUnaffected, isOpaque)
	if err != nil || len(successors) == 0 {
		return err
	}

	never := func(Item) bool { return false }
	originals, err := s.filesIn(ctx, gone, never, func(file Item) bool { return file.FileSize >= fileclass.MinSize })
	if err != nil {
		return err
	}

	byName, originals, successors := pairByName(originals, successors)
	for _, p := range append(byName, pairBySize(originals, successors)...) {
		if err := s.judge(ctx, p); err != nil {
			return err
		}
	}

	return nil
}

// filesIn returns the wanted files among some entries and below them.
func (s *search) filesIn(ctx context.Context, items []Item, skip, isWanted func(Item) bool) (files []Item, _ error) {
	skipOrStop := func(dir Item) bool { return len(files) == maxUnpaired || skip(dir) }
	add := func(file Item) {
		if isWanted(file) {
			files = appendBounded(files, file)
		}
	}

	for _, item := range items {
		if isDir(item.Entry) && skipOrStop(item) {
			continue
		}
		if err := s.eachFile(ctx, item, skipOrStop, add); err != nil {
			return nil, err
		}
	}

	return files, nil
}

// pairByName pairs each successor with the original whose name is the longest beginning of its own.
func pairByName(originals, successors []Item) (pairs []Pair, otherOriginals, otherSuccessors []Item) {
	named := map[string][]Item{}
	for _, original := range originals {
		if original.Attributes.Class == fileclass.Random { // such as a.locked, which must not stand for a
			otherOriginals = append(otherOriginals, original)
		} else {
			named[original.Name] = append(named[original.Name], original)
		}
	}

	for _, successor := range successors {
		name := successor.Name
		for name != "" && len(named[name]) == 0 {
			name = name[:len(name)-1]
		}

		if name == "" {
			otherSuccessors = append(otherSuccessors, successor)
		} else {
			pairs, named[name] = append(pairs, Pair{named[name][0], successor}), named[name][1:]
		}
	}

	for _, unpaired := range named {
		otherOriginals = append(otherOriginals, unpaired...)
	}

	return pairs, otherOriginals, otherSuccessors
}

// pairBySize returns no pairs unless they explain most of the originals. In a cache, some sizes match by chance.
func pairBySize(originals, successors []Item) (pairs []Pair) {
	bySize := func(a, b Item) int { return cmp.Or(cmp.Compare(a.FileSize, b.FileSize), cmp.Compare(a.Path, b.Path)) }
	slices.SortFunc(originals, bySize)
	slices.SortFunc(successors, bySize)

	for _, original := range originals {
		for len(successors) > 0 && successors[0].FileSize < original.FileSize {
			successors = successors[1:]
		}
		if len(successors) == 0 || successors[0].FileSize > original.FileSize+maxFooter {
			continue
		}

		before, after := original.Attributes.Class, successors[0].Attributes.Class
		if before == fileclass.None || fileclass.IsEncryption(before, after) {
			pairs = append(pairs, Pair{original, successors[0]})
		}
		successors = successors[1:]
	}

	if len(pairs) < minPairsBySize || 3*len(pairs) < 2*len(originals) {
		return nil
	}

	return pairs
}

// judge visits a file if its successor looks encrypted.
func (s *search) judge(ctx context.Context, p Pair) (err error) {
	if !isOpaque(p.Newer) || p.Older.ObjectID == p.Newer.ObjectID {
		return nil
	}

	before := p.Older.Attributes.Class
	if before == fileclass.None && p.Older.FileSize >= fileclass.MinSize && s.readsLeft > 0 {
		s.readsLeft--
		content := s.files.Open(ctx, p.Older.ObjectID)
		defer content.Close()

		before, err = fileclass.Read(content, p.Older.FileSize)
	}

	if fileclass.IsEncryption(before, p.Newer.Attributes.Class) {
		s.visit(p)
	}

	return err
}
