package e2e

import (
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// sesamCall sends a request to a simulated server as its superuser.
func sesamCall(t *testing.T, s dev.FileServer, method, path string, in, out any) {
	t.Helper()
	body, err := json.Marshal(in)
	check(t, err)
	req, err := http.NewRequestWithContext(t.Context(), method, s.URL+path, bytes.NewReader(body))
	check(t, err)
	req.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(s.Admin+":"+s.Password)))
	c := &http.Client{
		Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	} //nolint:gosec // a test of a self-signed server
	defer c.CloseIdleConnections()

	resp, err := c.Do(req)
	check(t, err)
	defer resp.Body.Close()

	data, err := io.ReadAll(resp.Body)
	check(t, err)
	if resp.StatusCode >= 300 {
		t.Fatalf("%s %s: %d %s", method, path, resp.StatusCode, data)
	}
	if out != nil {
		check(t, json.Unmarshal(data, out))
	}
}

// awaitInSync waits until n managed servers are in step and have all passwords.
func (g *testGrid) awaitInSync(what string, n int) {
	g.t.Helper()
	g.eventually(what, func() error {
		var status struct {
			Items []struct {
				Node, Status, Error string
				Waiting             int `json:"waiting_passwords"`
			}
		}
		if err := g.call(http.MethodGet, "/v1/sync?cluster_mode=managed", nil, &status); err != nil {
			return err
		}
		if len(status.Items) != n {
			return fmt.Errorf("%d servers are managed", len(status.Items))
		}

		for _, s := range status.Items {
			if s.Status != "in-step" || s.Waiting > 0 {
				return fmt.Errorf("%s is %s, %d passwords wait: %s", s.Node, s.Status, s.Waiting, s.Error)
			}
		}

		return nil
	})
}

// renewPassword waits until the cluster says that a server lacks the password of a user, and sets it.
func (g *testGrid) renewPassword(user, password string) {
	g.t.Helper()
	g.awaitAlertText("sync_passwords", "missing for "+user)
	g.eventually("the status names "+user, func() error {
		out, err := g.run("server", "sync", "status")
		if err == nil || !strings.Contains(out, "set again: "+user) {
			return fmt.Errorf("got %v: %s", err, out)
		}

		g.t.Log(out)
		return nil
	})

	g.mustCall(http.MethodPatch, "/v1/users/"+user, object{"password": password}, nil)
}

// Managed servers converge even if managers and servers are killed: each has each user
// exactly once, with the right password.
func TestServersStayInStep(t *testing.T) {
	t.Parallel() // mostly waits

	servers, users := testenv.Size(2, 6), testenv.Size(4, 12)
	g := newTestGrid(t, "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", fmt.Sprint(servers))
	for _, s := range g.file.Sesam {
		g.eventually(s.Name+" has been contacted", func() error {
			return g.call(http.MethodPatch, "/v1/nodes/"+s.Name,
				object{"cluster_mode": "managed", "take_over": true}, nil)
		})
	}

	password := pki.NewBearer("") + "-Aa1"
	g.renewPassword(g.file.Admin.Name, password) // it was set before there were servers
	g.awaitInSync("all servers are managed", servers)
	begun := time.Now()
	g.mustCall(http.MethodPost, "/v1/users",
		object{"name": "first", "password": password, "groups": []string{"Operators"}}, nil)
	g.awaitInSync("a new user is on all servers", servers)
	t.Logf("a new user was on %d servers after %v", servers, time.Since(begun).Round(time.Millisecond))

	dead := ""
	for i := range users {
		g.mustCall(http.MethodPost, "/v1/users",
			object{"name": fmt.Sprint("u", i), "password": password, "groups": []string{"Backup users"}}, nil)

		switch i {
		case users / 4:
			dead = g.leader()
			g.kill(dead)
		case users / 2:
			g.kill(g.file.Sesam[0].Name)
		}
	}

	g.wantOutput(false, "user disable first", "is disabled", "not in effect yet on", g.file.Sesam[0].Name)
	g.restart(g.file.Sesam[0].Name)
	g.awaitInSync("all servers are in step again", servers)
	check(t, g.read())

	for _, s := range g.file.Sesam {
		var present []struct{ Name string }
		sesamCall(t, s, http.MethodGet, "/sep/api/v2/users", nil, &present)
		seen := make(map[string]int)
		for _, u := range present {
			seen[u.Name]++
		}

		for i := range users {
			if name := fmt.Sprint("u", i); seen[name] != 1 {
				t.Errorf("%s has %s %d times", s.Name, name, seen[name])
			}
		}

		var session any
		login := object{"username": fmt.Sprint("u", users-1), "secret": password, "type": "CLASSIC"}
		sesamCall(t, s, http.MethodPost, "/sep/api/v2/auth/login", login, &session)
	}

	var present []struct {
		ID   int
		Name string
	}

	sesamCall(t, g.file.Sesam[0], http.MethodPost, "/sep/api/v2/users/find", object{"name": "u0"}, &present)
	sesamCall(t, g.file.Sesam[0], http.MethodPost, "/sep/api/v2/users/delete", present[0].ID, nil)
	g.renewPassword("u0", password)
	g.awaitInSync("a deleted user is back with a password", servers)

	g.restart(dead)
	g.throughNode(g.file.Sesam[1].Name)
}

// throughNode makes one node the only way to a server. Requests then use the tunnel from
// that node to the leader, and to the next leader after a failover.
func (g *testGrid) throughNode(server string) {
	g.t.Helper()
	first := g.leader()
	via := g.otherManagers(first)[0].Name

	// With pass-through, each manager would keep a tunnel for its login checks.
	g.mustCall(http.MethodPatch, "/v1/nodes/"+server, object{"via": via, "passthrough": false}, nil)

	ask := func() error {
		var clients []any
		return g.call(http.MethodGet, "/v1/nodes/"+server+"/proxy/sep/api/v2/clients", nil, &clients)
	}

	g.eventually("the server responds through "+via, ask)
	begun := time.Now()
	check(g.t, ask())
	g.t.Logf("a request through an open tunnel took %v", time.Since(begun).Round(time.Millisecond))

	g.eventually(via+" has one tunnel, to the leader", func() error {
		var node struct{ Tunnels []string }
		g.mustCall(http.MethodGet, "/v1/nodes/"+via, nil, &node)
		if g.leader() == first && !slices.Equal(node.Tunnels, []string{first}) {
			return fmt.Errorf("got tunnels to %v, want %s", node.Tunnels, first)
		}

		return nil
	})

	g.kill(first)
	g.eventually("the server responds after the failover", ask)
	g.restart(first)
}
