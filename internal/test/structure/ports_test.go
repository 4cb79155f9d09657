package structure_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"testing"
)

// Another process can take a port as soon as it is closed, so no code may use its number then.
func TestNoAddressesOfClosedPorts(t *testing.T) {
	for _, path := range sources(t) {
		fset, file := parse(t, path)

		for _, name := range closedPorts(file) {
			t.Errorf("%s: the address of %s is used although its port is closed; "+
				"keep it open, or use testenv.ReserveAddress", fset.Position(name.Pos()), name)
		}
	}
}

func TestClosedPortsAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`l, _ := net.Listen("tcp", a); b := l.Addr(); check(l.Close()); start(b)`:        1,
		`l, _ := net.Listen("tcp", a); defer l.Close(); return l.Addr()`:                 1,
		`l, _ := c.Listen(ctx, "tcp", a); return l.Addr(), l.Close()`:                    1,
		`s := httptest.NewServer(nil); s.Close(); get(s.URL)`:                            1,
		`s := httptest.NewServer(nil); get(s.URL); s.Close()`:                            0,
		`s := httptest.NewServer(nil); defer s.Close(); get(s.URL)`:                      0,
		`l, _ := net.Listen("tcp", a); defer l.Close(); start(l.Addr())`:                 0,
		`l, _ := net.Listen("tcp", a); go serve(l); dial(l.Addr()); l.Close()`:           0,
		`l, _ := net.Listen("tcp", a); if failed { l.Close(); return }; dial(l.Addr())`:  0,
		`l, _ := net.Listen("tcp", a); t.Cleanup(func() { l.Close() }); return l.Addr()`: 0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		if err != nil {
			t.Fatal(err)
		}

		if got := len(closedPorts(file)); got != want {
			t.Errorf("%s: got %d findings, want %d", code, got, want)
		}
	}
}

// closedPorts returns the listeners and test servers whose address outlives them. It follows a
// variable only through the block that sets it.
func closedPorts(file *ast.File) (found []*ast.Ident) {
	for n := range ast.Preorder(file) {
		block, ok := n.(*ast.BlockStmt)
		if !ok {
			continue
		}

		for i, statement := range block.List {
			name := openedPort(statement)
			if name != nil && addressOutlives(name.Name, block.List[i+1:]) {
				found = append(found, name)
			}
		}
	}

	return found
}

// openedPort returns the variable to which a statement assigns an open port, or nil.
func openedPort(statement ast.Stmt) *ast.Ident {
	assign, ok := statement.(*ast.AssignStmt)
	if !ok {
		return nil
	}

	call, ok := assign.Rhs[0].(*ast.CallExpr)
	if !ok || calls(call, "testenv", "Listen") {
		return nil
	}

	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return nil
	}

	switch function.Sel.Name {
	case "Listen", "ListenTCP", "ListenUDP", "ListenPacket", "NewServer", "NewTLSServer", "NewUnstartedServer":
		name, _ := assign.Lhs[0].(*ast.Ident)
		return name
	}

	return nil
}

// addressOutlives reports whether the statements read the address of a port after closing it,
// return the address of a port that is closed on return, or only read the address and close the
// port.
func addressOutlives(name string, statements []ast.Stmt) bool {
	var closed, deferred, read, served bool

	for _, statement := range statements {
		uses := usesOf(name, statement)
		reads := uses["Addr"] + uses["LocalAddr"]

		_, returns := statement.(*ast.ReturnStmt)
		gone := closed || deferred && returns

		if gone && reads+uses["URL"]+uses["Listener"] > 0 {
			return true
		}

		read = read || reads > 0
		served = served || uses[""] > reads+uses["Close"]

		if _, ok := statement.(*ast.DeferStmt); ok {
			deferred = deferred || uses["Close"] > 0
		} else {
			closed = closed || alwaysCloses(name, statement)
		}
	}

	return closed && read && !served
}

// usesOf counts the uses of a variable's fields and methods by their names, and all uses under "".
func usesOf(name string, statement ast.Stmt) map[string]int {
	uses := make(map[string]int)

	for n := range ast.Preorder(statement) {
		switch n := n.(type) {
		case *ast.Ident:
			if n.Name == name {
				uses[""]++
			}
		case *ast.SelectorExpr:
			x, ok := n.X.(*ast.Ident)
			if ok && x.Name == name {
				uses[n.Sel.Name]++
			}
		}
	}

	return uses
}

// alwaysCloses reports whether a statement closes the variable outside of branches and functions.
func alwaysCloses(name string, statement ast.Stmt) (closes bool) {
	ast.Inspect(statement, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if ok && calls(call, name, "Close") {
			closes = true
		}

		_, nested := n.(*ast.BlockStmt)

		return !nested
	})

	return closes
}
