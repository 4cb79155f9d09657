package blob

import (
	"fmt"
	"slices"
	"strings"
)

// EpochsOf returns the epochs that an index covers, if its name has one of the prefixes.
func EpochsOf(name string, prefixes ...string) (first, last int, ok bool) {
	prefix := name[:min(2, len(name))]
	if !slices.Contains(prefixes, prefix) {
		return 0, 0, false
	}

	numbers := strings.ReplaceAll(name[len(prefix):], "_", " ")

	n, _ := fmt.Sscanf(numbers, "%d %d", &first, &last) // only a range has a second number
	if prefix != "xr" {
		last = first
	}

	return first, last, n > 0
}

// EpochProvedBy returns the epoch that a repository has reached at least if it has a blob.
func EpochProvedBy(name string) int {
	const settled = 2 // an epoch is compacted when two further ones have begun

	if epoch, _, ok := EpochsOf(name, "xe", "xn"); ok {
		return epoch
	}
	if _, last, ok := EpochsOf(name, "xs", "xr"); ok {
		return last + settled
	}

	return 0
}
