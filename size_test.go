package bcm_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Limits on the size of files, functions and packages. Lines of packages don't include tests.
const (
	maxFileLines    = 400
	maxFuncLines    = 60
	maxPackageFiles = 25
	maxPackageLines = 4000
)

// largePackages have limits of their own. They may shrink, but not grow: split one before you
// add to it. Only fsm and api need more files than others, one for each noun.
var largePackages = map[string]struct{ files, lines int }{
	"bcm/fsm": {70, 12800},
	"bcm/api": {58, 9800},
}

func TestPackageSizes(t *testing.T) {
	for _, p := range packages(t) {
		limit, ok := largePackages[p.ImportPath]
		if !ok {
			limit = struct{ files, lines int }{maxPackageFiles, maxPackageLines}
		}

		files, lines := 0, 0
		for _, name := range p.GoFiles {
			if strings.HasSuffix(name, ".gen.go") {
				continue
			}

			fset, file := parse(t, filepath.Join(p.Dir, name))
			files++
			lines += fset.File(file.Pos()).LineCount() - 1
		}

		if files > limit.files || lines > limit.lines {
			t.Errorf("%s has %d files with %d lines; at most %d files and %d lines are allowed",
				p.ImportPath, files, lines, limit.files, limit.lines)
		}
	}
}

// sources returns the paths of all hand-written Go files.
func sources(t *testing.T) []string {
	t.Helper()

	var files []string
	for _, p := range packages(t) {
		for _, name := range slices.Concat(p.GoFiles, p.TestGoFiles, p.XTestGoFiles) {
			if !strings.HasSuffix(name, ".gen.go") {
				files = append(files, filepath.Join(p.Dir, name))
			}
		}
	}

	return files
}

func TestSizes(t *testing.T) {
	for _, path := range sources(t) {
		fset, file := parse(t, path)
		if n := fset.File(file.Pos()).LineCount(); n > maxFileLines+1 {
			t.Errorf("%s has %d lines; at most %d are allowed", path, n-1, maxFileLines)
		}
		if strings.HasSuffix(path, "_test.go") {
			continue // tables of test cases may be long
		}

		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Body == nil {
				continue
			}
			if n := fset.Position(f.End()).Line - fset.Position(f.Pos()).Line + 1; n > maxFuncLines {
				t.Errorf("%s: %s has %d lines; at most %d are allowed", path, f.Name.Name, n, maxFuncLines)
			}
		}
	}
}

func TestPackagesAreDocumented(t *testing.T) {
	for _, p := range packages(t) {
		if len(p.GoFiles) == 0 {
			continue
		}

		data, err := os.ReadFile(filepath.Join(p.Dir, "doc.go"))
		if err != nil {
			t.Errorf("%s has no doc.go", p.ImportPath)
			continue
		}

		if !strings.Contains(string(data), "//") {
			t.Errorf("%s/doc.go has no comment", p.ImportPath)
		}
	}
}

func TestExportedNamesAreDocumented(t *testing.T) {
	for _, path := range sources(t) {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}

		fset, file := parse(t, path)
		for _, d := range file.Decls {
			for _, name := range undocumented(d) {
				t.Errorf("%s: %s has no doc comment", fset.Position(name.Pos()), name.Name)
			}
		}
	}
}

func parse(t *testing.T, path string) (*token.FileSet, *ast.File) {
	t.Helper()
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, path, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	return fset, file
}

// undocumented returns the exported names of a declaration that have no doc comment, neither
// their own nor that of their group. Methods of unexported types don't count.
func undocumented(d ast.Decl) []*ast.Ident {
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Name.IsExported() && d.Doc == nil && exportedReceiver(d) {
			return []*ast.Ident{d.Name}
		}
	case *ast.GenDecl:
		var names []*ast.Ident
		for _, s := range d.Specs {
			switch s := s.(type) {
			case *ast.TypeSpec:
				if s.Name.IsExported() && d.Doc == nil && s.Doc == nil {
					names = append(names, s.Name)
				}
			case *ast.ValueSpec:
				for _, n := range s.Names {
					if n.IsExported() && d.Doc == nil && s.Doc == nil && s.Comment == nil {
						names = append(names, n)
					}
				}
			}
		}

		return names
	}

	return nil
}

func exportedReceiver(f *ast.FuncDecl) bool {
	if f.Recv == nil {
		return true
	}

	t := f.Recv.List[0].Type
	for {
		switch x := t.(type) {
		case *ast.StarExpr:
			t = x.X
		case *ast.IndexExpr:
			t = x.X
		case *ast.Ident:
			return x.IsExported() && !isErrorMethod(f.Name.Name)
		default:
			return false
		}
	}
}

// isErrorMethod reports whether the name is a standard method of errors or texts, which needs
// no comment.
func isErrorMethod(name string) bool {
	return name == "Error" || name == "Unwrap" || name == "String"
}
