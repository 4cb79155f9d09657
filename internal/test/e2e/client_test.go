package e2e

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/agent"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/datadir"
)

// enrolledMachine is a machine that backs itself up: its agent, and the directory of its files.
type enrolledMachine struct {
	*testGrid
	data, files string
	start       func() (stop func(syscall.Signal))
}

// enrol enrols a machine with the command that the cluster prints for it.
func (g *testGrid) enrol(name string) *enrolledMachine {
	g.t.Helper()
	e := &enrolledMachine{
		testGrid: g,
		data:     filepath.Join(g.t.TempDir(), "data"),
		files:    filepath.Join(g.t.TempDir(), "files"),
	}

	check(g.t, os.Mkdir(e.files, 0o755))
	makeTree(g.t, e.files, 50, 1)
	printed := g.mustRun("client", "enroll", name, "--path", e.files, "--json")
	args := append(agentFlags(g.t, printed), "--data-dir", e.data)
	e.start = func() func(syscall.Signal) { return g.agent(args...) }
	return e
}

// agentFlags returns the flags with which the agent of an enrolment runs in the foreground. printed has the output of
// "bcm client enroll --json".
func agentFlags(t *testing.T, printed string) []string {
	t.Helper()

	_, rest, ok := strings.Cut(printed, `"bcm agent --service `)
	if !ok {
		t.Fatalf("no service command in %q", printed)
	}

	flags, _, _ := strings.Cut(rest, `"`)
	return strings.Fields(flags)
}

// A machine enrols, backs itself up, and gets its files back. While its agent is stopped, a backup
// says what it waits for.
func TestClientBacksItselfUp(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, fewManagers, "--demo=false", "--backup-managers", "1", "--storages", "2")
	web, db := g.enrol("web"), g.enrol("db")
	var clients struct{ Total int }
	if g.mustCall(http.MethodGet, "/v1/clients", nil, &clients); clients.Total != 0 {
		t.Errorf("there are %d clients before any has joined", clients.Total)
	}

	stop := web.start()
	db.start()
	g.statusOf("web", "online")
	g.statusOf("db", "online")
	b := g.waitFor(g.backup("web"), "succeeded")
	g.waitFor(g.backup("db"), "succeeded")

	if b.Node != "web" || b.Stats.Files < 50 {
		t.Errorf("%+v", b)
	}

	kept := filepath.Join(t.TempDir(), "kept")
	check(t, os.Rename(web.files, kept))
	var job shownRun
	g.mustCall(http.MethodPost, "/v1/backups/"+b.ID+"/restore", object{"origin": true}, &job)

	if r := g.waitFor("/v1/restores/"+job.ID, "succeeded"); r.Node != "web" {
		t.Errorf("the files were restored by %s", r.Node)
	}

	sameTree(t, kept, web.files)

	t.Run("calls of an agent", func(t *testing.T) { testAgentCalls(t, web, b) })
	stop(syscall.SIGTERM)
	g.statusOf("web", "left")
	path := g.backup("web")

	g.eventually("the backup says what it waits for", func() error {
		var r struct {
			Waits struct{ Text string } `json:"waits_for"`
		}
		err := g.call(http.MethodGet, path, nil, &r)
		if err != nil || !strings.Contains(r.Waits.Text, "the agent of web") {
			return fmt.Errorf("%+v, %w", r, err)
		}

		return nil
	})

	web.start()
	g.waitFor(path, "succeeded")
}

// testAgentCalls makes every call that there is with the certificate of a client's agent. It reads,
// changes and deletes nothing of others, and nothing that is kept of its own.
func testAgentCalls(t *testing.T, e *enrolledMachine, b shownRun) {
	id, err := datadir.Identity(e.data)
	check(t, err)
	peers := agent.NewPeers(id.Holder)
	before := e.clusterContents()
	e.callManager(t, id)
	e.callMemberPort(t, id)

	var storages struct {
		Items []struct {
			ID        string
			Addresses struct{ Storage string }
		}
	}

	e.mustCall(http.MethodGet, "/v1/nodes?role=backup-storage", nil, &storages)
	var repositories struct{ Items []struct{ ID, Name string } }
	e.mustCall(http.MethodGet, "/v1/repositories", nil, &repositories)

	if len(storages.Items) != 2 || len(repositories.Items) != 2 {
		t.Fatalf("%+v, %+v", storages, repositories)
	}

	for _, s := range storages.Items {
		for _, r := range repositories.Items {
			for _, call := range []string{
				"GET ",
				"GET kopia.repository",
				"HEAD kopia.repository",
				"PUT p0123456789abcdef0123456789abcdef",
				"DELETE kopia.repository",
			} {
				method, blob, _ := strings.Cut(call, " ")
				answer := request(t, peers.Client(s.ID), method,
					"https://"+s.Addresses.Storage+"/v1/"+r.ID+"/"+blob, "data")
				if answer != http.StatusForbidden {
					t.Errorf("%s in repository %s: %d", call, r.Name, answer)
				}
			}
		}
	}

	if after := e.clusterContents(); after != before {
		t.Errorf("the calls have changed the cluster from\n%s\nto\n%s", before, after)
	}

	restored := filepath.Join(t.TempDir(), "restored")
	var job shownRun
	e.mustCall(http.MethodPost, "/v1/backups/"+b.ID+"/restore",
		object{"node": "backup-1", "target": restored, "path": e.files}, &job)
	e.waitFor("/v1/restores/"+job.ID, "succeeded")
	sameTree(t, e.files, restored)
}

// clusterContents returns what the cluster has, without what changes by itself.
func (e *enrolledMachine) clusterContents() string {
	e.t.Helper()
	var all []string
	for _, noun := range []string{
		"users", "groups", "join-tokens", "api-tokens", "clients", "tasks", "schedules",
		"repositories", "backups", "receivers", "settings",
	} {
		var list json.RawMessage
		e.mustCall(http.MethodGet, "/v1/"+noun, nil, &list)
		var items struct{ Items []map[string]any }
		if err := json.Unmarshal(list, &items); err != nil {
			e.t.Fatal(err)
		}

		for _, item := range items.Items {
			if noun == "repositories" { // storages report the sizes some time after a backup
				delete(item, "used")
				delete(item, "copies")
			}
			all = append(all, fmt.Sprint(noun, " ", item))
		}
	}

	return strings.Join(all, "\n")
}

// request sends a request and returns the status of the answer.
func request(t *testing.T, c *http.Client, method, url, body string) int {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	check(t, err)
	req.Header.Set("Content-Type", "application/json")
	resp, err := c.Do(req)
	check(t, err)
	_, err = io.Copy(io.Discard, io.LimitReader(resp.Body, 1<<20))
	check(t, errors.Join(err, resp.Body.Close()))

	return resp.StatusCode
}

// callManager calls all routes of a manager's HTTPS API. Only those that are open to everybody
// answer.
func (e *enrolledMachine) callManager(t *testing.T, id *agent.Identity) {
	out, err := e.testGrid.run("openapi")
	check(t, err)
	var doc struct {
		Paths map[string]map[string]struct {
			Security []map[string][]string
		}
	}

	check(t, json.Unmarshal([]byte(out), &doc))
	cert, err := tls.X509KeyPair(pemOf(id), id.Key())
	check(t, err)
	trust := e.http.Transport.(*http.Transport).TLSClientConfig.Clone()
	trust.Certificates = []tls.Certificate{cert}
	c := &http.Client{Timeout: timeLimit, Transport: &http.Transport{TLSClientConfig: trust}}
	defer c.CloseIdleConnections()

	calls := 0
	for path, methods := range doc.Paths {
		for method, op := range methods {
			if len(op.Security) == 0 {
				continue
			}

			calls++
			url := e.file.Managers[0].URL +
				strings.NewReplacer("{client}", "db", "{node}", "db", "{", "", "}", "").Replace(path)
			if status := request(t, c, strings.ToUpper(method), url, "{}"); status != http.StatusUnauthorized {
				t.Errorf("%s %s: %d", method, path, status)
			}
		}
	}

	if calls < 100 {
		t.Errorf("only %d routes need authentication", calls)
	}
}

// pemOf returns the certificate of a node.
func pemOf(id *agent.Identity) []byte {
	return slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: id.Holder.Certificate().Raw}),
		id.Holder.Bundle(),
	)
}

// callMemberPort connects to a manager with each protocol of the members. A manager ends all but
// those for agents without an answer.
func (e *enrolledMachine) callMemberPort(t *testing.T, id *agent.Identity) {
	for _, m := range id.Managers() {
		for _, alpn := range []string{
			transport.ALPNRaft, transport.ALPNRPC, transport.ALPNTunnel, transport.ALPNMembership,
		} {
			conn, err := (&tls.Dialer{Config: id.Holder.ClientTLS(alpn, m.ID)}).DialContext(
				t.Context(), "tcp", m.Address)
			if err != nil {
				continue // refused in the handshake
			}

			check(t, conn.SetDeadline(time.Now().Add(timeLimit)))

			// may be closed already
			_, _ = io.Copy(conn, bytes.NewReader([]byte("GET /v1/state HTTP/1.1\r\nHost: x\r\n\r\n")))
			answer, err := io.ReadAll(conn)
			if len(answer) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("%s answered %q, %v", alpn, answer, err)
			}

			conn.Close()
		}
	}
}
