package agentapi

import (
	"net/http"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/pki"
	"bcm/pki/pkitest"
)

func TestCalls(t *testing.T) {
	env := newTestEnv(t)
	h := env.api.Handler()
	n := env.join(t, "n9", fsm.RoleBackupManager)
	other := env.join(t, "n1", fsm.RoleBackupManager)
	env.join(t, "n2", fsm.RoleStorage)

	env.Must(t, "user:admin", &command.CreateClient{
		ID:         "cl1",
		Name:       "c1",
		Repository: fsm.NewRepository{ID: "r1", Password: []byte("sealed")},
	})

	for run, node := range map[string]string{"b9": "n9", "b1": "n1"} {
		env.Must(t, "user:admin", &command.CreateBackup{
			ID:     run,
			Client: "c1",
			Source: &fsm.Source{Paths: []string{"/" + run}},
		})

		env.Must(t, "plan:place", &command.AssignBackup{
			ID:       run,
			From:     fsm.Queued,
			Node:     node,
			Storages: []string{"n2"},
		})
	}

	var orders fsm.Orders
	_, err := env.call(t, h, n.cert, "orders", ordersRequest{}, &orders)
	switch {
	case err != nil:
		t.Fatalf("orders: err = %+v, want nil", err)
	case len(orders.Items) != 1:
		t.Fatalf("orders: orders.Items = %+v, want a length of 1", orders.Items)
	case orders.Items[0].ID != "b9":
		t.Fatalf("orders: orders.Items[0].ID = %q, want b9", orders.Items[0].ID)
	}

	report := func(cmd fsm.Command) reportRequest {
		e, err := machine.NewEntry(t.Context(), "user:admin", cmd) // the author must not count
		if err != nil {
			t.Fatal(err)
		}
		return reportRequest{e}
	}

	var result fsm.Result
	_, err = env.call(t, h, n.cert, "report", report(&command.StartBackup{ID: "b9", Attempt: 1}), &result)
	if err != nil || result.ID != "b9" {
		t.Errorf("report: got %+v %v, want no err and ID b9", result, err)
	}

	events := env.State.Now().Events.Len()
	_, err = env.call(t, h, n.cert, "report", report(&command.StartBackup{ID: "b9", Attempt: 1}), &result)
	if err != nil || env.State.Now().Events.Len() != events {
		t.Errorf("the same report again: %v, %d events after %d", err, env.State.Now().Events.Len(), events)
	}

	_, err = env.call(t, h, n.cert, "report", report(&command.StartBackup{ID: "b1", Attempt: 1}), nil)
	if err == nil || err.Code != fsm.Conflict {
		t.Errorf("a report on the run of another node: %v", err)
	}
	status, err := env.call(t, h, n.cert, "report", report(&command.UpdateUser{ID: "u-admin"}), nil)
	switch {
	case err == nil:
		t.Error("a node that changes a user: err is nil, want a value")
	case err.Code != fsm.Denied:
		t.Errorf("a node that changes a user: err.Code = %q, want %q", err.Code, fsm.Denied)
	case status != 403:
		t.Errorf("a node that changes a user: status = %v, want 403", status)
	}

	forged := fsm.Certificate{ID: "forged", Node: "n9", Roles: []string{fsm.RoleManager}}
	status, err = env.call(t, h, n.cert, "report", report(&command.IssueCertificate{Certificate: forged}), nil)
	if status != 403 {
		t.Errorf("a node that issues itself a certificate: got %v, want status 403", err)
	}

	status, err = env.call(t, h, n.cert, "progress", []fsm.Progress{
		{
			Run:     "b9",
			Node:    "n1",
			Attempt: 1,
			Files:   3,
		},
		{Run: "b1", Attempt: 1, Files: 9},
	}, nil)
	if status != http.StatusNoContent {
		t.Errorf("progress: got %d %v, want status %v", status, err, http.StatusNoContent)
	}

	switch {
	case len(env.runs) != 1:
		t.Errorf("env.runs = %+v, want a length of 1", env.runs)
	case env.runs[0].Node != "n9":
		t.Errorf("env.runs[0].Node = %q, want n9", env.runs[0].Node)
	case env.runs[0].Files != 3:
		t.Errorf("env.runs[0].Files = %v, want 3", env.runs[0].Files)
	case len(env.seen) != 1:
		t.Errorf("env.seen = %q, want a length of 1", env.seen)
	case env.seen[0] != "n9":
		t.Errorf("env.seen[0] = %q, want n9", env.seen[0])
	}

	var fresh renewResponse
	if _, err := env.call(t, h, n.cert, "renew", renewRequest{n.csr}, &fresh); err != nil {
		t.Fatal(err)
	}

	next := pkitest.Leaf(t, fresh.Certificate)
	id, parseErr := pki.IdentityOf(next)
	if parseErr != nil || id.ID != "n9" {
		t.Errorf("renewed identity: got %+v, %v; want node n9", id, parseErr)
	}
	if next.SerialNumber.Cmp(n.cert.SerialNumber) == 0 {
		t.Errorf("got the old serial number %v, want a new one", next.SerialNumber)
	}
	if row, _ := env.State.Now().Nodes.Get("n9"); row.Certificate != next.SerialNumber.Text(16) {
		t.Errorf("the node's certificate is %s", row.Certificate)
	}
	if _, err := env.call(t, h, other.cert, "orders", ordersRequest{}, nil); err != nil {
		t.Errorf("another node: got %v, want nil", err)
	}
}

func TestRefusedCalls(t *testing.T) {
	env := newTestEnv(t)
	h := env.api.Handler()
	n := env.join(t, "n9", fsm.RoleBackupManager)

	if status, err := env.call(t, h, nil, "orders", ordersRequest{}, nil); status != 401 {
		t.Errorf("without a certificate: got %d %v, want status 401", status, err)
	}
	foreign, err := pki.NewCA("another", env.Clock())
	if err != nil {
		t.Fatal(err)
	}

	text, err := foreign.Sign(
		n.csr,
		pki.Identity{Cluster: "another", Kind: pki.Agent, ID: "n9"},
		nil,
		env.Clock(),
		pki.AgentLifetime,
	)
	if err != nil {
		t.Fatal(err)
	}
	if status, err := env.call(t, h, pkitest.Leaf(t, text), "orders", ordersRequest{}, nil); status != 401 {
		t.Errorf("of another cluster: got %d %v, want status 401", status, err)
	}
	if status, err := env.call(t, h, n.cert, "report", "nonsense", nil); status != 422 {
		t.Errorf("nonsense: got %d %v, want status 422", status, err)
	}
	if status, err := env.call(t, h, n.cert, "report", reportRequest{fsm.Entry{Kind: "moon.walk"}},
		nil); status != 422 {
		t.Errorf("an unknown kind: got %d %v, want status 422", status, err)
	}

	env.Must(t, "user:admin", &command.RevokeCertificate{ID: n.cert.SerialNumber.Text(16)})
	if status, err := env.call(t, h, n.cert, "orders", ordersRequest{}, nil); status != 403 {
		t.Errorf("with a revoked certificate: got %d %v, want status 403", status, err)
	}

	env.Must(t, "user:admin", &command.RemoveNode{ID: "n9", Force: true})
	if status, err := env.call(t, h, n.cert, "orders", ordersRequest{}, nil); status != 403 {
		t.Errorf("of a removed node: got %d %v, want status 403", status, err)
	}
}

// A request for orders is held for three seconds, or longer if the node says that it can wait.
func TestWaitForOrders(t *testing.T) {
	env := newTestEnv(t)
	n := env.join(t, "n9", fsm.RoleBackupManager)
	for _, tt := range []struct {
		prefer string
		want   time.Duration
	}{
		{"", 3 * time.Second}, {"wait=15", 15 * time.Second}, {"wait=1", 3 * time.Second}, {"wait=-5", 3 * time.Second},
		{"wait=86400", 30 * time.Second}, {"wait=soon", 3 * time.Second}, {"respond-async", 3 * time.Second},
	} {
		prefers := http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			r.Header.Set("Prefer", tt.prefer)
			env.api.Handler().ServeHTTP(rw, r)
		})
		if _, err := env.call(t, prefers, n.cert, "orders", ordersRequest{}, nil); err != nil {
			t.Fatal(err)
		}
		if got := env.waited[len(env.waited)-1]; got != tt.want {
			t.Errorf("Prefer: %s: held for %v, want %v", tt.prefer, got, tt.want)
		}
	}
}
