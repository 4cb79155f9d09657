package clusterapi_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Clients that reach a server by another name than bcm does must not refuse its new certificate.
func TestNewCertificateKeepsThePresentNames(t *testing.T) {
	env := serverPresenting(t, &x509.Certificate{
		DNSNames:    []string{"backup.example.org"},
		IPAddresses: []net.IP{net.IPv4(10, 0, 0, 9)},
	})

	made := env.Want(t, http.StatusCreated, "POST", "/v1/certificates", `{"node":"sesam-1"}`)
	text, _ := made["pem"].(string)

	got, err := pki.CertHosts([]byte(text))
	want := []string{"10.0.0.9", "backup.example.org", "sesam-1"}
	if err != nil || !slices.Equal(table.SortedSet(got), want) {
		t.Errorf("the new certificate is valid for %q (error %v), want %q", got, err, want)
	}
}

func TestWildcardIsReplacedOnlyByNamedHosts(t *testing.T) {
	env := serverPresenting(t, &x509.Certificate{DNSNames: []string{"*.example.org"}})

	refusal := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/certificates", `{"node":"sesam-1"}`))
	if !strings.Contains(refusal.Detail, "*.example.org") {
		t.Errorf("got %+v, want a refusal that names the wildcard", refusal)
	}

	env.Want(t, http.StatusCreated, "POST", "/v1/certificates", `{"node":"sesam-1","hosts":["backup.example.org"]}`)
}

// serverPresenting returns a grid whose server sesam-1 presents a certificate of its own.
func serverPresenting(t *testing.T, template *x509.Certificate) *resttest.Env {
	t.Helper()
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.AddHost(t, "v1")

	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}

	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	server, _ := v.Servers.Get("v1")
	env.Must(t, "node:"+server.Monitor, &command.ObservePort{
		Server:   "v1",
		Address:  server.Address,
		Observed: fsm.ObservedPort{Fingerprint: server.Fingerprint},
		PEM:      pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
	})

	return env
}
