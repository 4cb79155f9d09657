package pki_test

import (
	"crypto/x509"
	"testing"
	"time"

	"bcm/pki"
	"bcm/pki/pkitest"
)

func TestTrustByCA(t *testing.T) {
	in := func(days int) time.Time { return time.Now().AddDate(0, 0, days) }
	root := pkitest.Authority(t, nil, "root", in(100))
	namesake := pkitest.Authority(t, nil, "root", in(1))
	middle := pkitest.Authority(t, root, "middle", in(2))
	leaf := pkitest.Server(t, middle, "*.corp.test", in(50))

	for name, c := range map[string]struct {
		ca, host string
		day      int
		trusted  bool
	}{
		"the root":                {root.PEM, "a.corp.test", 0, true},
		"the intermediate":        {middle.PEM, "a.corp.test", 0, true},
		"a root of the same name": {namesake.PEM, "a.corp.test", 0, false},
		"no CA":                   {"", "a.corp.test", 0, false},
		"another name":            {root.PEM, "a.b.corp.test", 0, false},
		"an expired intermediate": {root.PEM, "a.corp.test", 3, false},
	} {
		err := pki.VerifyServer([]*x509.Certificate{leaf.Cert, middle.Cert}, c.ca, c.host, in(c.day))
		if (err == nil) != c.trusted {
			t.Errorf("%s: got %v, want trusted = %t", name, err, c.trusted)
		}
	}

	first := pki.FirstToEnd(leaf.Cert, []*x509.Certificate{namesake.Cert, root.Cert, middle.Cert})
	if first != middle.Cert {
		t.Errorf("got %s as the first to end, want the intermediate", first.Subject)
	}

	got, err := pki.ParseAuthorities([]byte(root.KeyPEM+root.PEM), in(0))
	if err != nil || string(got) != root.PEM {
		t.Errorf("a CA with its key: got %q and %v, want only the certificate", got, err)
	}

	for _, text := range []string{" ", "nonsense", root.KeyPEM, leaf.PEM, namesake.PEM} {
		if _, err := pki.ParseAuthorities([]byte(text), in(3)); err == nil {
			t.Errorf("%q was taken for a valid CA", text)
		}
	}
}
