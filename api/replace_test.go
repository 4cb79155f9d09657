package api

import (
	"strings"
	"testing"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/command"
)

// A new manager may take the name of a lost one that was removed from the Raft cluster. In all
// other cases, the error says what to do.
func TestReplaceLostManager(t *testing.T) {
	w := newPopulatedEnv(t)
	w.Admit(t, "m9", "manager-9", fsm.RoleManager)
	refused := func(name, part string) {
		t.Helper()
		n := newNewcomer(t, w.joinToken(t, "1", `["cluster-manager"]`), "m10", fsm.RoleManager)
		n.Node.Name = name
		p := problemIn(t, w.ask(t, "POST", "/v1/join", n.body(t)))
		if p.Status != 409 || !strings.Contains(p.Detail, part) {
			t.Errorf("%s: %+v", name, p)
		}
	}

	refused("manager-9", "is online")
	refused("storage-1", "not a manager")
	w.Must(t, "plan:members", &command.MarkNode{ID: "m9", From: fsm.Online, To: fsm.Offline})
	group := w.status
	w.status.Members = append(w.status.Members, backend.Member{ID: "m9", Name: "manager-9", Voter: true})
	refused("manager-9", "bcm operator raft remove-peer manager-9")
	w.status = group
	refused("manager-9", "bcm node remove manager-9") // as long as there may be managers with an older version
	w.Must(t, "plan:members", &fsm.RaiseVersion{To: 2})
	n := newNewcomer(t, w.joinToken(t, "1", `["cluster-manager"]`), "m10", fsm.RoleManager)
	n.Node.Name = "manager-9"
	w.want(t, 200, "POST", "/v1/join", n.body(t))

	if _, ok := w.State.Now().Nodes.Get("m9"); ok {
		t.Error("the lost manager is still there")
	}
}
