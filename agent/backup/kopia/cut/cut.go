package cut

import "iter"

const (
	// maxPathBytes limits the paths at which a tree is cut, because ranges are sent to other nodes.
	maxPathBytes = 2000
	// precision says how far a cut may be from its ideal place: by 1/precision of the smallest
	// range. A closer cut would have to open more folders.
	precision = 32
)

// Size is the size of a tree or of a range.
type Size struct {
	Files, Bytes int64
	Cost         int64 // the work, in lookups of an unchanged file
}

func (s *Size) add(other Size) {
	s.Files += other.Files
	s.Bytes += other.Bytes
	s.Cost += other.Cost
}

// Item is a file, a folder with its content, or a run of neighbouring entries of which Name is the first.
type Item struct {
	Name string
	Size
	Children iter.Seq2[Item, error] // sorted by name; nil if the item can't be cut
}

// Folder returns an item that consists of others, which must be sorted by name.
func Folder(name string, children []Item) Item {
	folder := Item{Name: name}
	for _, child := range children {
		folder.add(child.Size)
	}

	folder.Children = func(yield func(Item, error) bool) {
		for _, child := range children {
			if !yield(child, nil) {
				return
			}
		}
	}

	return folder
}

// Piece is a range with its estimated size.
type Piece struct {
	Range
	Size
}

// Measure returns the size of a range of a tree.
func Measure(root Item, r Range) (total Size, err error) {
	err = walk(root, ".", r, func(string, Item) bool { return false }, func(_ string, item Item) {
		total.add(item.Size)
	})

	return total, err
}

// Divide cuts a range of a tree into pieces whose costs are in the given proportions. total is the
// cost of the range. There are fewer pieces than proportions if items are too large and can't be cut.
func Divide(root Item, r Range, total int64, proportions []int64) ([]Piece, error) {
	c := &cutter{pieces: []Piece{{Range: r}}, tolerance: total}

	var all, sum int64
	for _, proportion := range proportions {
		all += proportion
	}

	for _, proportion := range proportions {
		sum += proportion
		c.tolerance = min(c.tolerance, int64(float64(total)*float64(proportion)/float64(all))/precision)
		if sum < all {
			c.targets = append(c.targets, int64(float64(total)*float64(sum)/float64(all)))
		}
	}

	err := walk(root, ".", r, c.mustOpen, c.add)
	return c.pieces, err
}

// cutter collects items in pieces.
type cutter struct {
	pieces    []Piece
	targets   []int64 // for each remaining cut, the total cost at which it would ideally be made
	tolerance int64
	done      int64 // the cost of all items so far
}

// mustOpen reports whether a cut belongs inside an item.
func (c *cutter) mustOpen(_ string, item Item) bool {
	for _, target := range c.targets {
		if target > c.done+c.tolerance {
			return target < c.done+item.Cost-c.tolerance
		}
	}

	return false
}

// add adds an item to the last piece, or begins a new piece with it.
func (c *cutter) add(path string, item Item) {
	reached := false
	for len(c.targets) > 0 && 2*c.targets[0] <= 2*c.done+item.Cost {
		c.targets, reached = c.targets[1:], true
	}

	last := &c.pieces[len(c.pieces)-1]
	canCut := last.Cost > 0 && len(path) <= maxPathBytes && compare(last.From, path) < 0
	if reached && canCut {
		next := Piece{Range: Range{From: path, To: last.To}}
		last.To = path
		c.pieces = append(c.pieces, next)
	}

	c.pieces[len(c.pieces)-1].add(item.Size)
	c.done += item.Cost
}

// walk calls visit for the items in a range, in their order. It opens the items at the limits of the
// range, and those for which open returns true.
func walk(item Item, path string, r Range, open func(string, Item) bool, visit func(string, Item)) error {
	if !r.Overlaps(path) {
		return nil
	}

	canOpen := item.Children != nil && len(path) < maxPathBytes
	if !canOpen || (r.Contains(path) && !open(path, item)) {
		visit(path, item)
		return nil
	}

	for child, err := range item.Children {
		if err != nil {
			return err
		}

		below := Join(path, child.Name)
		if !r.EndsAfter(below) {
			break
		}
		if err := walk(child, below, r, open, visit); err != nil {
			return err
		}
	}

	return nil
}
