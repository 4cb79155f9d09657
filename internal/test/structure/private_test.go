package structure_test

import (
	"go/ast"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// privateUses are the only places that reach into the private parts of a library. No compiler checks them, so an
// update of the library can make them do nothing, or worse.
var privateUses = []string{
	"kdf/kdf.go: go:linkname",
	"kopia/listcache.go: go:linkname",
}

func TestNoFurtherPrivatePartIsUsed(t *testing.T) {
	var got []string
	for _, path := range sources(t) {
		_, file := parse(t, path)
		name := filepath.Base(filepath.Dir(path)) + "/" + filepath.Base(path)

		for _, group := range file.Comments {
			for _, comment := range group.List {
				if strings.HasPrefix(comment.Text, "//go:linkname") {
					got = append(got, name+": go:linkname")
				}
			}
		}

		for n := range ast.Preorder(file) {
			s, ok := n.(*ast.SelectorExpr)
			if ok && slices.Contains([]string{"UnsafePointer", "UnsafeAddr", "NewAt"}, s.Sel.Name) {
				got = append(got, name+": "+s.Sel.Name)
			}
		}
	}

	slices.Sort(got)
	if want := slices.Sorted(slices.Values(privateUses)); !slices.Equal(got, want) {
		t.Errorf("got %q, want only %q; use what the library exports", got, want)
	}
}
