package accessapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// newApprovalEnv returns a populated env in which destructive changes need the approval of a
// second administrator, and that administrator's token.
func newApprovalEnv(t testing.TB) (env *resttest.Env, second string) {
	env = resttest.Populated(t)
	env.Must(t, "system:test", &command.CreateUser{
		ID:       "u-eve",
		Name:     "eve",
		Groups:   []string{fsm.Superusers},
		Password: resttest.AdminHash(),
	})

	required := true
	env.Must(t, "user:admin", &command.ChangeSettings{Approval: &required})
	return env, "Bearer " + env.SpeaksFor(t, "u-eve")
}

// A destructive change is not carried out until another user approves it. The response names
// the approval.
func TestChangeNeedsApproval(t *testing.T) {
	for _, c := range []struct{ name, method, path, body string }{
		{"a retention that keeps less", "PATCH", "/v1/tasks/files", `{"retention":{"daily":3}}`},
		{"the last good backup", "DELETE", "/v1/backups/b1", ""},
		{"a storage with data", "DELETE", "/v1/nodes/storage-1?force", ""},
		{"one person again", "PATCH", "/v1/settings", `{"approval":{"required":false}}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			env, second := newApprovalEnv(t)
			rec := env.Ask(t, c.method, c.path, c.body, problem.RequestHeader, "mine")
			id := rec.Header().Get(rest.ApprovalHeader)
			switch {
			case rec.Code != 202:
				t.Fatalf("status %d, want 202: %s", rec.Code, rec.Body)
			case id == "":
				t.Fatal("id is empty, want a value")
			case rec.Header().Get("Location") != "/v1/approvals/"+id:
				t.Fatalf("Location = %q, want %q", rec.Header().Get("Location"), "/v1/approvals/"+id)
			}

			again := env.Ask(t, c.method, c.path, c.body, problem.RequestHeader, "mine")
			if again.Code != 202 || again.Header().Get(rest.ApprovalHeader) != id {
				t.Errorf("repeated request: got %d %s, want status 202 and again.Header().Get(rest.ApprovalHeader) %q",
					again.Code, again.Body, id)
			}
			waiting := env.Want(t, 200, "GET", "/v1/approvals?status=pending", "")
			if waiting["total"].(float64) != 1 {
				t.Errorf("got %v, want waiting.total.(float64) 1", waiting)
			}

			alerts := env.Ask(t, "GET", "/v1/alerts", "").Body.String()
			if !strings.Contains(alerts, "approval_pending") {
				t.Errorf("no alert for the pending approval: got %s, want %q in it", alerts, "approval_pending")
			}
			if p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/approvals/"+id+"/grant", "")); p.Status != 403 {
				t.Errorf("approved by the same user: got %+v, want status 403", p)
			}

			out := env.Want(t, 200, "POST", "/v1/approvals/"+id+"/grant", "", "Authorization", second)
			switch {
			case out["status"] != "granted":
				t.Errorf("out.status = %v, want granted", out["status"])
			case out["decided_by"] != "user:eve":
				t.Errorf("out.decided_by = %v, want user:eve", out["decided_by"])
			case out["by"] != "user:admin":
				t.Errorf("out.by = %v, want user:admin", out["by"])
			}
			p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/approvals/"+id+"/grant", "", "Authorization", second))
			if p.Status != 409 {
				t.Errorf("approved twice: got %+v, want status 409", p)
			}
			if p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/approvals/nope", "")); p.Status != 404 {
				t.Errorf("got %+v, want status 404", p)
			}
		})
	}
}

func TestDeniedAndExpiredApprovals(t *testing.T) {
	env, second := newApprovalEnv(t)
	id := env.Ask(t, "DELETE", "/v1/backups/b1", "").Header().Get(rest.ApprovalHeader)
	out := env.Want(t, 200, "POST", "/v1/approvals/"+id+"/deny", "", "Authorization", second)
	b, _ := env.State.Now().Backups.Get("b1")
	if out["status"] != "denied" || b.Status != fsm.Succeeded {
		t.Errorf("after the denial: %v, the backup is %s", out, b.Status)
	}

	env.Ask(t, "DELETE", "/v1/backups/b1", "")
	env.Tick(25 * time.Hour)
	if out := env.Want(t, 200, "GET", "/v1/approvals?status=expired", ""); out["total"].(float64) != 1 {
		t.Errorf("the approval has not expired after a day: got %v, want out.total.(float64) 1", out)
	}
}

func TestEqualRequestsShareAnApproval(t *testing.T) {
	env, _ := newApprovalEnv(t)

	first := env.Want(t, 202, "DELETE", "/v1/backups/b1", "")
	if second := env.Want(t, 202, "DELETE", "/v1/backups/b1", ""); second["id"] != first["id"] {
		t.Errorf("got the approvals %v and %v, want one", first["id"], second["id"])
	}
}

func TestApprovalSaysWhoCanDecide(t *testing.T) {
	env, second := newApprovalEnv(t)
	env.Must(t, "system:test", &command.CreateUser{ID: "u-otto", Name: "otto", Groups: []string{"Auditors"}})
	path := fmt.Sprint("/v1/approvals/", env.Want(t, 202, "DELETE", "/v1/backups/b1", "")["id"])

	for name, c := range map[string]struct {
		headers           []string
		mayGrant, mayDeny bool
	}{
		"its author": {mayDeny: true},
		"another":    {headers: []string{"Authorization", second}, mayGrant: true, mayDeny: true},
		"an auditor": {headers: []string{"Authorization", "Bearer " + env.SpeaksFor(t, "u-otto")}},
	} {
		got := env.Want(t, 200, "GET", path, "", c.headers...)
		if (got["cannot_grant"] == nil) != c.mayGrant || (got["cannot_deny"] == nil) != c.mayDeny {
			t.Errorf("%s: got %v, want may grant %v and may deny %v", name, got, c.mayGrant, c.mayDeny)
		}
	}

	env.Mentions(t, path, `"status":"pending"`, true)
	env.Mentions(t, "/v1/events?result=denied", "approval.", false)
}
