package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestPinned(t *testing.T) {
	ca, old := newCA(t, "c1"), newCA(t, "c1")
	for name, bundle := range map[string][]byte{
		"one authority":             ca.CertPEM(),
		"two, during a replacement": append(old.CertPEM(), ca.CertPEM()...),
	} {
		t.Run(name, func(t *testing.T) {
			key := must[[]byte](t)(NewKey())
			cert := must[[]byte](t)(ca.Sign(
				must[[]byte](t)(NewCSR(key)),
				Identity{Cluster: "c1", Kind: Manager, ID: "n1"},
				nil,
				time.Now(),
				ManagerLifetime,
			))

			var server Holder
			if err := server.Set(cert, key, bundle); err != nil {
				t.Fatal(err)
			}

			var got []byte
			_, atClient := connect(
				t,
				server.HTTPSTLS(nil),
				PinnedTLS(must[string](t)(Pin(bundle)), func(b []byte) { got = b }),
			)
			if atClient.err != nil || string(got) != string(bundle) {
				t.Errorf("error %v, got %d of %d bytes of bundle", atClient.err, len(got), len(bundle))
			}
		})
	}
}

func TestPinnedRefuses(t *testing.T) {
	ca := newCA(t, "c1")
	mitm := newCA(t, "c1")
	other := newCA(t, "c2")
	chain := func(leaf tls.Certificate, behind ...*x509.Certificate) tls.Certificate {
		for _, c := range behind {
			leaf.Certificate = append(leaf.Certificate, c.Raw)
		}
		return leaf
	}

	by := func(signer *CA, all ...string) tls.Certificate {
		return forge(t, signer.signer, signer.key, func(c *x509.Certificate) { c.URIs = uris(t, all...) })
	}
	manager := "bcm://c1/manager/n1"

	expired := forge(t, ca.signer, ca.key, func(c *x509.Certificate) {
		c.NotBefore = time.Now().Add(-2 * time.Minute)
		c.NotAfter = time.Now().Add(-time.Minute)
	})

	member := by(ca, manager)
	thief := chain(tls.Certificate{Certificate: slices.Clone(member.Certificate), PrivateKey: mitm.key}, ca.signer)

	for name, c := range map[string]struct {
		shown tls.Certificate
		pin   string
		want  error
	}{
		"man in the middle":              {shown: chain(by(mitm, manager), mitm.signer), pin: ca.Pin(), want: ErrPin},
		"his certificate, our authority": {shown: chain(by(mitm, manager), ca.signer), pin: ca.Pin(), want: ErrPeer},
		"his authority slipped in behind": {
			shown: chain(by(mitm, manager), ca.signer, mitm.signer),
			pin:   ca.Pin(),
			want:  ErrPin,
		},
		"his authority slipped in before": {
			shown: chain(by(mitm, manager), mitm.signer, ca.signer),
			pin:   ca.Pin(),
			want:  ErrPin,
		},
		"our authority alone": {
			shown: tls.Certificate{Certificate: [][]byte{ca.signer.Raw}, PrivateKey: ca.key},
			pin:   ca.Pin(),
			want:  ErrPin,
		},
		"no authority":           {shown: member, pin: ca.Pin(), want: ErrPin},
		"an agent in the middle": {shown: chain(by(ca, "bcm://c1/agent/n1"), ca.signer), pin: ca.Pin(), want: ErrPeer},
		"an old manager":         {shown: chain(expired, ca.signer), pin: ca.Pin(), want: ErrPeer},
		"two nodes": {
			shown: chain(by(ca, manager, "bcm://c1/manager/n2"), ca.signer),
			pin:   ca.Pin(),
			want:  ErrIdentity,
		},
		"a manager of another cluster": {
			shown: chain(by(ca, "bcm://c2/manager/n1"), ca.signer),
			pin:   ca.Pin(),
			want:  ErrPin,
		},
		"pin of a node's certificate": {
			shown: chain(by(ca, manager), member.Leaf),
			pin:   pinOf([]*x509.Certificate{member.Leaf}),
			want:  ErrIdentity,
		},
		"another cluster's token": {shown: chain(by(ca, manager), ca.signer), pin: other.Pin(), want: ErrPin},
		"no pin":                  {shown: chain(by(ca, manager), ca.signer), pin: "", want: ErrPin},
		"a pin in upper case": {
			shown: chain(by(ca, manager), ca.signer),
			pin:   strings.ToUpper(ca.Pin()),
			want:  ErrPin,
		},
	} {
		t.Run(name, func(t *testing.T) {
			called := false
			_, atClient := connect(
				t,
				&tls.Config{Certificates: []tls.Certificate{c.shown}},
				PinnedTLS(c.pin, func([]byte) { called = true }),
			)
			if !errors.Is(atClient.err, c.want) {
				t.Errorf("client: %v, want %v", atClient.err, c.want)
			}
			if called {
				t.Error("the bundle was passed on")
			}
		})
	}

	// Our certificates are public, so anybody can send them. The handshake needs the key, too.
	_, atClient := connect(t, &tls.Config{Certificates: []tls.Certificate{thief}}, PinnedTLS(ca.Pin(), nil))
	if atClient.err == nil {
		t.Error("a server without the key of its certificate was accepted")
	}
}
