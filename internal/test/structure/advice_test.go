package structure_test

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var (
	// openCommand matches the start of a message that ends in the middle of a command of bcm.
	openCommand = regexp.MustCompile(`(^|[:("] ?|run |with |see |or )bcm [a-z-]+( [\w/=\x00-]+)* $`)
	formatVerb  = regexp.MustCompile(`%(?:\[(\d+)\])?[-+#0-9.]*[a-zA-Z]`)
	isName      = regexp.MustCompile(`[nN]ame$|Name(Of)?\(\w|\.Ref\(\)`)
)

// Administrators paste the commands that messages suggest, and names may contain spaces and semicolons.
func TestAdviceQuotesNames(t *testing.T) {
	for _, path := range sources(t) {
		if strings.HasSuffix(path, "_test.go") || strings.Contains(path, "/internal/test/") {
			continue
		}

		fset, file := parse(t, path)
		quoted := quotedVariables(file)
		for n := range ast.Preorder(file) {
			before := ""
			for _, part := range partsOfText(n) {
				text, isLiteral := part.(string)
				if isLiteral {
					before += text
					continue
				}

				value := types.ExprString(part.(ast.Expr))
				isQuoted := strings.Contains(value, "advice.Quote(") || quoted[value]
				if openCommand.MatchString(before) && isName.MatchString(value) && !isQuoted {
					t.Errorf("%s: use advice.Quote for %s", fset.Position(n.Pos()), value)
				}

				before += "\x00"
			}
		}
	}
}

func quotedVariables(file *ast.File) map[string]bool {
	quoted := map[string]bool{}
	for n := range ast.Preorder(file) {
		a, ok := n.(*ast.AssignStmt)
		for i := 0; ok && i < len(a.Rhs); i++ {
			if strings.Contains(types.ExprString(a.Rhs[i]), "advice.Quote(") {
				quoted[types.ExprString(a.Lhs[i])] = true
			}
		}
	}

	return quoted
}

// partsOfText returns the strings and the expressions of which a sum or a call with a format makes a text.
func partsOfText(n ast.Node) []any {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(n.Value)
		return []any{text}
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			return append(termsOf(n.X), termsOf(n.Y)...)
		}
	case *ast.CallExpr:
		for i, arg := range n.Args {
			if format := literalText(arg); formatVerb.MatchString(format) {
				return formatted(format, n.Args[i+1:])
			}
		}
	}

	return nil
}

func termsOf(e ast.Expr) []any {
	_, isCall := e.(*ast.CallExpr)
	if isCall || partsOfText(e) == nil {
		return []any{e}
	}
	return partsOfText(e)
}

func literalText(e ast.Expr) (all string) {
	for _, part := range termsOf(e) {
		text, _ := part.(string)
		all += text
	}

	return all
}

func formatted(format string, args []ast.Expr) (parts []any) {
	next, done := 0, 0
	for _, at := range formatVerb.FindAllStringSubmatchIndex(format, -1) {
		if at[2] >= 0 {
			next, _ = strconv.Atoi(format[at[2]:at[3]])
			next--
		}
		if next < len(args) {
			parts = append(parts, format[done:at[0]], args[next])
		}

		next, done = next+1, at[1]
	}

	return parts
}
