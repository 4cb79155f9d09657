package fsm

import (
	"cmp"
	"strings"
)

// pathTree finds overlapping paths without comparing each with all others. Paths have numbers from 1; 0 means none.
type pathTree struct {
	below       map[string]*pathTree
	here, first int // the path that ends here, and the first one that ends here or below
}

// add adds a clean, absolute path. It returns the earlier path that is the same, and the first one that is the same,
// above or below it.
func (t *pathTree) add(p string, number int) (same, overlapping int) {
	for name := range strings.FieldsFuncSeq(p, func(r rune) bool { return r == '/' }) {
		overlapping = firstNumber(overlapping, t.here)
		t.first = cmp.Or(t.first, number)
		t = t.child(name)
	}

	same, overlapping = t.here, firstNumber(overlapping, t.first)
	t.here, t.first = cmp.Or(t.here, number), cmp.Or(t.first, number)

	return same, overlapping
}

func (t *pathTree) child(name string) *pathTree {
	if t.below == nil {
		t.below = map[string]*pathTree{}
	}
	if t.below[name] == nil {
		t.below[name] = &pathTree{}
	}

	return t.below[name]
}

func firstNumber(a, b int) int { return cmp.Or(min(a, b), max(a, b)) }
