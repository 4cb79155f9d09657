package backup

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// script is what the syntax of a bash script says about its failures. If it can't be parsed, it excuses none.
type script struct {
	text            string
	hasTrap         bool
	trapsErrors     bool
	isPartlyUnknown bool                  // it reads another file, or can't be parsed
	commands        []*syntax.Stmt        // simple ones, in the order of the text
	isChecked       map[*syntax.Stmt]bool // the next statement deals with its exit code
}

func parseScript(text string) *script {
	s := &script{text: text, isChecked: map[*syntax.Stmt]bool{}}
	file, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil {
		s.isPartlyUnknown = true
		return s
	}

	syntax.Walk(file, func(node syntax.Node) bool {
		list := statementsIn(node)
		for i := 1; i < len(list); i++ {
			if checksStatus(list[i]) {
				s.markChecked(list[i-1])
			}
		}

		if statement, ok := node.(*syntax.Stmt); ok {
			s.addCommand(statement)
		}

		return true
	})

	return s
}

func (s *script) source(node syntax.Node) string {
	return s.text[node.Pos().Offset():node.End().Offset()]
}

func (s *script) addCommand(statement *syntax.Stmt) {
	call, ok := statement.Cmd.(*syntax.CallExpr)
	if !ok {
		return
	}
	if s.commands = append(s.commands, statement); len(call.Args) == 0 {
		return
	}

	switch call.Args[0].Lit() {
	case "trap":
		s.hasTrap = true
		s.trapsErrors = s.trapsErrors || slices.ContainsFunc(call.Args, func(w *syntax.Word) bool {
			return strings.EqualFold(strings.Trim(s.source(w), `'"`), "ERR")
		})
	case ".", "source":
		s.isPartlyUnknown = true
	}
}

// markChecked marks the commands from which a statement can get its exit code.
func (s *script) markChecked(statement *syntax.Stmt) {
	s.isChecked[statement] = true

	last := statementsIn(statement.Cmd)
	switch c := statement.Cmd.(type) {
	case *syntax.BinaryCmd:
		s.markChecked(c.X)
		last = []*syntax.Stmt{c.Y}
	case *syntax.ForClause, *syntax.WhileClause: // only the last round counts
		return
	case *syntax.CallExpr:
		if len(c.Args) == 0 && c.Assigns[0].Value != nil { // as in rows=$(dump)
			last = statementsIn(unquoted(c.Assigns[0].Value))
		}
	}

	if len(last) > 0 {
		s.markChecked(last[len(last)-1])
	}
}

// checksStatusAfter reports whether the script deals with the exit code of a command in a line. It looks for the
// beginnings in turn. In doubt, it takes the first command of the line.
func (s *script) checksStatusAfter(line int, beginnings ...string) bool {
	for _, beginning := range append(beginnings, "") {
		for _, c := range s.commands {
			isInLine := int(c.Pos().Line()) <= line && line <= int(c.End().Line())
			if isInLine && strings.HasPrefix(s.source(c), beginning) {
				return s.isChecked[c]
			}
		}
	}

	return false
}

func statementsIn(node syntax.Node) []*syntax.Stmt {
	switch n := node.(type) {
	case *syntax.File:
		return n.Stmts
	case *syntax.Block:
		return n.Stmts
	case *syntax.Subshell:
		return n.Stmts
	case *syntax.CmdSubst:
		return n.Stmts
	case *syntax.CaseItem:
		return n.Stmts
	case *syntax.IfClause:
		return n.Then
	case *syntax.ForClause:
		return n.Do
	case *syntax.WhileClause:
		return n.Do
	}

	return nil
}

func unquoted(w *syntax.Word) syntax.WordPart {
	quoted, ok := w.Parts[0].(*syntax.DblQuoted)
	if ok && len(quoted.Parts) > 0 {
		return quoted.Parts[0]
	}

	return w.Parts[0]
}

// checksStatus reports whether a statement begins by testing or saving $?. Printing it doesn't count.
func checksStatus(statement *syntax.Stmt) bool {
	switch c := statement.Cmd.(type) {
	case *syntax.IfClause:
		return len(c.Cond) > 0 && checksStatus(c.Cond[0])
	case *syntax.BinaryCmd:
		return checksStatus(c.X)
	case *syntax.CaseClause:
		return readsStatus(c.Word)
	case *syntax.CallExpr:
		return (len(c.Args) == 0 || isQuestion(c.Args[0].Lit())) && readsStatus(c)
	case *syntax.TestClause, *syntax.ArithmCmd, *syntax.DeclClause:
		return readsStatus(c)
	}

	return false
}

func readsStatus(node syntax.Node) (found bool) {
	syntax.Walk(node, func(n syntax.Node) bool {
		parameter, ok := n.(*syntax.ParamExp)
		found = found || ok && parameter.Param != nil && parameter.Param.Value == "?"
		_, runsOthers := n.(*syntax.CmdSubst)

		return !runsOthers
	})

	return found
}

// isQuestion reports whether the exit code 1 of a command is an answer. The command may be cut off.
func isQuestion(command string) bool {
	for word := range strings.FieldsSeq(command) {
		if !strings.HasPrefix(word, "IFS=") {
			return strings.HasPrefix(word, "((") || slices.Contains([]string{"[", "[[", "test", "let", "read"}, word)
		}
	}

	return false
}
