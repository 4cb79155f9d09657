package table

import (
	"crypto/sha256"
	"slices"
)

// Digest returns the first 16 bytes of the SHA-256 of b.
func Digest(b []byte) []byte {
	sum := sha256.Sum256(b)
	return sum[:16]
}

// SortedSet returns a sorted copy without duplicates.
func SortedSet[S ~string](names []S) []S {
	s := slices.Clone(names)
	slices.Sort(s)
	return slices.Compact(s)
}
