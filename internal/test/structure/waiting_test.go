package structure_test

import (
	"go/ast"
	"go/token"
	"regexp"
	"strings"
	"testing"
)

// bubbled matches tests that run in a synctest bubble created by their helper package.
var bubbled = regexp.MustCompile(`/cluster/clustertest/[^/]+_test\.go$`)

// fixedPort matches a listen address with a fixed port.
var fixedPort = regexp.MustCompile(`:[1-9][0-9]*"$`)

// Tests may sleep only in synctest bubbles, where it takes no time, and must listen on free
// ports.
func TestNoSleepsOrFixedPortsInTests(t *testing.T) {
	seen := 0
	for _, path := range sources(t) {
		if !strings.HasSuffix(path, "_test.go") {
			continue
		}

		seen++
		fset, file := parse(t, path)
		bubble := bubbled.MatchString(path) || imports(file, "testing/synctest")
		ast.Inspect(file, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			if calls(call, "time", "Sleep") && !bubble {
				t.Errorf("%s: time.Sleep outside a synctest bubble", fset.Position(call.Pos()))
			}

			if calls(call, "net", "Listen", "ListenPacket") && len(call.Args) == 2 {
				a, ok := call.Args[1].(*ast.BasicLit)
				if ok && a.Kind == token.STRING && fixedPort.MatchString(a.Value) {
					t.Errorf("%s: listens on the fixed port %s; use port 0", fset.Position(call.Pos()), a.Value)
				}
			}

			return true
		})
	}

	if seen == 0 {
		t.Error("no test files were checked")
	}
}

func imports(file *ast.File, path string) bool {
	for _, i := range file.Imports {
		if i.Path.Value == `"`+path+`"` {
			return true
		}
	}

	return false
}

// calls reports whether a call is to one of the named functions of a package.
func calls(call *ast.CallExpr, pkg string, names ...string) bool {
	sel, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	x, ok := sel.X.(*ast.Ident)
	if !ok || x.Name != pkg {
		return false
	}

	for _, name := range names {
		if sel.Sel.Name == name {
			return true
		}
	}

	return false
}
