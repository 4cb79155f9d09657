package api

import (
	"context"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/apitest"
	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/pki"
)

const aFingerprint = apitest.Fingerprint

// serve adds a SEP sesam server to the cluster, with the manager as its monitor.
func (w *testEnv) serve(t testing.TB, id, name string) {
	t.Helper()
	v, err := w.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	var manager *fsm.Node
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		manager = m
	}

	w.Must(t, "user:admin", &command.AddServer{
		ID:          id,
		Name:        name,
		Address:     "https://" + name + ":11401",
		Account:     "bcm",
		Password:    pki.Seal(w.key, "server/"+id, []byte("s3cret")),
		Fingerprint: aFingerprint,
	})

	w.Must(t, "plan:sync", &command.AssignMonitor{ID: id, To: manager.ID})
	w.Must(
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

// shownBy is a server that presents a certificate or can't be reached.
type shownBy struct {
	backend.Servers
	err   error
	login error
}

func (s shownBy) CheckLogin(context.Context, fsm.ServerAccess) error { return s.login }

func (shownBy) Tunnels() []backend.Tunnel {
	return []backend.Tunnel{{
		Node:    "n1",
		Open:    true,
		Streams: 3,
		To:      10,
		From:    20,
	}}
}

func (s shownBy) Probe(context.Context, string) (backend.ServerCertificate, error) {
	return backend.ServerCertificate{
		Fingerprint: aFingerprint,
		Subject:     "CN=sesam-2",
		Issuer:      "CN=sesam-2",
		NotAfter:    time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
	}, s.err
}

func TestAddServerNeedsFingerprint(t *testing.T) {
	w := newPopulatedEnv(t)
	const in = `{"name":"sesam-2","roles":["sesam-server"],"address":"https://sesam-2:11401",` +
		`"user":"bcm","password":"s3cret"`
	p := problemIn(t, w.ask(t, "POST", "/v1/nodes", in+"}"))
	if p.Status != 422 || !strings.Contains(p.Detail, "SHA-256") {
		t.Errorf("without a connection to servers: %+v", p)
	}

	w.setServers(t, shownBy{})
	p = problemIn(t, w.ask(t, "POST", "/v1/nodes", in+"}"))
	if p.Status != 422 || !strings.Contains(p.Detail, aFingerprint) || !strings.Contains(p.Detail, "CN=sesam-2") {
		t.Errorf("without a fingerprint: %+v", p)
	}

	w.setServers(t, shownBy{err: errors.New("no route to host")})
	p = problemIn(t, w.ask(t, "POST", "/v1/nodes", in+"}"))
	if p.Status != 422 || !strings.Contains(p.Detail, "no route") {
		t.Errorf("an unreachable server: %+v", p)
	}

	w.setServers(t, shownBy{login: rest.Invalid("password", "is wrong")})
	p = problemIn(t, w.ask(t, "POST", "/v1/nodes", in+`,"fingerprint":"`+aFingerprint+`"}`))
	if p.Status != 422 || len(p.Errors) != 1 || p.Errors[0].Field != "password" {
		t.Errorf("a wrong password: %+v", p)
	}

	w.want(t, http.StatusNotFound, "GET", "/v1/nodes/sesam-2", "")
	w.setServers(t, shownBy{})
	node := w.want(t, http.StatusCreated, "POST", "/v1/nodes", in+`,"fingerprint":"`+aFingerprint+`"}`)
	if node["cluster_mode"] != "standalone" ||
		strings.Contains(w.ask(t, "GET", "/v1/nodes/sesam-2", "").Body.String(), "s3cret") {
		t.Errorf("%v", node)
	}

	v, err := w.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	for s := range v.Servers.All() {
		plain, err := pki.Open(w.key, "server/"+s.ID, s.Password)
		if err != nil || string(plain) != "s3cret" {
			t.Errorf("the stored password: %q %v", plain, err)
		}
	}
}

func TestServersBecomeManaged(t *testing.T) {
	w := newPopulatedEnv(t)
	w.serve(t, "v1", "sesam-1")

	for what, bad := range map[string]string{
		"an unknown mode":   `{"cluster_mode":"odd"}`,
		"an unknown policy": `{"drift_policy":"odd"}`,
		"two things":        `{"cluster_mode":"managed","site":"fra2"}`,
		"an odd address":    `{"address":"ftp://x"}`,
	} {
		if p := problemIn(t, w.ask(t, "PATCH", "/v1/nodes/sesam-1", bad)); p.Status != 422 {
			t.Errorf("%s: %+v", what, p)
		}
	}

	if p := problemIn(t, w.ask(t, "PATCH", "/v1/nodes/backup-1", `{"cluster_mode":"managed"}`)); p.Status != 409 {
		t.Errorf("a node that is not a server: %+v", p)
	}
	if p := problemIn(t, w.ask(t, "POST", "/v1/sync", `{"nodes":["sesam-1"]}`)); p.Status != 409 {
		t.Errorf("synchronised while standalone: %+v", p)
	}

	diff := w.want(t, 200, "GET", "/v1/sync/sesam-1/diff", "")
	takes, ok := diff["take_over"].([]any)
	if !ok || len(takes) != 1 || takes[0] != "user/local" {
		t.Errorf("the difference before the server is managed: %v", diff)
	}

	node := w.want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"managed","take_over":true}`)
	if node["cluster_mode"] != "managed" {
		t.Errorf("%v", node)
	}
	local := w.want(t, 200, "GET", "/v1/users/local", "")
	if local["origin"] != "sesam-1" {
		t.Errorf("the user that was taken over: %v", local)
	}
	if p := problemIn(t, w.ask(t, "POST", "/v1/login", `{"name":"local","password":"-"}`)); p.Status != 401 {
		t.Errorf("login of a user without a password: %+v", p)
	}

	w.want(t, 201, "POST", "/v1/users", `{"name":"zoe","password":"correct horse battery","groups":["Operators"]}`)
	v, err := w.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	zoe, _ := v.Users.Find("zoe")
	stored, ok := v.Passwords.Get(zoe.ID)
	if !ok {
		t.Fatal("the password of a new user is not stored for the server")
	}

	password, err := pki.Open(w.key, "secret/"+zoe.ID, stored.Sealed)
	if err != nil || string(password) != "correct horse battery" {
		t.Errorf("the stored password is %q (error %v), want %q", password, err, "correct horse battery")
	}

	if waiting := w.want(t, 200, "GET", "/v1/users/zoe", "")["waiting"]; !reflect.DeepEqual(waiting, []any{"sesam-1"}) {
		t.Errorf("the password of zoe is pending for %v, want sesam-1", waiting)
	}

	state := w.want(t, 200, "GET", "/v1/sync", "")
	row, _ := state["items"].([]any)[0].(map[string]any)
	if row["status"] != "syncing" || row["waiting_passwords"] != 1.0 {
		t.Errorf("%v", row)
	}

	w.want(t, 200, "POST", "/v1/sync", `{}`)
	p := problemIn(t, w.ask(t, "DELETE", "/v1/nodes/sesam-1", ""))
	if p.Status != 409 || !strings.Contains(p.Detail, "standalone") {
		t.Errorf("removed while managed: %+v", p)
	}

	w.want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"standalone"}`)
	w.want(t, 204, "DELETE", "/v1/nodes/sesam-1", "")
}

// A server in maintenance is not synchronised, so its differences raise no alert.
func TestServersInMaintenanceAreQuiet(t *testing.T) {
	w := newTestEnv(t)
	w.three(1)
	w.serve(t, "v1", "sesam-1")
	managed := fsm.Managed
	report := fsm.ReportDrift
	w.Must(t, "user:admin", &command.UpdateServer{ID: "v1", Mode: &managed, Policy: &report})

	v, err := w.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	w.Must(t, "plan:sync", &command.RecordDrift{
		ID:       "v1",
		Revision: sesamsync.Revision(v.Tables),
		Drift:    []fsm.Step{{Do: fsm.DisableStep, Kind: fsm.ServerUser, Name: "local"}},
	})

	if got := w.alarms(t); !slices.Equal(got, []string{"warning sync_drift sesam-1"}) {
		t.Errorf("alerts in normal mode: %q", got)
	}
	if said := w.ask(t, "GET", "/v1/alerts", "").Body.String(); !strings.Contains(said, "in 1 object. ") {
		t.Errorf("the alert says %s", said)
	}

	w.want(t, 200, "PATCH", "/v1/nodes/v1", `{"mode":"maintenance"}`)
	if got := w.alarms(t); len(got) > 0 {
		t.Errorf("alerts in maintenance: %q", got)
	}
	p := problemIn(t, w.ask(t, "POST", "/v1/nodes/v1/start", `{"task":"nightly"}`))
	if p.Status != 409 || !strings.Contains(p.Detail, "it is in maintenance") {
		t.Errorf("a task was started in maintenance: %+v", p)
	}
}
