package httpscert_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/httpscert"
	"bcm/agent/roletest"
	"bcm/fsm"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// port is the HTTPS port of a manager with a Selector.
type port struct {
	t      *testing.T
	ca     *pki.CA
	holder *pki.Holder
	dir    string
	addr   string
	front  *httpscert.Selector
	hang   chan struct{} // handshakes for hang.example block until it is closed
}

func newPort(t *testing.T) *port {
	t.Helper()
	ca, err := pki.NewCA("cl", time.Now())
	check(t, err)
	p := &port{
		t:      t,
		ca:     ca,
		holder: new(pki.Holder),
		dir:    filepath.Join(t.TempDir(), "https"),
		hang:   make(chan struct{}),
	}

	key, csr := pkitest.Request(t)
	cert, err := ca.Sign(
		csr,
		pki.Identity{Cluster: "cl", Kind: pki.Manager, ID: "m1"},
		[]string{"manager-1", "127.0.0.1"},
		time.Now(),
		pki.ManagerLifetime,
	)

	check(t, err)
	check(t, p.holder.Set(cert, key, ca.CertPEM()))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	p.addr = l.Addr().String()
	check(t, p.reopen())
	quiet := hclog.NewNullLogger().StandardLogger(nil)

	s := &http.Server{
		ErrorLog:          quiet,
		ReadHeaderTimeout: time.Minute,
		TLSConfig: p.holder.HTTPSTLS(func(hello *tls.ClientHelloInfo) *tls.Certificate {
			if hello.ServerName == "hang.example" {
				<-p.hang
			}
			return p.front.Certificate(hello)
		}),
	}

	go func() { _ = s.ServeTLS(l, "", "") }()
	t.Cleanup(func() {
		close(p.hang)
		s.Close()
	})

	return p
}

// reopen creates the Selector again, like a restart of the manager.
func (p *port) reopen() (err error) {
	p.front, err = httpscert.Open(httpscert.Config{Dir: p.dir, DialAddress: p.addr, AdvertisedHost: "192.0.2.1"})
	return err
}

// presentedFor returns the fingerprint of the certificate presented for a server name.
func (p *port) presentedFor(name string) string {
	p.t.Helper()
	return p.presentedTo(&tls.Config{
		ServerName:         name,
		InsecureSkipVerify: true,
	}) //nolint:gosec // the test compares the certificate itself
}

func (p *port) presentedTo(c *tls.Config) string {
	p.t.Helper()
	conn, err := tls.Dial("tcp", p.addr, c)
	check(p.t, err)
	defer conn.Close()
	return pki.Fingerprint(conn.ConnectionState().PeerCertificates[0])
}

func (p *port) own() string { return pki.Fingerprint(p.holder.Certificate()) }

// issued returns a new certificate in the form of an order.
func (p *port) issued(life time.Duration, hosts ...string) *fsm.KeyPair {
	p.t.Helper()
	made, err := p.ca.NewPair(hosts, time.Now(), life)
	check(p.t, err)

	return &fsm.KeyPair{
		ID:          "p",
		Fingerprint: made.Fingerprint(),
		Certificate: made.CertPEM,
		Key:         string(made.KeyPEM()),
	}
}

func (p *port) install(pair *fsm.KeyPair) error {
	return p.front.Install(p.t.Context(), pair, func(fsm.Progress) {})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestCertificateSelection(t *testing.T) {
	p := newPort(t)
	pair := p.issued(time.Hour, "backup.example.org", "backup.example.net", pki.MemberServerName)
	if p.presentedFor("backup.example.org") != p.own() {
		t.Fatal("the manager does not present its own certificate at first")
	}

	check(t, p.install(pair))
	for name, want := range map[string]string{
		"backup.example.org": pair.Fingerprint,
		"backup.example.net": pair.Fingerprint,
		"manager-1":          p.own(),
		"127.0.0.1":          p.own(),
		"other.example.org":  p.own(),
		pki.MemberServerName: p.own(),
	} {
		if got := p.presentedFor(name); got != want {
			t.Errorf("%s gets the certificate %s", name, got)
		}
	}

	pin, err := pki.Pin(p.ca.CertPEM())
	check(t, err)
	if p.presentedTo(pki.PinnedTLS(pin, nil)) != p.own() { // and accepts it
		t.Error("a joining node gets another certificate")
	}
	if p.presentedTo(p.holder.ClientTLS("http/1.1", "m1")) != p.own() {
		t.Error("another manager gets another certificate")
	}

	byAddress := p.issued(time.Hour, "127.0.0.1")
	check(t, p.install(byAddress))
	if p.presentedFor("127.0.0.1") != byAddress.Fingerprint || p.presentedFor("backup.example.org") != p.own() {
		t.Error("a certificate for the address of the port is not used")
	}

	translated := p.issued(time.Hour, "192.0.2.1")
	check(t, p.install(translated))
	if p.presentedFor("127.0.0.1") != translated.Fingerprint {
		t.Error("a certificate for the advertised address is not used")
	}
}

// unusable returns a certificate with a key that parses but that Go's TLS clients refuse.
func unusable(t *testing.T) *fsm.KeyPair {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P224(), rand.Reader)
	check(t, err)
	c := &x509.Certificate{
		SerialNumber: big.NewInt(7),
		NotBefore:    time.Now().Add(-time.Hour),
		NotAfter:     time.Now().Add(time.Hour),
		DNSNames:     []string{"backup.example.org"},
	}

	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	check(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	check(t, err)

	return &fsm.KeyPair{
		ID:          "bad",
		Certificate: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		Key:         string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})),
	}
}

func TestFailedInstallation(t *testing.T) {
	p := newPort(t)
	err := p.install(unusable(t))
	if err == nil || !strings.Contains(err.Error(), "own certificate") {
		t.Errorf("a certificate that clients refuse: %v", err)
	}

	first := p.issued(time.Hour, "backup.example.org")
	second := p.issued(time.Hour, "backup.example.org")
	check(t, p.install(first))
	err = p.install(unusable(t))
	if err == nil || !strings.Contains(err.Error(), first.Fingerprint) {
		t.Errorf("a certificate that clients refuse, after a valid one: %v", err)
	}
	if got := p.presentedFor("backup.example.org"); got != first.Fingerprint {
		t.Errorf("the port presents %s", got)
	}

	away := p.issued(time.Hour, "203.0.113.9") // not an address of this manager
	if err := p.install(away); err == nil {
		t.Error("a certificate that no client can get was installed")
	}

	swapped := *second
	swapped.Key = first.Key
	err = p.install(&swapped)
	if err == nil || strings.Contains(err.Error(), "PRIVATE") {
		t.Errorf("the key of another certificate: %v", err)
	}

	check(t, p.reopen())
	if got := p.presentedFor("backup.example.org"); got != first.Fingerprint {
		t.Errorf("after a restart the port presents %s", got)
	}

	check(t, p.install(second))
	check(t, p.install(second)) // repeated because the result was not reported
	check(t, p.reopen())

	if got := p.presentedFor("backup.example.org"); got != second.Fingerprint {
		t.Errorf("after a restart with the next certificate the port presents %s", got)
	}

	previous, err := os.ReadFile(filepath.Join(p.dir, "previous.pem"))
	check(t, err)
	if !strings.HasPrefix(string(previous), strings.TrimSpace(string(first.Certificate))) {
		t.Error("the previous certificate was not backed up")
	}

	for _, name := range []string{"current.pem", "previous.pem"} {
		info, err := os.Stat(filepath.Join(p.dir, name))
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", name, info.Mode(), err)
		}
	}

	check(t, os.WriteFile(filepath.Join(p.dir, "current.pem"), []byte("garbage"), 0o600))
	err = p.reopen()
	if err == nil || p.front == nil || p.presentedFor("backup.example.org") != p.own() {
		t.Errorf("a damaged file: %v", err)
	}

	check(t, p.install(second))
}

func TestExpiredCertificateIsNotUsed(t *testing.T) {
	t.Parallel()

	p := newPort(t)
	soon := p.issued(2*time.Second, "backup.example.org")
	check(t, p.install(soon))
	deadline := time.Now().Add(time.Minute)
	for tick := time.Tick(100 * time.Millisecond); p.presentedFor("backup.example.org") != p.own(); <-tick {
		if time.Now().After(deadline) {
			t.Fatal("an expired certificate is used")
		}
	}
}

func TestRole(t *testing.T) {
	t.Parallel()
	roletest.Run(t, func(t *testing.T) roletest.Subject {
		p := newPort(t)
		order := func(host string) func(*testing.T, string) fsm.Order {
			return func(_ *testing.T, id string) fsm.Order {
				return fsm.Order{
					ID:      id,
					Kind:    fsm.CertifyOrder,
					Role:    fsm.RoleManager,
					Attempt: 1,
					Pair:    p.issued(time.Hour, host),
				}
			}
		}

		return roletest.Subject{
			Role:            httpscert.NewRole(p.front),
			Order:           order("backup.example.org"),
			LongOrder:       order("hang.example"),
			ReportsProgress: true,
		}
	})

	_, err := httpscert.NewRole(new(httpscert.Selector)).
		Do(context.Background(), fsm.Order{Kind: fsm.CertifyOrder}, nil)
	if err == nil {
		t.Error("an order without a certificate was accepted")
	}
}
