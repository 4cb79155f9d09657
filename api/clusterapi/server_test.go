package clusterapi_test

import (
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/pki"
)

func TestAddServerNeedsFingerprint(t *testing.T) {
	env := resttest.Populated(t)
	const in = `{"name":"sesam-2","roles":["sesam-server"],"address":"https://sesam-2:11401",` +
		`"user":"bcm","password":"s3cret"`
	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/nodes", in+"}"))
	if p.Status != 422 || !strings.Contains(p.Detail, "SHA-256") {
		t.Errorf("without a connection to servers: got %+v, want status 422 and %q in Detail", p, "SHA-256")
	}

	env.SetServers(t, resttest.FakeServers{})
	p = resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/nodes", in+"}"))
	switch {
	case p.Status != 422:
		t.Errorf("without a fingerprint: status %d, want 422: %s", p.Status, p.Detail)
	case !strings.Contains(p.Detail, resttest.Fingerprint):
		t.Errorf("without a fingerprint: p.Detail = %q, want it to contain %q", p.Detail, resttest.Fingerprint)
	case !strings.Contains(p.Detail, "CN=sesam-2"):
		t.Errorf("without a fingerprint: p.Detail = %q, want it to contain %q", p.Detail, "CN=sesam-2")
	}

	env.SetServers(t, resttest.FakeServers{Err: errors.New("no route to host")})
	p = resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/nodes", in+"}"))
	if p.Status != 422 || !strings.Contains(p.Detail, "no route") {
		t.Errorf("an unreachable server: got %+v, want status 422 and %q in Detail", p, "no route")
	}

	env.SetServers(t, resttest.FakeServers{Login: rest.Invalid("password", "is wrong")})
	p = resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/nodes", in+`,"fingerprint":"`+resttest.Fingerprint+`"}`))
	switch {
	case p.Status != 422:
		t.Errorf("a wrong password: status %d, want 422: %s", p.Status, p.Detail)
	case len(p.Errors) != 1:
		t.Errorf("a wrong password: p.Errors = %+v, want a length of 1", p.Errors)
	case p.Errors[0].Field != "password":
		t.Errorf("a wrong password: p.Errors[0].Field = %q, want password", p.Errors[0].Field)
	}

	env.Want(t, http.StatusNotFound, "GET", "/v1/nodes/sesam-2", "")
	env.SetServers(t, resttest.FakeServers{})
	node := env.Want(t, http.StatusCreated, "POST", "/v1/nodes", in+`,"fingerprint":"`+resttest.Fingerprint+`"}`)
	if node["cluster_mode"] != "standalone" ||
		strings.Contains(env.Ask(t, "GET", "/v1/nodes/sesam-2", "").Body.String(), "s3cret") {
		t.Errorf("got %v, want cluster_mode standalone and no %q in the body", node, "s3cret")
	}

	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	for s := range v.Servers.All() {
		plain, err := pki.Open(env.Key, "server/"+s.ID, s.Password)
		if err != nil || string(plain) != "s3cret" {
			t.Errorf("the stored password: got %q %v, want no error and plain s3cret", plain, err)
		}
	}
}

func TestServersBecomeManaged(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")

	for what, bad := range map[string]string{
		"an unknown mode":   `{"cluster_mode":"odd"}`,
		"an unknown policy": `{"drift_policy":"odd"}`,
		"two things":        `{"cluster_mode":"managed","site":"fra2"}`,
		"an odd address":    `{"address":"ftp://x"}`,
	} {
		if p := resttest.ProblemIn(t, env.Ask(t, "PATCH", "/v1/nodes/sesam-1", bad)); p.Status != 422 {
			t.Errorf("%s: got %+v, want status 422", what, p)
		}
	}

	if p := resttest.ProblemIn(t,
		env.Ask(t, "PATCH", "/v1/nodes/backup-1", `{"cluster_mode":"managed"}`)); p.Status != 409 {
		t.Errorf("a node that is not a server: got %+v, want status 409", p)
	}
	if p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/sync", `{"nodes":["sesam-1"]}`)); p.Status != 409 {
		t.Errorf("synchronised while standalone: got %+v, want status 409", p)
	}

	diff := env.Want(t, 200, "GET", "/v1/sync/sesam-1/diff", "")
	takes, ok := diff["take_over"].([]any)
	switch {
	case !ok:
		t.Errorf("the difference before the server is managed: diff.take_over is a %T, want a []any", diff["take_over"])
	case len(takes) != 1:
		t.Errorf("the difference before the server is managed: takes = %v, want a length of 1", takes)
	case takes[0] != "user/local":
		t.Errorf("the difference before the server is managed: takes[0] = %v, want user/local", takes[0])
	}

	node := env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"managed","take_over":true}`)
	if node["cluster_mode"] != "managed" {
		t.Errorf("got %v, want cluster_mode managed", node)
	}
	local := env.Want(t, 200, "GET", "/v1/users/local", "")
	if local["origin"] != "sesam-1" {
		t.Errorf("the user that was taken over: got %v, want origin sesam-1", local)
	}
	if p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/login", `{"name":"local","password":"-"}`)); p.Status != 401 {
		t.Errorf("login of a user without a password: got %+v, want status 401", p)
	}

	env.Want(t, 201, "POST", "/v1/users", `{"name":"zoe","password":"correct horse battery","groups":["Operators"]}`)
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	zoe, _ := v.Users.Find("zoe")
	stored, ok := v.Passwords.Get(zoe.ID)
	if !ok {
		t.Fatal("the password of a new user is not stored for the server")
	}

	password, err := pki.Open(env.Key, "secret/"+zoe.ID, stored.Sealed)
	if err != nil || string(password) != "correct horse battery" {
		t.Errorf("the stored password is %q (error %v), want %q", password, err, "correct horse battery")
	}

	if waiting := env.Want(t, 200, "GET", "/v1/users/zoe", "")["waiting"]; !reflect.DeepEqual(waiting,
		[]any{"sesam-1"}) {
		t.Errorf("the password of zoe is pending for %v, want sesam-1", waiting)
	}

	state := env.Want(t, 200, "GET", "/v1/sync", "")
	row, _ := state["items"].([]any)[0].(map[string]any)
	if row["status"] != "syncing" || row["waiting_passwords"] != 1.0 {
		t.Errorf("got %v, want status syncing and waiting_passwords 1", row)
	}

	env.Want(t, 200, "POST", "/v1/sync", `{}`)
	p := resttest.ProblemIn(t, env.Ask(t, "DELETE", "/v1/nodes/sesam-1", ""))
	if p.Status != 409 || !strings.Contains(p.Detail, "standalone") {
		t.Errorf("removed while managed: got %+v, want status 409 and %q in Detail", p, "standalone")
	}

	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"standalone"}`)
	env.Want(t, 204, "DELETE", "/v1/nodes/sesam-1", "")
}

// A server in maintenance is not synchronised, so its differences raise no alert.
func TestServersInMaintenanceAreQuiet(t *testing.T) {
	env := resttest.New(t)
	env.ThreeManagers(1)
	env.AddServer(t, "v1", "sesam-1")
	managed := fsm.Managed
	report := fsm.ReportDrift
	env.Must(t, "user:admin", &command.UpdateServer{ID: "v1", Mode: &managed, Policy: &report})

	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	env.Must(t, "plan:sync", &command.RecordDrift{
		ID:       "v1",
		Revision: sesamsync.Revision(v.Tables),
		Drift:    []fsm.Step{{Do: fsm.DisableStep, Kind: fsm.ServerUser, Name: "local"}},
	})

	want := []string{"warning sync_drift sesam-1", "notice no_state_copies"}
	if got := env.Alerts(t); !slices.Equal(got, want) {
		t.Errorf("alerts in normal mode: got %q, want %q", got, want)
	}
	if said := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); !strings.Contains(said, "in 1 object. ") {
		t.Errorf("the alert says %s", said)
	}

	env.Want(t, 200, "PATCH", "/v1/nodes/v1", `{"mode":"maintenance"}`)
	if got := env.Alerts(t); !slices.Equal(got, want[1:]) {
		t.Errorf("alerts in maintenance: got %q, want %q", got, want[1:])
	}
	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/nodes/v1/start", `{"task":"nightly"}`))
	if p.Status != 409 || !strings.Contains(p.Detail, "it is in maintenance") {
		t.Errorf("a task was started in maintenance: got %+v, want status 409 and %q in Detail",
			p, "it is in maintenance")
	}
}
