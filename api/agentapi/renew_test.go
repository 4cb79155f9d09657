package agentapi

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// A node that was away for longer than its certificate was valid renews it with its old key, as
// long as it is a member and its certificate was not revoked.
func TestLateRenewal(t *testing.T) {
	env := newTestEnv(t)
	n := env.join(t, "n9", fsm.RoleBackupManager)
	renew := func(csr []byte) (out renewResponse, refused *fsm.Error) {
		t.Helper()
		_, refused = env.call(t, env.api.LateRenewals(), n.cert, "renew", renewRequest{csr}, &out)
		return out, refused
	}

	env.Tick(14 * 24 * time.Hour)
	got, refused := renew(n.csr)
	if refused != nil {
		t.Fatal(refused)
	}

	next := pkitest.Leaf(t, got.Certificate)
	id, err := pki.IdentityOf(next)
	switch {
	case err != nil:
		t.Errorf("got %v, want no error", err)
	case id.ID != "n9":
		t.Errorf("id.ID = %q, want n9", id.ID)
	case !next.NotAfter.After(env.Clock()):
		t.Error("next.NotAfter.After(env.Clock()) = false, want true")
	}

	recorded := func(e *fsm.Event) bool { return e.Action == "certificate.issue" && e.By == lateRenewalActor }
	if !slices.ContainsFunc(slices.Collect(env.State.Now().Events.All()), recorded) {
		t.Error("the audit trail does not have it")
	}
	if _, refused = renew(n.csr); refused != nil {
		t.Errorf("again, because the answer was lost: got %v, want nil", refused)
	}

	denied := func(name string, csr []byte, part string) {
		t.Helper()
		_, refused := renew(csr)
		switch {
		case refused == nil:
			t.Errorf("%s: refused is nil, want a value", name)
		case refused.Code != fsm.Denied:
			t.Errorf("%s: refused.Code = %q, want %q", name, refused.Code, fsm.Denied)
		case !strings.Contains(refused.Message, part):
			t.Errorf("%s: refused.Message = %q, want it to contain %q", name, refused.Message, part)
		}
	}

	_, other := pkitest.Request(t)
	denied("for another key", other, "its own key")
	env.api.LateRenewalLimit = 7 * 24 * time.Hour
	denied("after the configured time", n.csr, "168h0m0s after its end")
	env.api.LateRenewalLimit = 0
	row, _ := env.State.Now().Nodes.Get("n9")
	env.Must(t, "user:admin", &command.RevokeCertificate{ID: row.Certificate})
	denied("after its newest certificate was revoked", n.csr, "bcm token create")
	env.Must(t, "user:admin", &command.RemoveNode{ID: "n9", Force: true})
	denied("of a removed node", n.csr, "bcm token create")
}
