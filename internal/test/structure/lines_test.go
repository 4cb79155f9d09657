package structure_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"
)

// Limits that keep one thought on a line. golangci-lint limits columns, statements and complexity.
const (
	maxFieldsOnLine   = 3 // a literal with more has one field on each line
	maxAssignedValues = 2 // a longer list hides swapped values
)

// TestLines is the linter for the rules that golangci-lint doesn't have.
func TestLines(t *testing.T) {
	for _, path := range sources(t) {
		for _, finding := range denseLines(parse(t, path)) {
			t.Error(finding)
		}
	}
}

func TestDenseLinesAreFound(t *testing.T) {
	for statement, want := range map[string]string{
		"_ = T{A: 1, B: 2, C: 3}":          "",
		"_ = T{A: 1, B: 2, C: 3, D: 4}":    "a line of its own",
		"a, b = b, a":                      "",
		"a, b, c = 1, 2, 3":                "assigns 3 values",
		"a, b, c = f()":                    "",
		"if err := f(); err != nil {}":     "",
		"if v, ok := m[k]; ok && v > 0 {}": "before the if",
	} {
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, "x.go", "package x; func _() {"+statement+"}", 0)
		if err != nil {
			t.Fatal(err)
		}

		got := strings.Join(denseLines(fset, file), "\n")
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}

func denseLines(fset *token.FileSet, file *ast.File) (findings []string) {
	report := func(at ast.Node, problem string) {
		findings = append(findings, fmt.Sprintf("%s: %s", fset.Position(at.Pos()), problem))
	}

	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.CompositeLit:
			if len(node.Elts) > maxFieldsOnLine && fieldsShareLine(fset, node) {
				report(node, "give each field a line of its own")
			}
		case *ast.AssignStmt:
			if len(node.Rhs) > maxAssignedValues {
				report(node, fmt.Sprintf("assigns %d values; write a statement for each", len(node.Rhs)))
			}
		case *ast.IfStmt:
			if node.Init != nil && isCompound(node.Cond) {
				report(node, "the condition has && or ||; put the assignment before the if")
			}
		}
	}

	return findings
}

// fieldsShareLine reports whether two named fields of a literal are on one line.
func fieldsShareLine(fset *token.FileSet, literal *ast.CompositeLit) bool {
	lastLine := 0
	for _, element := range literal.Elts {
		field, named := element.(*ast.KeyValueExpr)
		if !named {
			return false
		}
		if _, named = field.Key.(*ast.Ident); !named {
			return false
		}
		if fset.Position(field.Pos()).Line == lastLine {
			return true
		}

		lastLine = fset.Position(field.End()).Line
	}

	return false
}

func isCompound(condition ast.Expr) bool {
	binary, ok := ast.Unparen(condition).(*ast.BinaryExpr)
	return ok && (binary.Op == token.LAND || binary.Op == token.LOR)
}
