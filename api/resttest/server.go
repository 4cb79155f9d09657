package resttest

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"bcm/api/apitest"
	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamcheck"
	"bcm/pki"
)

// Fingerprint is that of the certificate of all fake SEP sesam servers.
const Fingerprint = apitest.Fingerprint

// AddServer adds a SEP sesam server to the cluster, with the manager as its monitor.
func (env *Env) AddServer(t testing.TB, id, name string) {
	t.Helper()
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	var manager *fsm.Node
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		manager = m
	}

	env.Must(t, "user:admin", &command.AddServer{
		ID:          id,
		Name:        name,
		Address:     "https://" + name + ":11401",
		Account:     "bcm",
		Password:    pki.Seal(env.Key, "server/"+id, []byte("s3cret")),
		Fingerprint: Fingerprint,
	})

	env.Must(t, "plan:sync", &command.AssignMonitor{ID: id, To: manager.ID})
	env.Must(
		t,
		"node:"+manager.ID,
		&command.ObserveServer{
			ID:                  id,
			Release:             "5.2.0.3",
			MissingCapabilities: map[string]string{fsm.CanClusterMode: "not offered"},
		},
		&command.ObserveObjects{
			Server:   id,
			Kind:     fsm.ServerUser,
			Complete: true,
			Objects: []fsm.Observed{
				{
					Name:   "ada",
					Remote: "5",
					Facts:  fsm.Facts{Enabled: false, Groups: []string{"OPERATOR"}},
					Doc:    []byte(`{"id":5,"name":"ada"}`),
				},
				{
					Name:   "local",
					Remote: "6",
					Facts:  fsm.Facts{Enabled: true},
					Doc:    []byte(`{"id":6,"name":"local"}`),
				},
			},
		},
		&command.ObserveObjects{
			Server:   id,
			Kind:     fsm.ServerTask,
			Complete: true,
			Objects: []fsm.Observed{{
				Name:   "nightly",
				Parent: "far",
				State:  "succeeded",
				Facts:  fsm.Facts{Enabled: true},
			}},
		},
	)
}

// FakeServers is a server that presents a certificate or can't be reached.
type FakeServers struct {
	backend.Servers
	Err   error
	Login error
}

// CheckLogin returns the configured error of logins.
func (s FakeServers) CheckLogin(context.Context, fsm.ServerAccess) error { return s.Login }

// Check reports a failure with an error that names the server.
func (FakeServers) Check(_ context.Context, to fsm.ServerAccess, _ []fsm.ServerAccess, _ bool) sesamcheck.ServerCheck {
	login := sesamcheck.CheckedFeature{Name: "login", Status: sesamcheck.Fails, Error: "no route to " + to.Name}
	return sesamcheck.ServerCheck{Features: []sesamcheck.CheckedFeature{login}}
}

// SameServer finds no server twice.
func (FakeServers) SameServer(context.Context, fsm.ServerAccess, []fsm.ServerAccess) string {
	return ""
}

// Tunnels returns fixed tunnels.
func (FakeServers) Tunnels() []backend.Tunnel {
	return []backend.Tunnel{{
		Node:    "n1",
		Open:    true,
		Streams: 3,
		To:      10,
		From:    20,
	}}
}

// Probe returns a certificate, or the configured error.
func (s FakeServers) Probe(context.Context, fsm.ServerAccess) (backend.ServerCertificate, error) {
	return backend.ServerCertificate{
		Fingerprint: Fingerprint,
		Subject:     "CN=sesam-2",
		Issuer:      "CN=sesam-2",
		NotAfter:    time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
	}, s.Err
}

// MonitorOf returns the id of the node that monitors a server.
func MonitorOf(t *testing.T, env *Env, server string) string {
	t.Helper()
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	s, _ := v.Servers.Get(server)
	return s.Monitor
}

// SesamServers connects to mock SEP sesam servers.
type SesamServers struct {
	*apitest.Servers
	FakeServers
}

// Plain connects to the mock without an account.
func (s SesamServers) Plain(to fsm.ServerAccess) http.RoundTripper { return s.Servers.Plain(to) }

// Account connects to the mock with the cluster's account.
func (s SesamServers) Account(to fsm.ServerAccess) http.RoundTripper { return s.Servers.Account(to) }

// Dial opens a connection to the mock.
func (s SesamServers) Dial(ctx context.Context, to fsm.ServerAccess, address string) (net.Conn, error) {
	return s.Servers.Dial(ctx, to, address)
}

// WithServer returns a populated env with the SEP sesam server sesam-1, whose responses come
// from the handler.
func WithServer(t testing.TB, handler http.HandlerFunc) (*Env, *apitest.Servers) {
	t.Helper()
	env, servers := Populated(t), new(apitest.Servers)
	env.SetServers(t, SesamServers{Servers: servers})
	env.AddSesam(t, env.Key, "v1", "sesam-1", handler)
	return env, servers
}

// ServeHTTPS serves the API over HTTPS until the test ends.
func (env *Env) ServeHTTPS(t testing.TB) (*httptest.Server, *http.Client) {
	t.Helper()
	server := rest.Server(env.API.Handler())
	server.RegisterOnShutdown(env.API.Close)
	return apitest.Front(t, server)
}
