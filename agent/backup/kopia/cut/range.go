package cut

import (
	"cmp"
	"strings"
)

// A folder can lie partly in a range, because a range may begin or end inside it. For the range from "a/m" to
// "c/m": Overlaps is true for "a", "b" and "c"; Has for "b" and "c"; Contains only for "b".

// Range contains the paths from From up to, but without, To. An empty From or To means no limit.
type Range struct {
	From, To string
}

// Overlaps reports whether any of a subtree is in the range: the path itself, or something below it.
func (r Range) Overlaps(path string) bool {
	if path == "." {
		return true
	}

	reachesFrom := compare(r.From, path) <= 0 || IsBelow(r.From, path)
	return reachesFrom && r.EndsAfter(path)
}

// Contains reports whether all of a subtree is in the range: the path and everything below it.
func (r Range) Contains(path string) bool {
	if path == "." {
		return r == Range{}
	}

	return r.Has(path) && !IsBelow(r.To, path)
}

// Has reports whether the path itself is in the range. Entries below it may belong to the next range.
func (r Range) Has(path string) bool { return compare(r.From, path) <= 0 && r.EndsAfter(path) }

// Splits reports whether the range begins or ends inside a folder.
func (r Range) Splits(folder string) bool { return IsBelow(r.From, folder) || IsBelow(r.To, folder) }

// Intersects reports whether two ranges have a path in common.
func (r Range) Intersects(other Range) bool {
	return r.EndsAfter(other.From) && other.EndsAfter(r.From)
}

// EndsAfter reports whether a path comes before the end of the range.
func (r Range) EndsAfter(path string) bool { return r.To == "" || compare(path, r.To) < 0 }

// String describes the range for people.
func (r Range) String() string {
	switch {
	case r == Range{}:
		return "everything"
	case r.From == "":
		return "up to " + r.To
	case r.To == "":
		return "from " + r.From
	default:
		return r.From + " to " + r.To
	}
}

// IsBelow reports whether a path lies inside a folder.
func IsBelow(path, folder string) bool {
	if folder == "." {
		return path != "." && path != ""
	}

	return len(path) > len(folder) && path[len(folder)] == '/' && strings.HasPrefix(path, folder)
}

// Join returns the path of a name in a folder.
func Join(folder, name string) string {
	if folder == "." {
		return name
	}
	return folder + "/" + name
}

// compare orders paths name by name, so that the content of "a" comes before "a.txt".
func compare(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '/':
			return -1
		case b[i] == '/':
			return 1
		default:
			return cmp.Compare(a[i], b[i])
		}
	}

	return cmp.Compare(len(a), len(b))
}
