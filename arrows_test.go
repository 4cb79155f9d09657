// Package bcm_test checks the structure of the repository: which packages may import each
// other, where a library may be used, and how large files, functions and packages may be.
package bcm_test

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
	GoFiles      []string
	TestGoFiles  []string
	XTestGoFiles []string
	Imports      []string
}

// goList describes all packages, once for all tests.
var goList = sync.OnceValues(func() ([]byte, error) {
	const fields = "ImportPath,Dir,GoFiles,TestGoFiles,XTestGoFiles,Imports"

	return exec.Command("go", "list", "-json="+fields, "./...").Output()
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

// arrows lists which packages of this module each package may import. A package that is not
// listed may import none. A trailing /... stands for all packages below.
var arrows = map[string][]string{
	"bcm/fsm/table":       {},
	"bcm/fsm/errcode":     {},
	"bcm/fsm/calendar":    {},
	"bcm/fsm/warninglist": {},
	"bcm/fsm/order":       {"bcm/fsm/table"},
	"bcm/fsm/folder":      {"bcm/fsm/table"},
	"bcm/fsm/check":       {"bcm/fsm/errcode"},
	"bcm/fsm/instance":    {"bcm/fsm/table"},
	"bcm/fsm/options":     {"bcm/fsm/calendar", "bcm/fsm/check", "bcm/fsm/errcode", "bcm/fsm/table"},
	"bcm/fsm/run":         {"bcm/fsm/check", "bcm/fsm/errcode", "bcm/fsm/options", "bcm/fsm/table"},
	"bcm/fsm/result":      {"bcm/fsm/run", "bcm/fsm/table", "bcm/fsm/warninglist", "bcm/fsm/check"},
	"bcm/fsm/remote":      {"bcm/fsm/calendar", "bcm/fsm/check", "bcm/fsm/errcode", "bcm/fsm/table"},
	"bcm/fsm/setting": {
		"bcm/fsm/calendar",
		"bcm/fsm/check",
		"bcm/fsm/errcode",
		"bcm/fsm/run",
		"bcm/fsm/table",
	},
	"bcm/fsm/receiver": {"bcm/fsm/errcode"},
	"bcm/fsm":          {"bcm/fsm/..."},
	"bcm/notify": {
		"bcm/dialcheck",
		"bcm/fsm",
		"bcm/fsm/calendar",
		"bcm/fsm/receiver",
		"bcm/fsm/table",
		"bcm/notify/alerttype",
		"bcm/notify/partial",
		"bcm/fsm/errcode",
	},
	"bcm/fsm/placement":      {"bcm/fsm", "bcm/fsm/table", "bcm/fsm/errcode"},
	"bcm/fsm/grant":          {"bcm/fsm/run"},
	"bcm/fsm/orderdiff":      {"bcm/fsm"},
	"bcm/fsm/usage":          {"bcm/fsm/run", "bcm/fsm/table"},
	"bcm/ui":                 {},
	"bcm/textfile":           {},
	"bcm/testenv":            {"bcm/testenv/port"},
	"bcm/testenv/port":       {},
	"bcm/testenv/runner":     {"bcm/testenv"},
	"bcm/notify/alerttype":   {"bcm/spelling"},
	"bcm/notify/partial":     {},
	"bcm/spelling":           {},
	"bcm/dialcheck":          {},
	"bcm/pki":                {},
	"bcm/pki/pkitest":        {"bcm/pki"},
	"bcm/jsonfile":           {},
	"bcm/kit":                {"bcm/pki"},
	"bcm/cluster/plan":       {"bcm/fsm", "bcm/fsm/..."},
	"bcm/cluster/logdedup":   {},
	"bcm/cluster/loginlimit": {"bcm/fsm", "bcm/fsm/table"},
	"bcm/cluster/network":    {},
	"bcm/cluster/raftstore":  {"bcm/fsm", "bcm/jsonfile"},
	"bcm/cluster/transport":  {"bcm/fsm", "bcm/cluster/network", "bcm/pki"},
	"bcm/cluster/gossip":     {"bcm/fsm", "bcm/cluster/network", "bcm/pki"},
	"bcm/cluster/rpc":        {"bcm/fsm", "bcm/pki", "bcm/cluster/transport"},
	"bcm/cluster/heartbeat":  {"bcm/fsm", "bcm/cluster/raftstore", "bcm/cluster/rpc"},
	"bcm/cluster": {
		"bcm/fsm",
		"bcm/fsm/orderdiff",
		"bcm/pki",
		"bcm/cluster/gossip",
		"bcm/cluster/heartbeat",
		"bcm/cluster/logdedup",
		"bcm/cluster/loginlimit",
		"bcm/cluster/network",
		"bcm/cluster/raftstore",
		"bcm/cluster/rpc",
		"bcm/cluster/transport",
	},
	"bcm/cluster/clustertest": {
		"bcm/fsm",
		"bcm/cluster",
		"bcm/cluster/network",
		"bcm/pki",
		"bcm/pki/pkitest",
		"bcm/cluster/raftstore",
	},
	"bcm/api": {
		"bcm/fsm",
		"bcm/api/copies",
		"bcm/fsm/...",
		"bcm/api/agentapi",
		"bcm/api/alerts",
		"bcm/api/archive",
		"bcm/api/backend",
		"bcm/api/foreign",
		"bcm/api/httpscert",
		"bcm/api/listing",
		"bcm/api/metrics",
		"bcm/api/model",
		"bcm/api/naming",
		"bcm/api/openapi",
		"bcm/api/problem",
		"bcm/api/protection",
		"bcm/api/proxy",
		"bcm/api/ratelimit",
		"bcm/api/reverseproxy",
		"bcm/api/stats",
		"bcm/api/storedfiles",
		"bcm/api/timetable",
		"bcm/pki",
		"bcm/kit",
		"bcm/notify",
		"bcm/textfile",
		"bcm/notify/alerttype",
	},
	"bcm/api/problem":      {"bcm/fsm", "bcm/pki"},
	"bcm/api/agentapi":     {"bcm/fsm", "bcm/api/problem", "bcm/pki"},
	"bcm/api/listing":      {"bcm/fsm", "bcm/fsm/table", "bcm/api/problem"},
	"bcm/api/ratelimit":    {"bcm/fsm"},
	"bcm/api/reverseproxy": {"bcm/fsm"},
	"bcm/api/proxy": {
		"bcm/fsm",
		"bcm/fsm/placement",
		"bcm/api/naming",
		"bcm/api/problem",
		"bcm/api/ratelimit",
		"bcm/pki",
	},
	"bcm/api/storedfiles": {"bcm/fsm", "bcm/fsm/placement", "bcm/api/backend", "bcm/api/naming"},
	"bcm/api/copies":      {"bcm/fsm", "bcm/fsm/usage", "bcm/api/model", "bcm/api/naming"},
	"bcm/api/naming":      {"bcm/fsm", "bcm/fsm/table"},
	"bcm/api/model":       {"bcm/fsm", "bcm/pki", "bcm/fsm/options", "bcm/api/problem", "bcm/api/timetable"},
	"bcm/api/timetable":   {"bcm/fsm", "bcm/fsm/calendar", "bcm/api/problem"},
	"bcm/api/foreign":     {"bcm/fsm", "bcm/api/naming", "bcm/api/timetable"},
	"bcm/api/backend":     {"bcm/fsm", "bcm/api/proxy"},
	"bcm/api/archive":     {"bcm/fsm", "bcm/api/backend"},
	"bcm/api/stats": {
		"bcm/fsm",
		"bcm/fsm/table",
		"bcm/api/backend",
		"bcm/api/foreign",
		"bcm/api/listing",
		"bcm/pki",
	},
	"bcm/api/protection": {
		"bcm/fsm",
		"bcm/api/copies",
		"bcm/api/listing",
		"bcm/api/model",
		"bcm/api/stats",
		"bcm/api/timetable",
	},
	"bcm/api/metrics": {
		"bcm/fsm",
		"bcm/api/backend",
		"bcm/api/naming",
		"bcm/api/protection",
		"bcm/api/stats",
	},
	"bcm/api/alerts": {
		"bcm/fsm",
		"bcm/api/copies",
		"bcm/fsm/receiver",
		"bcm/api/backend",
		"bcm/api/foreign",
		"bcm/api/naming",
		"bcm/api/protection",
		"bcm/api/proxy",
		"bcm/api/stats",
		"bcm/fsm/placement",
		"bcm/notify/partial",
	},
	"bcm/api/httpscert": {"bcm/fsm", "bcm/api/agentapi", "bcm/api/problem", "bcm/pki"},
	"bcm/api/openapi":   {"bcm/fsm", "bcm/api/problem"},
	"bcm/api/apitest":   {"bcm/fsm", "bcm/pki", "bcm/testenv"},
	"bcm/api/client":    {"bcm/fsm", "bcm/pki"},
	"bcm/agent": {
		"bcm/fsm",
		"bcm/pki",
		"bcm/jsonfile",
		"bcm/fsm/result",
		"bcm/fsm/run",
		"bcm/agent/panics",
	},
	"bcm/agent/panics":        {},
	"bcm/agent/backup/stdout": {"bcm/agent/backup"},
	"bcm/agent/roletest":      {"bcm/fsm", "bcm/agent"},
	"bcm/agent/httpscert":     {"bcm/fsm", "bcm/agent", "bcm/pki"},
	"bcm/agent/sim":           {"bcm/fsm", "bcm/agent"},
	"bcm/agent/folders":       {"bcm/fsm", "bcm/fsm/folder"},
	"bcm/agent/storage/blob":  {},
	"bcm/agent/storage": {
		"bcm/fsm",
		"bcm/fsm/usage",
		"bcm/agent",
		"bcm/agent/panics",
		"bcm/agent/storage/blob",
	},
	"bcm/agent/storage/storagetest": {
		"bcm/fsm",
		"bcm/pki",
		"bcm/pki/pkitest",
		"bcm/agent",
		"bcm/agent/storage",
		"bcm/agent/storage/blob",
		"bcm/testenv",
	},
	"bcm/agent/statecopy": {"bcm/fsm", "bcm/agent", "bcm/agent/storage/blob", "bcm/kit", "bcm/pki"},
	"bcm/agent/tunnel":    {"bcm/fsm"},
	"bcm/agent/sesam": {
		"bcm/fsm",
		"bcm/fsm/remote",
		"bcm/agent",
		"bcm/agent/tunnel",
		"bcm/pki",
		"bcm/dialcheck",
		"bcm/agent/panics",
	},
	"bcm/agent/backup": {
		"bcm/fsm",
		"bcm/fsm/calendar",
		"bcm/fsm/warninglist",
		"bcm/agent",
		"bcm/pki",
		"bcm/fsm/result",
		"bcm/agent/panics",
		"bcm/agent/backup/account",
	},
	"bcm/agent/backup/kopia": {
		"bcm/fsm",
		"bcm/fsm/options",
		"bcm/agent/backup",
		"bcm/agent/backup/kopia/...",
		"bcm/agent/storage/blob",
		"bcm/agent/panics",
	},
	"bcm/cmd/bcm/cli/format": {"bcm/fsm"},
	"bcm/cmd/bcm/cli/usage":  {"bcm/fsm", "bcm/api/client", "bcm/cmd/bcm/cli/format", "bcm/spelling"},
	"bcm/cmd/bcm/cli/command": {
		"bcm/fsm",
		"bcm/api/client",
		"bcm/textfile",
		"bcm/cmd/bcm/cli/format",
		"bcm/cmd/bcm/cli/usage",
	},
	"bcm/cmd/bcm/cli/progress": {
		"bcm/fsm",
		"bcm/api/client",
		"bcm/cmd/bcm/cli/format",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/cli/command",
	},
	"bcm/cmd/bcm/cli/access": {
		"bcm/fsm",
		"bcm/api/client",
		"bcm/textfile",
		"bcm/cmd/bcm/cli/format",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/cli/command",
	},
	"bcm/cmd/bcm/cli/backup": {
		"bcm/fsm",
		"bcm/api/client",
		"bcm/cmd/bcm/cli/format",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/cli/command",
		"bcm/cmd/bcm/cli/progress",
		"bcm/agent/backup/exclude",
		"bcm/fsm/result",
	},
	"bcm/cmd/bcm/cli/notification": {
		"bcm/api/client",
		"bcm/cmd/bcm/cli/command",
		"bcm/cmd/bcm/cli/format",
		"bcm/cmd/bcm/cli/usage",
		"bcm/notify/alerttype",
	},
	"bcm/cmd/bcm/cli/task": {
		"bcm/fsm",
		"bcm/api/client",
		"bcm/cmd/bcm/cli/format",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/cli/command",
		"bcm/cmd/bcm/cli/backup",
	},
	"bcm/cmd/bcm/cli/sesam": {
		"bcm/fsm",
		"bcm/fsm/remote",
		"bcm/api/client",
		"bcm/cmd/bcm/cli/format",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/cli/command",
		"bcm/cmd/bcm/cli/progress",
	},
	"bcm/cmd/bcm/cli/cluster": {
		"bcm/fsm",
		"bcm/api/client",
		"bcm/textfile",
		"bcm/kit",
		"bcm/cmd/bcm/cli/format",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/cli/command",
		"bcm/cmd/bcm/cli/progress",
		"bcm/cmd/bcm/cli/sesam",
	},
	"bcm/cmd/bcm/cli": {
		"bcm/cmd/bcm/cli/command",
		"bcm/cmd/bcm/cli/access",
		"bcm/cmd/bcm/cli/backup",
		"bcm/cmd/bcm/cli/cluster",
		"bcm/cmd/bcm/cli/notification",
		"bcm/cmd/bcm/cli/sesam",
		"bcm/cmd/bcm/cli/task",
	},
	"bcm/cmd/bcm/cli/clitest": {
		"bcm/cmd/bcm/cli",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/cli/command",
		"bcm/testenv",
	},
	"bcm/cmd/bcm":         {"bcm/..."},
	"bcm/cmd/bcm/bcmtest": {"bcm/fsm", "bcm/pki", "bcm/cmd/bcm/datadir"},
	"bcm/cmd/bcm/browse": {
		"bcm/fsm",
		"bcm/api/backend",
		"bcm/agent/backup",
		"bcm/agent/backup/kopia",
		"bcm/pki",
	},
	"bcm/cmd/bcm/config": {
		"bcm/fsm",
		"bcm/agent",
		"bcm/agent/httpscert",
		"bcm/agent/sesam",
		"bcm/api/client",
		"bcm/api/reverseproxy",
		"bcm/cluster",
		"bcm/pki",
		"bcm/cluster/raftstore",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/datadir",
		"bcm/notify",
		"bcm/textfile",
		"bcm/spelling",
	},
	"bcm/cmd/bcm/datadir": {
		"bcm/fsm",
		"bcm/agent",
		"bcm/api/agentapi",
		"bcm/jsonfile",
		"bcm/pki",
		"bcm/cluster/raftstore",
	},
	"bcm/cmd/bcm/dev": {
		"bcm/fsm",
		"bcm/agent",
		"bcm/agent/sesam",
		"bcm/api/client",
		"bcm/jsonfile",
		"bcm/pki",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/datadir",
		"bcm/cmd/bcm/endpoint",
	},
	"bcm/cmd/bcm/e2e": {},
	"bcm/cmd/bcm/endpoint": {
		"bcm/fsm",
		"bcm/jsonfile",
		"bcm/cluster/network",
		"bcm/pki",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/config",
	},
	"bcm/cmd/bcm/manpage": {"bcm/cmd/bcm/cli/usage"},
	"bcm/cmd/bcm/recovery": {
		"bcm/fsm",
		"bcm/agent",
		"bcm/agent/statecopy",
		"bcm/agent/storage",
		"bcm/api/agentapi",
		"bcm/kit",
		"bcm/pki",
		"bcm/cluster/raftstore",
		"bcm/cluster/transport",
		"bcm/cmd/bcm/cli/command",
		"bcm/cmd/bcm/cli/usage",
		"bcm/cmd/bcm/config",
		"bcm/cmd/bcm/datadir",
		"bcm/cmd/bcm/endpoint",
		"bcm/cmd/bcm/service",
	},
	"bcm/cmd/bcm/service": {"bcm/cluster/logdedup", "bcm/cmd/bcm/cli/usage", "bcm/cmd/bcm/config"},
	"bcm/cmd/bcmbench":    {"bcm/fsm", "bcm/api/client", "bcm/pki", "bcm/cmd/bcmbench/..."},
	"bcm/cmd/bcmbench/chaos": {
		"bcm/fsm",
		"bcm/cmd/bcmbench/grid",
		"bcm/cmd/bcmbench/process",
		"bcm/cmd/bcmbench/report",
	},
	"bcm/cmd/bcmbench/grid": {
		"bcm/fsm",
		"bcm/api/client",
		"bcm/pki",
		"bcm/cluster/plan",
		"bcm/cmd/bcmbench/process",
	},
	"bcm/cmd/bcmbench/load":     {"bcm/cmd/bcmbench/process", "bcm/cmd/bcmbench/report"},
	"bcm/cmd/bcmbench/process":  {"bcm/testenv/port"},
	"bcm/cmd/bcmbench/report":   {},
	"bcm/cmd/bcmbench/rival":    {"bcm/cmd/bcmbench/load", "bcm/cmd/bcmbench/process"},
	"bcm/cmd/sesamsim/apierror": {},
	"bcm/cmd/sesamsim/cert":     {},
	"bcm/cmd/sesamsim/listen":   {},
	"bcm/cmd/sesamsim/table":    {"bcm/cmd/sesamsim/apierror"},
	"bcm/cmd/sesamsim/access":   {"bcm/cmd/sesamsim/apierror", "bcm/cmd/sesamsim/table"},
	"bcm/cmd/sesamsim/api":      {"bcm/cmd/sesamsim/apierror", "bcm/cmd/sesamsim/table", "bcm/cmd/sesamsim/access"},
	"bcm/cmd/sesamsim/fault":    {"bcm/cmd/sesamsim/api"},
	"bcm/cmd/sesamsim/resource": {
		"bcm/cmd/sesamsim/apierror",
		"bcm/cmd/sesamsim/table",
		"bcm/cmd/sesamsim/access",
		"bcm/cmd/sesamsim/api",
	},
	"bcm/cmd/sesamsim": {"bcm/cmd/sesamsim/..."},

	"bcm/agent/backup/exclude":          {},
	"bcm/agent/backup/account":          {},
	"bcm/agent/backup/kopia/attributes": {"bcm/agent/backup/account", "bcm/agent/backup/exclude"},
	"bcm/agent/backup/kopia/provider": {
		"bcm/agent/backup",
		"bcm/agent/storage/blob",
		"bcm/agent",
		"bcm/agent/panics",
	},
	"bcm/agent/backup/kopia/source": {
		"bcm/agent/backup",
		"bcm/agent/folders",
		"bcm/agent/backup/kopia/attributes",
		"bcm/agent/backup/kopia/provider",
		"bcm/agent/backup/kopia/tree",
		"bcm/agent/backup/stdout",
		"bcm/agent/backup/exclude",
	},
	"bcm/agent/backup/kopia/target": {
		"bcm/fsm",
		"bcm/agent/backup",
		"bcm/agent/backup/kopia/attributes",
		"bcm/fsm/result",
		"bcm/agent/folders",
	},
	"bcm/agent/backup/kopia/tree": {
		"bcm/agent/backup",
		"bcm/agent/backup/kopia/attributes",
		"bcm/agent/backup/kopia/provider",
	},
}

func TestAllowedImports(t *testing.T) {
	for _, p := range packages(t) {
		allowed, known := arrows[p.ImportPath]
		if !known && len(p.GoFiles) > 0 {
			t.Errorf("%s is not in the list of allowed imports; add it to arrows", p.ImportPath)
			continue
		}

		for _, i := range p.Imports {
			if strings.HasPrefix(i, "bcm/") && !allows(allowed, i) {
				t.Errorf("%s must not import %s", p.ImportPath, i)
			}
		}
	}
}

func allows(allowed []string, path string) bool {
	return slices.ContainsFunc(allowed, func(a string) bool {
		prefix, all := strings.CutSuffix(a, "...")
		return a == path || all && strings.HasPrefix(path, prefix)
	})
}

// homes lists which packages may use a library. A trailing /... stands for all packages below.
var homes = map[string][]string{
	"github.com/hashicorp/raft": {
		"bcm/fsm",
		"bcm/cluster",
		"bcm/cluster/raftstore",
		"bcm/cluster/transport",
		"bcm/cmd/bcmbench/grid",
	},
	"github.com/hashicorp/raft-wal":   {"bcm/cluster/raftstore"},
	"github.com/hashicorp/memberlist": {"bcm/cluster/gossip"},
	"golang.org/x/crypto/acme":        {"bcm/agent/httpscert"},
	"github.com/gin-gonic/gin":        {"bcm/api"},
	"github.com/danielgtaylor/huma":   {"bcm/api", "bcm/api/openapi"},
	"github.com/kopia/kopia": {
		"bcm/agent/backup/kopia",
		"bcm/agent/backup/kopia/provider",
		"bcm/agent/backup/kopia/source",
		"bcm/agent/backup/kopia/tree",
	},
	"github.com/tidwall/btree":    {"bcm/fsm/table"},
	"github.com/wneessen/go-mail": {"bcm/notify"},
	"github.com/spf13/cobra": {
		"bcm/cmd/bcm",
		"bcm/cmd/bcm/cli",
		"bcm/cmd/bcm/cli/...",
		"bcm/cmd/bcm/config",
		"bcm/cmd/bcm/dev",
		"bcm/cmd/bcm/manpage",
		"bcm/cmd/bcm/recovery",
		"bcm/cmd/bcm/service",
		"bcm/cmd/sesamsim",
	},
	"go.etcd.io/bbolt":           {"bcm/cluster/raftstore"},
	"github.com/libp2p/go-yamux": {"bcm/agent/tunnel"},
	"filippo.io/age":             {"bcm/kit"},
}

func TestPackagesThatUseLibraries(t *testing.T) {
	for _, p := range packages(t) {
		for _, i := range p.Imports {
			for library, at := range homes {
				if (i == library || strings.HasPrefix(i, library+"/")) && !allows(at, p.ImportPath) {
					t.Errorf("%s must not use %s; only %v may", p.ImportPath, i, at)
				}
			}
		}
	}
}

// rooms restricts a library to certain files of a package.
var rooms = map[string][]string{
	"bcm/fsm github.com/hashicorp/raft":      {"fsm.go"},
	"bcm/fsm/table github.com/tidwall/btree": {"store.go", "ordered.go"},

	"bcm/cmd/bcmbench/grid github.com/hashicorp/raft": {"grow.go"}, // writes snapshots of large states
}

func TestFilesThatUseLibraries(t *testing.T) {
	for _, p := range packages(t) {
		for _, name := range p.GoFiles {
			_, file := parse(t, filepath.Join(p.Dir, name))
			for _, i := range file.Imports {
				path := strings.Trim(i.Path.Value, `"`)
				in, ok := rooms[p.ImportPath+" "+path]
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
