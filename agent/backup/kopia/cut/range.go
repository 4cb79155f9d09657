package cut

import (
	"cmp"
	"strings"
)

// Range contains the paths from From up to, but without, To. An empty From or To means no limit.
type Range struct {
	From, To string
}

// Overlaps reports whether a path or something below it is in the range.
func (r Range) Overlaps(path string) bool {
	if path == "." {
		return true
	}

	reachesFrom := compare(r.From, path) <= 0 || IsBelow(r.From, path)
	return reachesFrom && r.endsAfter(path)
}

// Contains reports whether a path and everything below it is in the range.
func (r Range) Contains(path string) bool {
	if path == "." {
		return r == Range{}
	}

	return compare(r.From, path) <= 0 && r.endsAfter(path) && !IsBelow(r.To, path)
}

// Intersects reports whether two ranges have a path in common.
func (r Range) Intersects(other Range) bool {
	return r.endsAfter(other.From) && other.endsAfter(r.From)
}

func (r Range) endsAfter(path string) bool { return r.To == "" || compare(path, r.To) < 0 }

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
