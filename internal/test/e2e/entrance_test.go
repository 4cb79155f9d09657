package e2e

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"bcm/api/proxy"
	"bcm/api/sesamapi"
	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
)

// sesamClient is a client of a SEP sesam server that knows nothing of the cluster. It only
// trusts the server's certificate.
type sesamClient struct {
	base, session string
	http          *http.Client
}

// sesamClient returns a client that connects to the cluster's host, whatever the host name
// in base.
func (g *testGrid) sesamClient(base, fingerprint string) *sesamClient {
	g.t.Helper()
	u, err := url.Parse(base)
	check(g.t, err)
	transport := &http.Transport{
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(g.host, u.Port()))
		},
		TLSClientConfig: &tls.Config{
			InsecureSkipVerify: true,
			VerifyConnection: func(s tls.ConnectionState) error { //nolint:gosec // the fingerprint is compared
				if sum := sha256.Sum256(s.PeerCertificates[0].Raw); hex.EncodeToString(sum[:]) != fingerprint {
					return errors.New("this is not the certificate of the server")
				}
				return nil
			},
		},
	}

	g.t.Cleanup(transport.CloseIdleConnections)
	return &sesamClient{base: base, http: &http.Client{Transport: transport}}
}

func (c *sesamClient) ask(ctx context.Context, method, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+"/sep/api/v2/"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	req.Header.Set("X-SEP-Session", c.session)
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	data, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %d %s", path, resp.StatusCode, data)
	}

	return json.Unmarshal(data, out)
}

// login opens a session, as the superuser of a simulated server.
func (c *sesamClient) login(ctx context.Context, s dev.FileServer) error {
	var opened struct{ SessionID string }
	err := c.ask(ctx, http.MethodPost, "auth/login",
		object{"username": s.Admin, "secret": s.Password, "type": "CLASSIC"}, &opened)
	if err != nil {
		return err
	}

	c.session = opened.SessionID
	return nil
}

// clients sends a request that needs the session.
func (c *sesamClient) clients(ctx context.Context) (names []string, err error) {
	var all []struct{ Name string }
	err = c.ask(ctx, http.MethodGet, "clients", nil, &all)

	for _, one := range all {
		names = append(names, one.Name)
	}

	return names, err
}

// wayToServer returns one of the ways to reach a server, and the server's fingerprint.
func (g *testGrid) wayToServer(server, way string) (w proxy.Way, fingerprint string) {
	g.t.Helper()
	var n struct{ Server sesamapi.SesamServer }
	g.mustCall(http.MethodGet, "/v1/nodes/"+server, nil, &n)
	i := slices.IndexFunc(n.Server.Ways, func(w proxy.Way) bool { return w.Way == way })
	if i < 0 {
		g.t.Fatalf("no way %s to %s: %+v", way, server, n.Server.Ways)
	}

	return n.Server.Ways[i], n.Server.Fingerprint
}

// Clients without knowledge of the cluster reach their server by host name through any
// manager, and through a port. Both survive the loss of a manager.
func TestEntrances(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "2")
	first, ctx := g.file.Sesam[0], t.Context()

	byName, fingerprint := g.wayToServer(first.Name, "sni")
	if len(byName.At) != len(g.file.Managers) {
		t.Fatalf("%+v", byName)
	}

	var clients []*sesamClient
	for _, at := range byName.At {
		c := g.sesamClient(at, fingerprint)
		check(t, c.login(ctx, first))
		clients = append(clients, c)
	}

	_, err := g.sesamClient(strings.Replace(byName.At[0], first.Name, "sesam-9", 1), fingerprint).clients(ctx)
	if err == nil {
		t.Error("an unknown host name was accepted")
	}

	entrance := testenv.ReservePort(t, g.host)
	g.mustCall(http.MethodPatch, "/v1/nodes/"+first.Name,
		object{"entrances": []object{{"listen": entrance.Port()}}}, nil)
	byPort := g.sesamClient("https://"+entrance.String(), fingerprint)
	g.eventually("a port is open", func() error { return byPort.login(ctx, first) })
	holder := ""

	g.eventually("one manager has the port, and the others report that", func() error {
		w, _ := g.wayToServer(first.Name, "port")
		if len(w.Closed) != len(g.file.Managers)-1 {
			return fmt.Errorf("%+v", w)
		}

		for _, m := range g.file.Managers {
			if w.Closed[m.Name] == "" {
				holder = m.Name
			}
		}

		return nil
	})

	g.kill(holder)
	g.eventually("another manager opens the port", func() error {
		_, err := byPort.clients(ctx) // with the session opened through the killed manager
		return err
	})

	served := 0
	for _, c := range clients {
		if _, err := c.clients(ctx); err == nil {
			served++
		}
	}

	if served != len(clients)-1 {
		t.Errorf("%d managers forward by name after one of %d was killed", served, len(clients))
	}

	g.restart(holder)
	g.kill(first.Name)
	if _, err := byPort.clients(ctx); err == nil {
		t.Error("a killed server responds")
	}
}

// A client that uses the cluster's address reaches its assigned server.
func TestAssignedServers(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "2")
	ctx := t.Context()
	g.mustCall(http.MethodPost, "/v1/clients", object{"name": "told"}, nil)

	for _, m := range g.file.Managers {
		for _, s := range g.file.Sesam {
			g.mustCall(http.MethodPut, "/v1/assignments/told", object{"server": s.Name}, nil)
			sesamCall(t, s, http.MethodPost, "/sep/api/v2/clients/create",
				object{"name": "only-" + s.Name + "-" + m.Name}, nil)
			c := &sesamClient{base: m.URL + "/sesam/-/told", http: g.http} // followers redirect this to the leader

			g.eventually("the assignment takes effect", func() error {
				if err := c.login(ctx, s); err != nil {
					return err
				}
				names, err := c.clients(ctx)
				if err == nil && !slices.Contains(names, "only-"+s.Name+"-"+m.Name) {
					err = fmt.Errorf("not at %s: %v", s.Name, names)
				}

				return err
			})
		}
	}

	g.basicLoginSurvivesFailover(g.file.Sesam[1], "/sesam/-/told", "/sesam/"+g.file.Sesam[1].Name)
}

// basicLoginSurvivesFailover checks that every manager serves Basic logins without a redirect,
// also while there is no leader.
func (g *testGrid) basicLoginSurvivesFailover(server dev.FileServer, bases ...string) {
	g.t.Helper()

	askAll := func(managers []dev.FileNode) (errs error) {
		for _, m := range managers {
			for _, base := range bases {
				errs = errors.Join(errs, g.askWithBasic(server, m.URL+base+"/sep/api/v2/backupgroups"))
			}
		}

		return errs
	}

	check(g.t, askAll(g.file.Managers))

	leader := g.leader()
	g.kill(leader)
	check(g.t, askAll(g.otherManagers(leader)))
}

func (g *testGrid) askWithBasic(server dev.FileServer, address string) error {
	req, err := http.NewRequestWithContext(g.t.Context(), http.MethodGet, address, http.NoBody)
	if err != nil {
		return err
	}

	req.SetBasicAuth(server.Admin, server.Password)

	resp, err := g.http.Transport.RoundTrip(req) // follows no redirects
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: got status %d, want 200", address, resp.StatusCode)
	}

	return nil
}
