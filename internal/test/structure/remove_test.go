package structure_test

import (
	"go/ast"
	"path/filepath"
	"regexp"
	"testing"
)

func TestTreesAreRemovedWithCare(t *testing.T) {
	forTests := regexp.MustCompile(`test$|^bcm/internal/test/`)
	for _, p := range packages(t) {
		if forTests.MatchString(p.ImportPath) {
			continue
		}

		for _, name := range p.GoFiles {
			fset, file := parse(t, filepath.Join(p.Dir, name))
			for n := range ast.Preorder(file) {
				s, ok := n.(*ast.SelectorExpr)
				if ok && s.Sel.Name == "RemoveAll" {
					t.Errorf("%s: RemoveAll also erases mounted disks; use package remove", fset.Position(n.Pos()))
				}
			}
		}
	}
}
