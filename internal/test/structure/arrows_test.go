// Package structure_test checks the structure of the repository: which packages may import each
// other, where a library may be used, and how large files and functions may be.
package structure_test

import (
	"encoding/json"
	"errors"
	"go/ast"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// goPackage is the output of `go list` for a package.
type goPackage struct {
	ImportPath   string
	Dir          string
	Doc          string
	GoFiles      []string
	TestGoFiles  []string
	XTestGoFiles []string
	Imports      []string
}

// goList describes all packages, once for all tests.
var goList = sync.OnceValues(func() ([]byte, error) {
	const fields = "ImportPath,Dir,Doc,GoFiles,TestGoFiles,XTestGoFiles,Imports"

	return exec.Command("go", "list", "-json="+fields, "bcm/...").Output()
})

func packages(t *testing.T) []goPackage {
	t.Helper()
	out, err := goList()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}

	var all []goPackage
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}

		all = append(all, p)
	}
}

// isHelper reports whether a package knows nothing about a grid. Every package may import those.
func isHelper(path string) bool {
	return strings.HasPrefix(path, "bcm/internal/") && !strings.HasPrefix(path, "bcm/internal/test/")
}

// arrows says what the packages in a folder may import besides the helpers and each other. The first
// rule that fits a package counts. Only cmd connects cluster, api and agent.
var arrows = []struct{ folder, mayImport string }{
	{"fsm/table", ""},
	{"fsm/calendar", ""},
	{"fsm/errcode", ""},
	{"fsm", ""},
	{"pki", ""},
	{"ui", ""},
	{"deploy", ""},
	{"cluster", "fsm pki"},
	{"api/apitest", "api fsm pki internal/test/testenv"},
	{"api/notify", "api/alerttype fsm pki"},
	{"api/serverinput", "pki"},
	{"api", "fsm pki"},
	{"agent/storage/storagetest", "agent fsm pki internal/test/testenv"},
	{"agent", "fsm pki"},
	{"cmd/bcm/datadir", "agent api/agentapi cluster fsm pki"},
	{"cmd/bcm/cli/clitest", "cmd/bcm/cli internal/test/testenv"},
	{"cmd/bcm/cli", "agent/backup/exclude agent/sesam api/alerttype api/client api/problem api/serverinput fsm pki"},
	{"cmd/bcm", "agent api cluster deploy fsm pki ui"},

	// These are not part of the product.
	{"cmd/sesamsim", "internal/test/sesamsim"},
	{"internal/test/sesamsim", ""},
	{"internal/test/testenv", "agent/storage fsm pki"},
	{"internal/test/rights", ""},
	{"internal/test/moves", ""},
	{"internal/test/sesamgrid", "agent/sesam cluster/plan fsm internal/test/sesamsim"},
	{"internal/test/soak", "api/client pki internal/test/rights internal/test/testenv"},
	{"internal/test/bcmbench", "api/client cluster/plan fsm pki internal/test/testenv"},
}

func TestAllowedImports(t *testing.T) {
	for _, p := range packages(t) {
		allowed := allowedImports(p)
		for _, imported := range p.Imports {
			if strings.HasPrefix(imported, "bcm/") && !isHelper(imported) && !allows(allowed, imported) {
				t.Errorf("%s imports %s; want only %v", p.ImportPath, imported, allowed)
			}
		}
	}
}

// allowedImports returns the patterns of the packages that a package may import.
func allowedImports(p goPackage) (patterns []string) {
	var folders []string
	for _, rule := range arrows {
		if allows([]string{"bcm/" + rule.folder + "/..."}, p.ImportPath) {
			folders = append(strings.Fields(rule.mayImport), rule.folder)
			break
		}
	}

	for _, folder := range folders {
		patterns = append(patterns, "bcm/"+folder+"/...")
	}

	return patterns
}

// allows reports whether a path is in the list. A trailing /... adds all packages below.
func allows(allowed []string, path string) bool {
	return slices.ContainsFunc(allowed, func(pattern string) bool {
		parent, withChildren := strings.CutSuffix(pattern, "/...")
		return path == parent || withChildren && strings.HasPrefix(path, parent+"/")
	})
}

// libraryUsers lists which packages may use a library.
var libraryUsers = map[string][]string{
	"github.com/hashicorp/raft": {
		"bcm/fsm/machine",
		"bcm/cluster",
		"bcm/cluster/raftstore",
		"bcm/cluster/transport",
		"bcm/internal/test/bcmbench/benchgrid",
	},
	"github.com/hashicorp/raft-wal":   {"bcm/cluster/raftstore"},
	"github.com/hashicorp/memberlist": {"bcm/cluster/gossip"},
	"golang.org/x/crypto/acme":        {"bcm/agent/httpscert"},
	"github.com/danielgtaylor/huma":   {"bcm/api/rest", "bcm/api/openapi", "bcm/api/model"},
	"github.com/gin-gonic/gin":        {"bcm/api/rest"},
	"github.com/kopia/kopia":          {"bcm/agent/backup/kopia/...", "bcm/internal/test/soak/remains"},
	"github.com/minio/minio-go":       {"bcm/agent/storage/bucket/s3", "bcm/internal/test/testenv/s3server"},
	"github.com/tidwall/btree":        {"bcm/fsm/table"},
	"github.com/wneessen/go-mail":     {"bcm/api/notify"},
	"github.com/spf13/cobra":          {"bcm/cmd/..."},
	"go.etcd.io/bbolt":                {"bcm/agent/storage/bucket/index", "bcm/cluster/raftstore"},
	"github.com/libp2p/go-yamux":      {"bcm/agent/tunnel"},
	"github.com/go-ldap/ldap":         {"bcm/api/identity", "bcm/internal/test/testenv/providers"},
	"github.com/coreos/go-oidc":       {"bcm/api/identity", "bcm/internal/test/soak/world"},
	"github.com/go-webauthn/webauthn": {"bcm/api/loginapi"},
	"github.com/jackc/pgx":            {"bcm/agent/backup/workload/postgres"},
	"github.com/digitalocean":         {"bcm/agent/backup/workload/vm"},
	"filippo.io/age":                  {"bcm/pki/kit"},
}

func TestPackagesThatUseLibraries(t *testing.T) {
	for _, p := range packages(t) {
		for _, i := range p.Imports {
			for library, users := range libraryUsers {
				if (i == library || strings.HasPrefix(i, library+"/")) && !allows(users, p.ImportPath) {
					t.Errorf("%s must not use %s; only %v may", p.ImportPath, i, users)
				}
			}
		}
	}
}

// The design card names these packages. The program must be built with each of them.
func TestPackagesOfTheDesignCard(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "bcm/cmd/bcm").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}

	linked := strings.Fields(string(out))
	for _, library := range []string{
		"github.com/hashicorp/raft",
		"github.com/hashicorp/raft-boltdb/v2",
		"github.com/hashicorp/memberlist",
		"github.com/hashicorp/go-hclog",
		"github.com/gin-gonic/gin",
		"github.com/prometheus/client_golang/prometheus",
	} {
		used := slices.ContainsFunc(packages(t), func(p goPackage) bool {
			return slices.Contains(linked, p.ImportPath) && slices.Contains(p.Imports, library)
		})
		if !used {
			t.Errorf("no package of bcm imports %s", library)
		}
	}
}

// libraryFiles restricts a library to certain files of a package.
var libraryFiles = map[string][]string{
	"bcm/fsm/machine github.com/hashicorp/raft": {"fsm.go"},
	"bcm/fsm/table github.com/tidwall/btree":    {"store.go", "ordered.go"},

	"bcm/api/model github.com/danielgtaylor/huma/v2": {"readers.go"}, // a type with two forms in JSON

	"bcm/internal/test/bcmbench/benchgrid github.com/hashicorp/raft": {"grow.go"}, // writes snapshots of large states
}

func TestFilesThatUseLibraries(t *testing.T) {
	for _, p := range packages(t) {
		for _, name := range p.GoFiles {
			_, file := parse(t, filepath.Join(p.Dir, name))
			for _, i := range file.Imports {
				path := strings.Trim(i.Path.Value, `"`)
				in, ok := libraryFiles[p.ImportPath+" "+path]
				if ok && !slices.Contains(in, name) {
					t.Errorf("%s/%s must not use %s; only %v may", p.ImportPath, name, path, in)
				}
			}
		}
	}
}

// impure lists the packages that deterministic packages must not import, and clocks the
// functions of package time that they must not call.
var (
	impure = []string{
		"os", "io/fs", "io/ioutil", "path/filepath", "embed", "net", "math/rand", "crypto/rand", "hash/maphash",
		"syscall", "plugin", "runtime", "unsafe", "log", "C", "golang.org/x/sys",
	}
	clocks = []string{"Now", "Since", "Until", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker", "Sleep", "Local"}
)

// Packages that compute the state and the plans must be deterministic: their results depend
// only on their input.
func TestDeterministicPackages(t *testing.T) {
	for _, p := range packages(t) {
		if p.ImportPath != "bcm/fsm" &&
			!strings.HasPrefix(p.ImportPath, "bcm/fsm/") &&
			p.ImportPath != "bcm/cluster/plan" {
			continue
		}

		for _, i := range p.Imports {
			if slices.ContainsFunc(impure, func(bad string) bool { return i == bad || strings.HasPrefix(i, bad+"/") }) {
				t.Errorf("%s must not import %s", p.ImportPath, i)
			}
		}

		for _, name := range p.GoFiles {
			fset, file := parse(t, filepath.Join(p.Dir, name))
			ast.Inspect(file, func(n ast.Node) bool {
				s, ok := n.(*ast.SelectorExpr)
				if ok && slices.Contains(clocks, s.Sel.Name) {
					x, ok := s.X.(*ast.Ident)
					if ok && x.Name == "time" {
						t.Errorf("%s uses the clock or the time zone of this machine", fset.Position(n.Pos()))
					}
				}

				return true
			})
		}
	}
}
