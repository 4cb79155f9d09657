package structure_test

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// otherDialers matches the names that connect or look up without package dial.
	otherDialers = regexp.MustCompile(`^((net|tls|ldap|smtp)\.Dial\w*|smtp\.SendMail|` +
		`net\.(Lookup|Resolve|DefaultResolver)\w*|http\.(Get|Head|Post|PostForm|DefaultClient|DefaultTransport))$`)

	// dialFields has the field without which a literal of a type uses another dialer.
	dialFields = map[string]string{
		"http.Transport":        "DialContext",
		"http.Client":           "Transport",
		"httputil.ReverseProxy": "Transport",
	}

	// mayDial matches package dial and the packages that are not part of the product.
	mayDial = regexp.MustCompile(`test$|sesamsim|^bcm/internal/(dial$|test/)`)

	dialExceptions = []string{
		"bcm/api/client/client.gen.go http.Client",           // client.New replaces it
		"bcm/cluster/gossip/transport.go net.ResolveUDPAddr", // gets only IP addresses
		"bcm/cmd/bcm/config/check.go net.DefaultResolver",    // looks up a port
		"bcm/cmd/bcm/service/service.go net.Dialer",          // the socket of systemd
		"bcm/api/notify/chat.go net.DefaultResolver",         // checks the addresses that a library will get
	}
)

func TestOneDialer(t *testing.T) {
	for _, p := range packages(t) {
		if mayDial.MatchString(p.ImportPath) {
			continue
		}

		for _, name := range p.GoFiles {
			fset, file := parse(t, filepath.Join(p.Dir, name))
			for n := range ast.Preorder(file) {
				other := otherDialer(n)
				if other != "" && !slices.Contains(dialExceptions, p.ImportPath+"/"+name+" "+other) {
					t.Errorf("%s: %s depends on the name servers; use package dial", fset.Position(n.Pos()), other)
				}
			}
		}
	}
}

// otherDialer returns the name by which a node avoids package dial, or "".
func otherDialer(n ast.Node) string {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if name := types.ExprString(n); otherDialers.MatchString(name) {
			return name
		}
	case *ast.CompositeLit:
		name := types.ExprString(n.Type)
		setsField := func(e ast.Expr) bool {
			pair, ok := e.(*ast.KeyValueExpr)
			return ok && strings.Replace(types.ExprString(pair.Key), "DialTLS", "Dial", 1) == dialFields[name]
		}
		if dialFields[name] != "" && !slices.ContainsFunc(n.Elts, setsField) {
			return name
		}
	}

	return ""
}
