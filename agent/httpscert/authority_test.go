package httpscert_test

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"
	"github.com/miekg/dns"

	"bcm/agent/httpscert"
	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// TestMain makes the test authorities check domains without delay and refuse some nonces.
func TestMain(m *testing.M) {
	for name, value := range map[string]string{"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "5"} {
		if err := os.Setenv(name, value); err != nil {
			panic(err)
		}
	}

	flag.Parse()
	if err := flag.Set("test.parallel", "8"); err != nil { // they mostly wait
		panic(err)
	}

	os.Exit(m.Run())
}

// acmeServer is a real ACME server (pebble) for which all domains lead to this host.
type acmeServer struct {
	*httptest.Server
	asked atomic.Int64
	down  atomic.Bool // responds with status 503
}

func newACMEServer(t *testing.T, httpPort, tlsPort int) *acmeServer {
	t.Helper()
	quiet := log.New(io.Discard, "", 0)
	store := db.NewMemoryStore()
	signer := ca.New(quiet, store, "", "ecdsa", 0, 1, map[string]ca.Profile{
		"default": {ValidityPeriod: uint64((90 * 24 * time.Hour).Seconds())},
	})
	looker := va.New(quiet, httpPort, tlsPort, false, nameServer(t), store)
	front := wfe.New(quiet, store, looker, signer, nil, false, false, 0, 0)
	handler := front.Handler()
	e := new(acmeServer)

	e.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e.asked.Add(1)
		if e.down.Load() {
			http.Error(w, "down", http.StatusServiceUnavailable)
			return
		}

		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(e.Close)

	return e
}

// nameServer starts a DNS server that resolves every name to this host.
func nameServer(t *testing.T) string {
	t.Helper()
	conn, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	s := &dns.Server{
		Listener: conn,
		Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
			m := new(dns.Msg).SetReply(q)
			if q.Question[0].Qtype == dns.TypeA {
				m.Answer = []dns.RR{&dns.A{
					Hdr: dns.RR_Header{
						Name:   q.Question[0].Name,
						Rrtype: dns.TypeA,
						Class:  dns.ClassINET,
						Ttl:    1,
					},
					A: net.IPv4(127, 0, 0, 1),
				}}
			}

			_ = w.WriteMsg(m)
		}),
	}

	begun := make(chan struct{})
	s.NotifyStartedFunc = func() { close(begun) }
	go func() { _ = s.ActivateAndServe() }()
	<-begun
	t.Cleanup(func() { _ = s.Shutdown() })

	return conn.Addr().String()
}

// managers is the managers' shared state with a controllable clock.
type managers struct {
	*apitest.Cluster
	t *testing.T
}

func newManagers(t *testing.T) *managers {
	c := &managers{apitest.NewCluster(), t}
	c.Tick(time.Since(c.Clock())) // the ACME server uses the system's clock
	c.Init(t, pki.Key{7})
	return c
}

// until waits until the state satisfies is.
func (c *managers) until(what string, is func(fsm.ACME) bool) fsm.ACME {
	c.t.Helper()
	limit := time.NewTimer(time.Minute)
	defer limit.Stop()
	for {
		v := c.State.Now()
		a := v.ACME()
		if is(a) {
			return a
		}

		select {
		case <-v.Stale():
		case <-limit.C:
			c.t.Fatalf("%s: error %q, %d failures, certificate %v", what, a.Error, a.Failures, a.Certificate != nil)
		}
	}
}

// lead runs the authority's task until the returned function is called.
func lead(a *httpscert.Authority) (end func()) {
	term, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = a.Run(term)
	}() // failures are in the state, too

	return func() {
		cancel()
		<-done
	}
}

func signed(a fsm.ACME) bool { return a.Certificate != nil }

var domains = []string{"backup.example.org", "grid.example.org"}

// testAuthority starts an ACME server and one manager that answers its challenges, and returns
// a function that creates further managers.
func testAuthority(t *testing.T, challenge string) (*managers, *acmeServer, func(key pki.Key) *httpscert.Authority) {
	c := newManagers(t)
	var answers atomic.Pointer[httpscert.Authority]
	port := func(l net.Listener) int { return l.Addr().(*net.TCPAddr).Port }
	secure, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	quiet := hclog.NewNullLogger().StandardLogger(nil)

	web := &http.Server{
		ErrorLog:          quiet,
		ReadHeaderTimeout: time.Minute,
		TLSConfig: &tls.Config{
			MinVersion: tls.VersionTLS12,
			NextProtos: []string{"http/1.1", httpscert.ACMEProtocol},
			GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
				if cert := answers.Load().ChallengeCertificate(hello); cert != nil {
					return cert, nil
				}
				return nil, fmt.Errorf("nothing for %s", hello.ServerName)
			},
		},
	}

	go func() { _ = web.ServeTLS(secure, "", "") }()
	open := &http.Server{
		ErrorLog:          quiet,
		ReadHeaderTimeout: time.Minute,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answers.Load().Handler().ServeHTTP(w, r)
		}),
	}

	go func() { _ = open.Serve(plain) }()
	t.Cleanup(func() {
		web.Close()
		open.Close()
	})

	e := newACMEServer(t, port(plain), port(secure))
	root := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: e.Certificate().Raw})
	newAuthority := func(key pki.Key) *httpscert.Authority {
		a, err := httpscert.NewAuthority(httpscert.AuthorityConfig{
			Directory: e.URL + wfe.DirectoryPath,
			Email:     "ops@example.org",
			Domains:   domains,
			Challenge: challenge,
			CA:        root,
			Cluster:   c,
			Key:       key,
			Now:       c.Clock,
			Log:       hclog.NewNullLogger(),
		})

		check(t, err)
		return a
	}

	answers.Store(newAuthority(pki.Key{7}))
	return c, e, newAuthority
}

func TestAuthorityIssuesCertificate(t *testing.T) {
	t.Parallel()
	for _, challenge := range []string{httpscert.TLSALPN01, httpscert.HTTP01} {
		t.Run(challenge, func(t *testing.T) {
			t.Parallel()

			c, e, newAuthority := testAuthority(t, challenge)
			end := lead(newAuthority(pki.Key{7}))
			is := c.until("it is signed", signed)
			key, err := pki.Open(pki.Key{7}, "acme/"+is.Certificate.ID, is.Certificate.Sealed)
			check(t, err)
			pair, err := tls.X509KeyPair(is.Certificate.PEM, key)
			check(t, err)

			for _, domain := range domains {
				if err := pair.Leaf.VerifyHostname(domain); err != nil {
					t.Error(err)
				}
			}

			if len(pair.Certificate) < 2 {
				t.Error("the chain is missing")
			}
			if strings.Contains(string(is.Account), "PRIVATE") || len(is.Account) == 0 || len(is.Tokens) > 0 {
				t.Errorf("state after the order: %+v", is)
			}
			if pki.Fingerprint(pair.Leaf) != is.Certificate.Fingerprint ||
				is.Certificate.NotAfter != table.At(pair.Leaf.NotAfter) {
				t.Errorf("recorded as %+v", is.Certificate)
			}

			end()

			// The next leader uses the same account and sends no request before the renewal is
			// due.
			asked := e.asked.Load()
			end = lead(newAuthority(pki.Key{7}))
			c.Tick(time.Hour)
			end()

			if n := e.asked.Load(); n != asked {
				t.Errorf("%d requests before the renewal is due", n-asked)
			}

			c.Tick(61 * 24 * time.Hour)
			end = lead(newAuthority(pki.Key{7}))
			next := c.until("it is renewed", func(a fsm.ACME) bool { return a.Certificate.ID != is.Certificate.ID })
			end()

			if string(next.Account) != string(is.Account) || next.Failures != 0 {
				t.Errorf("renewed: %+v", next)
			}
		})
	}
}

// After failures the authority is asked at growing intervals, whoever leads.
func TestAuthorityIsDown(t *testing.T) {
	t.Parallel()

	c, e, newAuthority := testAuthority(t, httpscert.TLSALPN01)
	end := lead(newAuthority(pki.Key{7}))
	first := c.until("it is signed", signed)
	end()
	e.down.Store(true)
	c.Tick(61 * 24 * time.Hour)
	asked := e.asked.Load()
	end = lead(newAuthority(pki.Key{7}))
	is := c.until("it fails", func(a fsm.ACME) bool { return a.Failures == 1 })
	end()

	if is.Certificate.ID != first.Certificate.ID ||
		is.Error == "" ||
		is.RetryAt.Time().Before(c.Clock().Add(10*time.Minute)) {
		t.Errorf("after a failure: %+v", is)
	}

	for range 5 { // several changes of the leader
		lead(newAuthority(pki.Key{7}))()
	}

	if n := e.asked.Load() - asked; n > 5 {
		t.Errorf("%d requests", n)
	}

	c.Tick(time.Hour)
	end = lead(newAuthority(pki.Key{7}))
	c.until("it fails again", func(a fsm.ACME) bool { return a.Failures == 2 })
	end()
	e.down.Store(false)
	c.Tick(24 * time.Hour)
	end = lead(newAuthority(pki.Key{7}))
	is = c.until("it is up again", func(a fsm.ACME) bool {
		return a.Failures == 0 && a.Certificate.ID != first.Certificate.ID
	})
	end()

	if is.Error != "" {
		t.Errorf("afterwards: %+v", is)
	}
}

// If no manager answers the challenge, the authority's error is recorded.
func TestAuthorityGetsNoAnswer(t *testing.T) {
	t.Parallel()

	c, _, newAuthority := testAuthority(t, httpscert.TLSALPN01)
	end := lead(newAuthority(pki.Key{8})) // the answering manager has another key and can't decrypt the account's
	is := c.until("it fails", func(a fsm.ACME) bool { return a.Failures == 1 })
	end()

	if is.Certificate != nil || is.Error == "" {
		t.Errorf("%+v", is)
	}

	a := newAuthority(pki.Key{7})
	for _, hello := range []*tls.ClientHelloInfo{
		{ServerName: domains[0]},
		{ServerName: domains[0], SupportedProtos: []string{"h2", httpscert.ACMEProtocol}},
	} {
		if a.ChallengeCertificate(hello) != nil {
			t.Errorf("the response to %+v is a certificate", hello)
		}
	}
}

func TestHTTPHandler(t *testing.T) {
	_, _, newAuthority := testAuthority(t, httpscert.HTTP01)
	h := newAuthority(pki.Key{7}).Handler()
	for _, c := range []struct {
		method, host, path string
		status             int
		to                 string
	}{
		{"GET", domains[0], "/x?y=1", 301, "https://" + domains[0] + "/x?y=1"},
		{"GET", domains[0] + ":80", "/", 301, "https://" + domains[0] + "/"},
		{"GET", "evil.example", "/", 400, ""},
		{"POST", domains[0], "/v1/login", 400, ""},
	} {
		r := httptest.NewRequest(c.method, "http://"+c.host+c.path, nil)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)

		if w.Code != c.status || w.Header().Get("Location") != c.to {
			t.Errorf("%+v: %d to %q", c, w.Code, w.Header().Get("Location"))
		}
	}

	if _, err := httpscert.NewAuthority(httpscert.AuthorityConfig{CA: []byte("garbage")}); err == nil {
		t.Error("an invalid CA certificate was accepted")
	}
}
