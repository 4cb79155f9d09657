package client_test

import (
	"bytes"
	"errors"
	"flag"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bcm/testdata/released"
)

var printSurface = flag.String("surface", "", "write the surface of this package to a `file` and do nothing else")

// Other people's programs import this package. Everything that a release exported must
// still exist with the same type, including the types of other packages that it exposes.
func TestReleasedGoAPIIsKept(t *testing.T) {
	now := goSurface(t, "..", "..")
	if *printSurface != "" {
		if err := os.WriteFile(*printSurface, []byte(strings.Join(now, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}

	released.Each(t, func(t *testing.T, version released.Version) {
		before := strings.Split(strings.TrimSpace(version.GoSurface(t)), "\n")
		if len(before) < 4000 {
			t.Fatalf("the released surface has only %d names", len(before))
		}

		for _, loss := range lostNames(before, now) {
			t.Error(loss)
		}
	})
}

func TestLostNamesAreReported(t *testing.T) {
	before := []string{"client.A.Name string", "client.B()", "client.C int"}
	got := lostNames(before, []string{"client.A.Name int", "client.C int", "client.D"})
	want := []string{"lost or changed: client.A.Name string", "lost or changed: client.B()"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func lostNames(before, now []string) (losses []string) {
	have := map[string]bool{}
	for _, name := range now {
		have[inTodaysNames(name)] = true
	}

	for _, name := range before {
		name := inTodaysNames(name)
		alias, of, _ := strings.Cut(name, " ")
		isTypeItself := have[alias] && strings.HasPrefix(of, alias) // a former alias has become the type

		if !have[name] && !isTypeItself && !isPromoted(name, have) {
			losses = append(losses, "lost or changed: "+name)
		}
	}

	return losses
}

// isPromoted reports whether a method of a view is now one of the tables that it embeds.
func isPromoted(name string, have map[string]bool) bool {
	method, ok := strings.CutPrefix(name, "fsm.View.")
	own, _, isFunc := strings.Cut(name, "func(")
	if !ok || !isFunc || !have[inTodaysNames("fsm.Tables."+method)] {
		return false
	}

	isHidden := func(line string) bool { return strings.HasPrefix(line, own) }
	return !slices.ContainsFunc(slices.Collect(maps.Keys(have)), isHidden)
}

// surfaceReader collects exported declarations as text, one line each.
type surfaceReader struct {
	t     *testing.T
	root  string
	fset  *token.FileSet
	lines map[string]bool
	files map[string][]*ast.File // by package name
	seen  map[string]bool        // types of other packages that are already listed
	old   map[string]string      // current type name -> deprecated alias that programs may use
}

// goSurface returns the exported declarations of api/client, and of the types from other
// packages of this module that they mention.
func goSurface(t *testing.T, root ...string) []string {
	t.Helper()
	r := &surfaceReader{
		t:     t,
		root:  filepath.Join(root...),
		fset:  token.NewFileSet(),
		lines: map[string]bool{},
		files: map[string][]*ast.File{},
		seen:  map[string]bool{},
		old:   map[string]string{},
	}

	for _, file := range r.parse("client", "api/client") {
		for _, d := range file.Decls {
			r.add("client", d, "")
		}
	}

	return slices.Sorted(maps.Keys(r.lines))
}

func (r *surfaceReader) parse(name, dir string) []*ast.File {
	if files, ok := r.files[name]; ok {
		return files
	}
	paths, err := filepath.Glob(filepath.Join(r.root, dir, "*.go"))
	if err != nil {
		r.t.Fatal(err)
	}

	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(r.fset, path, nil, parser.SkipObjectResolution)
		if err != nil {
			r.t.Fatal(err)
		}

		r.files[name] = append(r.files[name], file)
	}

	if name == "client" {
		r.readDeprecated(filepath.Join(r.root, dir, "deprecated.go"))
		for _, file := range r.files[name] {
			r.restoreNames(name, file)
		}
	}

	return r.files[name]
}

// readDeprecated notes the old names of renamed types and variables. Only a true alias, or a
// variable without a type of its own that is set to the new one, stands for the current
// declaration.
func (r *surfaceReader) readDeprecated(path string) {
	file, err := parser.ParseFile(r.fset, path, nil, parser.SkipObjectResolution)
	if errors.Is(err, os.ErrNotExist) {
		return // older releases have no such file
	}
	if err != nil {
		r.t.Fatal(err)
	}

	note := func(old *ast.Ident, value ast.Expr) {
		if current, ok := value.(*ast.Ident); ok {
			r.old["client."+current.Name] = old.Name
		}
	}

	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			return false
		case *ast.TypeSpec:
			if n.Assign.IsValid() {
				note(n.Name, n.Type)
			}
		case *ast.ValueSpec:
			if n.Type == nil && len(n.Values) == 1 {
				note(n.Names[0], n.Values[0])
			}
		}

		return true
	})
}

// restoreNames lists renamed types under the names that 9d6f5da exported. Programs that use
// the aliases still compile.
func (r *surfaceReader) restoreNames(pkg string, file *ast.File) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TypeSpec:
			return !n.Assign.IsValid()
		case *ast.Ident:
			if old, ok := r.old[pkg+"."+n.Name]; ok {
				n.Name = old
			}
		}

		return true
	})
}

// add lists a declaration. If only is set, it lists just the parts that belong to that type.
func (r *surfaceReader) add(pkg string, d ast.Decl, only string) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		receiver := receiverName(d)
		if d.Name.IsExported() && (d.Recv == nil || ast.IsExported(receiver)) && (only == "" || only == receiver) {
			r.line(pkg, strings.TrimPrefix(receiver+"."+d.Name.Name, "."), d.Type)
		}
	case *ast.GenDecl:
		for _, s := range d.Specs {
			switch s := s.(type) {
			case *ast.TypeSpec:
				if s.Name.IsExported() && (only == "" || only == s.Name.Name) && !r.addAlias(pkg, s) {
					r.addType(pkg, s.Name.Name, s.Type)
				}
			case *ast.ValueSpec:
				of, _ := s.Type.(*ast.Ident)
				if only == "" || of != nil && of.Name == only {
					r.addValues(pkg, s)
				}
			}
		}
	}
}

func (r *surfaceReader) addValues(pkg string, s *ast.ValueSpec) {
	for i, name := range s.Names {
		switch {
		case !name.IsExported():
		case s.Type != nil:
			r.line(pkg, name.Name, s.Type)
		case i < len(s.Values):
			r.line(pkg, name.Name, s.Values[i])
		}
	}
}

func (r *surfaceReader) addType(pkg, name string, of ast.Expr) {
	var members *ast.FieldList
	switch of := of.(type) {
	case *ast.StructType:
		members = of.Fields
	case *ast.InterfaceType:
		members = of.Methods
	default:
		r.line(pkg, name, of)
		return
	}

	r.lines[pkg+"."+name] = true
	for _, member := range members.List {
		for _, n := range member.Names {
			if n.IsExported() {
				r.line(pkg, name+"."+n.Name, member.Type)
			}
		}

		if len(member.Names) == 0 {
			r.line(pkg, name+" has", member.Type)
		}
	}
}

// line adds a name with its type, and the types of other packages in it.
func (r *surfaceReader) line(pkg, name string, of ast.Node) {
	var text bytes.Buffer
	if err := printer.Fprint(&text, r.fset, of); err != nil {
		r.t.Fatal(err)
	}

	r.lines[pkg+"."+name+" "+oneLine(text.String())] = true
	ast.Inspect(of, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok {
				r.follow(x.Name, n.Sel.Name)
			}
			return false
		case *ast.Ident:
			if pkg != "client" && n.IsExported() {
				r.follow(pkg, n.Name)
			}
		}

		return true
	})
}

// oneLine returns a declaration as if it had been written in one line.
func oneLine(declaration string) string {
	joined := strings.Join(strings.Fields(declaration), " ")
	return strings.NewReplacer("( ", "(", ", )", ")").Replace(joined)
}

// sources are the packages of this module whose types api/client exposes.
var sources = map[string]string{
	"fsm":   "fsm",
	"table": "fsm/table",
	"pki":   "pki",
}

// addAlias lists a type of another package under the name of its alias.
func (r *surfaceReader) addAlias(pkg string, s *ast.TypeSpec) bool {
	of, ok := s.Type.(*ast.SelectorExpr)
	if !ok || !s.Assign.IsValid() {
		return false
	}

	from, ok := of.X.(*ast.Ident)
	if !ok || sources[from.Name] == "" {
		return false
	}

	for _, file := range r.parse(from.Name, sources[from.Name]) {
		for _, d := range file.Decls {
			r.add(pkg, d, s.Name.Name)
		}
	}

	return true
}

// follow lists a type of another package of this module, with its methods and constants.
func (r *surfaceReader) follow(pkg, name string) {
	dir, ours := sources[pkg]
	if !ours || r.seen[pkg+"."+name] {
		return
	}

	r.seen[pkg+"."+name] = true
	for _, file := range r.parse(pkg, dir) {
		for _, d := range file.Decls {
			r.add(pkg, d, name)
		}
	}
}

func receiverName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return ""
	}
	of := f.Recv.List[0].Type
	if star, ok := of.(*ast.StarExpr); ok {
		of = star.X
	}
	if name, ok := of.(*ast.Ident); ok {
		return name.Name
	}

	return ""
}
