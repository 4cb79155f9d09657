package fsm

import (
	"math/rand/v2"
	"path"
	"slices"
	"testing"
)

// Stored refusals name the paths, so the tree must find the same ones as the comparison of all pairs did.
func TestPathTreeFindsTheFirstOverlap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	for range 2000 {
		var tree pathTree
		var paths []string

		for number := 1; number <= 6; number++ {
			p := "/"
			for range r.IntN(5) {
				p = path.Join(p, []string{"a", "ab", "b"}[r.IntN(3)])
			}

			wantSame := slices.Index(paths, p) + 1
			want := slices.IndexFunc(paths, func(q string) bool { return overlap(p, q) }) + 1
			same, got := tree.add(p, number)
			if same != wantSame || got != want {
				t.Fatalf("%s after %v: got %d and %d, want %d and %d", p, paths, same, got, wantSame, want)
			}

			paths = append(paths, p)
		}
	}
}
