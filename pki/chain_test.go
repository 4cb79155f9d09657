package pki

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"
)

// The certificates of a file may have any order, and may appear twice.
func TestChainIsSorted(t *testing.T) {
	c := newImportedChain(t, func(*x509.Certificate) {})
	want := c.leaf + c.middle + c.root

	for name, text := range map[string]string{
		"the root first":          c.root + c.middle + c.leaf,
		"the root in the middle":  c.leaf + c.root + c.middle,
		"the intermediate first":  c.middle + c.leaf + c.root,
		"the server's twice":      c.leaf + want,
		"from PKCS #12, with key": "Bag Attributes\n" + c.key + "Bag Attributes\n" + c.root + c.leaf + c.middle,
	} {
		got, err := ParsePair([]byte(text), []byte(c.key), "sesam-1", time.Now())
		if err != nil || string(got.CertPEM) != want {
			t.Errorf("%s: got %v and\n%s\nwant\n%s", name, err, got.CertPEM, want)
		}
	}
}

func TestChainWarning(t *testing.T) {
	c := newImportedChain(t, func(*x509.Certificate) {})

	for name, row := range map[string]struct{ chain, roots, want string }{
		"with its root":           {c.leaf + c.middle + c.root, "", ""},
		"below a known root":      {c.leaf + c.middle, c.root, ""},
		"self-signed":             {c.root, "", ""},
		"signed by a known one":   {c.leaf, c.middle, ""},
		"without an intermediate": {c.leaf, c.root, "the issuer CN=middle is neither in the file"},
		"below an unknown root":   {c.leaf + c.middle, "", "leads to CN=root"},
	} {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(row.roots))

		got := ChainWarning([]byte(row.chain), roots)
		if !strings.Contains(got, row.want) || (got == "") != (row.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
