package machine

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// A new manager can take over the name of one that is offline, but not of any other node.
func TestManagerNameIsTakenOver(t *testing.T) {
	l := newTestEnv(t)
	join := func(id, name, role, replaces string) error {
		_, err := l.try("system:join", &command.JoinNode{
			Token:    "t",
			Secret:   []byte("t"),
			Key:      []byte(id),
			Replaces: replaces,
			Node: fsm.NewNode{
				ID:          id,
				Name:        name,
				Roles:       []string{role},
				Understands: fsm.Version,
			},
			Certificate: fsm.Certificate{
				Meta:     table.Meta{ID: "c-" + id},
				Key:      []byte(id),
				NotAfter: table.At(time.Unix(2_000_000, 0)),
			},
		})

		return err
	}

	l.mustApply("system:test", &command.CreateToken{
		ID:    "t",
		Kind:  fsm.JoinToken,
		Hash:  []byte("t"),
		Roles: fsm.Roles()[:4],
		Uses:  9,
		TTL:   time.Hour,
	})

	for _, id := range []string{"m1", "m2", "m3"} {
		if err := join(id, "manager-"+id, fsm.RoleManager, ""); err != nil {
			t.Fatal(err)
		}
		l.mustApply("plan:members", &command.MarkNode{ID: id, From: fsm.Joining, To: fsm.Online})
	}

	if err := join("m4", "manager-m3", fsm.RoleManager, "m3"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("one that is online was replaced: %v", err)
	}

	l.mustApply("plan:members", &command.MarkNode{ID: "m3", From: fsm.Online, To: fsm.Offline})
	if err := join("s1", "manager-m3", fsm.RoleStorage, "m3"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a storage took the name of a manager: %v", err)
	}
	if err := join("m4", "manager-m3", fsm.RoleManager, "m3"); err != nil {
		t.Fatal(err)
	}

	v := l.view()
	n, ok := v.Nodes.Get("m4")
	if !ok || n.Name != "manager-m3" || v.Nodes.Len() != 3 {
		t.Errorf("%+v, %d nodes", n, v.Nodes.Len())
	}
	if _, ok := v.Nodes.Get("m3"); ok {
		t.Error("the lost one is still there")
	}

	c, ok := v.Certificates.Get("c-m3")
	if !ok || c.RevokedAt == 0 {
		t.Error("the certificate of the lost one is still good")
	}
}
