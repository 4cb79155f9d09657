package structure_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"bcm/fsm"
)

var (
	// replaysLogs lists the packages that apply the log. Only they may know formats before the previous one.
	replaysLogs = []string{
		"bcm/fsm", "bcm/fsm/command", "bcm/fsm/machine", "bcm/fsm/loss", "bcm/fsm/spec", "bcm/fsm/sesamsync",
		"bcm/fsm/sesamclient",
	}

	// holdsFormat lists the fields that contain a format. The method Version returns one too.
	holdsFormat = []string{"Understands", "Formats", "FormatVersion"}

	// testsOldFormats matches the files that may build a state in an old format.
	testsOldFormats = regexp.MustCompile(`(replay|migration|/fsm/machine/golden\w*|/fsm/machine/version)_test\.go$`)
)

// After a release, this test names each comparison that has become one with an old format.
func TestOnlyTheReplayKnowsOldFormats(t *testing.T) {
	constants := constantNames(t)
	for _, p := range packages(t) {
		rule := formatRule{mayReplay: slices.Contains(replaysLogs, p.ImportPath), constants: constants}

		for _, name := range p.GoFiles {
			fset, file := parse(t, filepath.Join(p.Dir, name))
			for n := range ast.Preorder(file) {
				if fault := rule.check(n); fault != "" {
					t.Errorf("%s: %s", fset.Position(n.Pos()), fault)
				}
			}
		}
	}
}

func TestTestsRunTodaysFormat(t *testing.T) {
	for _, path := range sources(t) {
		fset, file := parse(t, path)
		for n := range ast.Preorder(file) {
			if asksForOldFormat(n) && !testsOldFormats.MatchString(path) {
				t.Errorf("%s: only files named *replay_test.go or *migration_test.go may ask for an old format",
					fset.Position(n.Pos()))
			}
		}
	}
}

// asksForOldFormat reports whether a node builds a state in a format in which no grid runs.
func asksForOldFormat(n ast.Node) bool {
	call, ok := n.(*ast.CallExpr)
	if !ok || selected(call.Fun, []string{"AtFormat", "Migrated"}) == "" {
		return false
	}

	return selected(call.Args[1], []string{"Previous"}) == ""
}

func TestFormatRule(t *testing.T) {
	today := strconv.Itoa(fsm.Version)

	for _, test := range []struct {
		code               string
		inReplay, anywhere bool
	}{
		{"tx.ReplaysBefore(9)", true, false},
		{"tx.ReplaysBefore(" + today + ")", false, false},
		{"tx.ReplaysBefore(binSince)", false, false},
		{"v.AwaitsFormat(" + today + ")", true, true},
		{"v.AwaitsFormat(9)", false, false},
		{"n.Predates(9)", true, false},
		{"n.Predates(" + today + ")", true, true},
		{"v.Version() < 9", false, false},
		{"v.Version() >= fsm.binSince", false, false},
		{"9 > min(n.Understands, v.Version())", false, false},
		{"orders.Formats < fsm.Previous", true, true},
		{"v.Version() == fsm.Version", true, true},
		{"v.Version() == old.Version()", true, true},
		{"orders.Version != 1", true, true},
	} {
		code, err := parser.ParseExpr(test.code)
		if err != nil {
			t.Fatal(err)
		}

		for mayReplay, isAllowed := range map[bool]bool{true: test.inReplay, false: test.anywhere} {
			rule := formatRule{mayReplay: mayReplay, constants: map[string]bool{"binSince": true}}
			if fault := rule.check(code); (fault == "") != isAllowed {
				t.Errorf("%s, in the replay: %v: the fault is %q", test.code, mayReplay, fault)
			}
		}
	}
}

// formatRule says which comparisons of formats a package may contain.
type formatRule struct {
	mayReplay bool
	constants map[string]bool // see constantNames
}

// check returns what is wrong with a node, or "".
func (r formatRule) check(n ast.Node) string {
	switch n := n.(type) {
	case *ast.CallExpr:
		return r.checkCall(n)
	case *ast.BinaryExpr:
		isComparison := n.Op.Precedence() == token.LSS.Precedence()
		if isComparison && (r.fixesFormat(n.X, n.Y) || r.fixesFormat(n.Y, n.X)) {
			return "compares a format with a constant; use ReplaysBefore, AwaitsFormat or Predates"
		}
	}

	return ""
}

func (r formatRule) checkCall(call *ast.CallExpr) string {
	method := selected(call.Fun, []string{"ReplaysBefore", "AwaitsFormat", "Predates"})
	if method == "" {
		return ""
	}

	format := 0
	if number, ok := call.Args[0].(*ast.BasicLit); ok {
		format, _ = strconv.Atoi(number.Value)
	}

	isAllowed := map[string]bool{
		"ReplaysBefore": r.mayReplay && format > 0 && format <= fsm.Previous,
		"AwaitsFormat":  format == fsm.Version,
		"Predates":      r.mayReplay || format == fsm.Version,
	}
	if isAllowed[method] {
		return ""
	}

	return fmt.Sprintf("%s: the state machine may ask ReplaysBefore a number up to %d; "+
		"all other code may only ask AwaitsFormat(%d) or Predates(%[3]d)", method, fsm.Previous, fsm.Version)
}

// fixesFormat reports whether one side of a comparison reads a format, and the other is a constant.
func (r formatRule) fixesFormat(side, other ast.Expr) bool {
	return readsFormat(side) && r.isConstant(other)
}

func readsFormat(e ast.Expr) bool {
	for n := range ast.Preorder(e) {
		call, isCall := n.(*ast.CallExpr)
		callsVersion := isCall && len(call.Args) == 0 && selected(call.Fun, []string{"Version"}) != ""
		if callsVersion || selected(n, holdsFormat) != "" {
			return true
		}
	}

	return false
}

// isConstant reports whether an expression is a number other than 0, which means "unknown", or a named constant.
func (r formatRule) isConstant(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.BasicLit:
		return e.Kind == token.INT && e.Value != "0"
	case *ast.Ident:
		return r.constants[e.Name]
	case *ast.SelectorExpr:
		return r.constants[e.Sel.Name]
	}

	return false
}

// constantNames returns the names of the product's constants that are numbers, apart from the two running formats.
func constantNames(t *testing.T) map[string]bool {
	t.Helper()

	names := map[string]bool{}
	for _, path := range sources(t) {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}

		_, file := parse(t, path)
		for _, declaration := range file.Decls {
			addNumbers(names, declaration)
		}
	}

	delete(names, "Version")
	delete(names, "Previous")
	return names
}

func addNumbers(names map[string]bool, declaration ast.Decl) {
	group, ok := declaration.(*ast.GenDecl)
	if !ok || group.Tok != token.CONST {
		return
	}

	for _, spec := range group.Specs {
		constant := spec.(*ast.ValueSpec)
		for i, value := range constant.Values {
			number, ok := value.(*ast.BasicLit)
			if ok && number.Kind == token.INT {
				names[constant.Names[i].Name] = true
			}
		}
	}
}
