package fsm

import (
	"strings"

	"golang.org/x/text/unicode/norm"

	"bcm/fsm/table"
)

// FindLookalike returns the name of a row with another id that equals a name or looks like it: "Ada" and
// "ada", or the two ways to store "ü".
func FindLookalike[T any](t table.Table[T], id, name string) (other string, found bool) {
	row, ok := t.Named(name)
	if ok && t.Meta(row).ID != id {
		return name, true
	}

	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		normalized := form.String(name)
		for _, down := range []bool{false, true} { // names that differ only in case are neighbours in this index
			for _, row := range t.Walk(table.SortedIndex, down, &table.Position{Key: table.SortKey(normalized)}) {
				if !strings.EqualFold(t.Label(row), normalized) {
					break
				}
				if t.Meta(row).ID != id {
					return t.Label(row), true
				}
			}
		}
	}

	return "", false
}

// FoldName returns the same text for names that look alike.
func FoldName(name string) string { return strings.ToLower(norm.NFC.String(name)) }
