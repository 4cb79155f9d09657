package command_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

// A node whose certificate has expired can join again with a new token. It shows its old
// key and keeps its settings. With another key, it would be another node.
func TestNodeJoinsAgain(t *testing.T) {
	env := fsmtest.New(t)
	join := func(token, key, certificate string, roles ...string) error {
		_, err := env.Try("system:join", &command.JoinNode{
			Token:  token,
			Secret: []byte(token),
			Key:    []byte(key),
			Node: fsm.NewNode{
				ID:        "n1",
				Name:      "backup-1",
				Roles:     roles,
				Slots:     7,
				Addresses: fsm.Addresses{Storage: certificate},
			},
			Certificate: fsm.Certificate{ID: certificate, Key: []byte(key), NotAfter: 5},
		})

		return err
	}

	for _, id := range []string{"t1", "t2"} {
		env.MustApply("system:test", &command.CreateToken{
			ID:    id,
			Kind:  fsm.JoinToken,
			Hash:  []byte(id),
			Roles: []string{fsm.RoleBackupManager, fsm.RoleStorage},
			Uses:  2,
			TTL:   time.Hour,
		})
	}

	if err := join("t1", "key", "c1", fsm.RoleBackupManager); err != nil {
		t.Fatal(err)
	}

	for name, err := range map[string]error{
		string(fsm.Conflict): join("t2", "other", "c2", fsm.RoleBackupManager),
		string(fsm.Denied):   join("t2", "key", "c2", fsm.RoleStorage),
	} {
		if string(fsm.CodeOf(err)) != name {
			t.Errorf("want %s, got %v", name, err)
		}
	}

	if err := join("t2", "key", "c3", fsm.RoleBackupManager); err != nil {
		t.Fatal(err)
	}

	v := env.View()
	n, ok := v.Nodes.Get("n1")
	switch {
	case !ok:
		t.Error("v.Nodes.Get(n1) finds nothing")
	case n.Certificate != "c3":
		t.Errorf("n.Certificate = %q, want c3", n.Certificate)
	case n.Slots != 7:
		t.Errorf("n.Slots = %v, want 7", n.Slots)
	case n.Addresses.Storage != "c3":
		t.Errorf("n.Addresses.Storage = %q, want c3", n.Addresses.Storage)
	case v.Nodes.Len() != 1:
		t.Errorf("v.Nodes.Len() = %v, want 1", v.Nodes.Len())
	}

	c, ok := v.Certificates.Get("c3")
	if !ok || c.Node != "n1" {
		t.Errorf("certificate %+v", c)
	}
	token, ok := v.Tokens.Get("t2")
	if !ok || token.Used != 1 {
		t.Errorf("token %+v", token)
	}
}

// A new manager can take over the name of one that is offline, but not of any other node.
func TestManagerNameIsTakenOver(t *testing.T) {
	env := fsmtest.New(t)
	join := func(id, name, role, replaces string) error {
		_, err := env.Try("system:join", &command.JoinNode{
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
				ID:       "c-" + id,
				Key:      []byte(id),
				NotAfter: table.At(time.Unix(2_000_000, 0)),
			},
		})

		return err
	}

	env.MustApply("system:test", &command.CreateToken{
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
		env.MustApply("plan:members", &command.MarkNode{ID: id, From: fsm.Joining, To: fsm.Online})
	}

	if err := join("m4", "manager-m3", fsm.RoleManager, "m3"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("one that is online was replaced: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("plan:members", &command.MarkNode{ID: "m3", From: fsm.Online, To: fsm.Offline})
	if err := join("s1", "manager-m3", fsm.RoleStorage, "m3"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a storage took the name of a manager: got %v, want the code %q", err, fsm.Conflict)
	}
	if err := join("m4", "manager-m3", fsm.RoleManager, "m3"); err != nil {
		t.Fatal(err)
	}

	v := env.View()
	n, ok := v.Nodes.Get("m4")
	switch {
	case !ok:
		t.Error("v.Nodes.Get(m4) finds nothing")
	case n.Name != "manager-m3":
		t.Errorf("n.Name = %q, want manager-m3", n.Name)
	case v.Nodes.Len() != 3:
		t.Errorf("v.Nodes.Len() = %v, want 3", v.Nodes.Len())
	}
	if _, ok := v.Nodes.Get("m3"); ok {
		t.Error("the lost one is still there")
	}

	c, ok := v.Certificates.Get("c-m3")
	if !ok || c.RevokedAt == 0 {
		t.Error("the certificate of the lost one is still good")
	}
}

// All certificates of a removed node are revoked and no longer accepted.
func TestRemovedNodeIsNotAdmitted(t *testing.T) {
	env := fsmtest.Populated(t)
	for i := range 40 { // enough to change the index while it is being walked
		id := fmt.Sprint("c", i)
		env.MustApply("node:b1", &command.IssueCertificate{
			Certificate: fsm.Certificate{
				ID:       id,
				Node:     "b1",
				NotAfter: fsmtest.StartTime.Add(time.Hour),
			},
		})
	}

	if err := env.View().CheckNodeCertificate("b1", "c0"); err != nil {
		t.Error(err)
	}

	env.MustApply("user:root", &command.RemoveNode{ID: "b1", Force: true})
	n := 0
	for c := range env.View().Certificates.By("node", "b1") {
		n++
		if c.RevokedAt == 0 {
			t.Errorf("certificate %s is not revoked", c.ID)
		}
	}

	if n != 41 {
		t.Errorf("%d certificates", n)
	}
	if err := env.View().CheckNodeCertificate("b1", "c0"); fsm.CodeOf(err) != fsm.Denied {
		t.Error(err)
	}

	fsmtest.CheckInvariants(env)
}

// A token admits as many keys as it allows. A repeated request with the same key does not
// count.
func TestJoinTwice(t *testing.T) {
	env := fsmtest.Populated(t)
	first, err := env.Try("system:join", env.Joining("n8", "jt", "jt-hash", fsm.RoleBackupManager))
	if err != nil {
		t.Fatal(err)
	}

	again := env.Joining("n8", "jt", "jt-hash", fsm.RoleBackupManager)
	again.Certificate.ID = "another"
	second, err := env.Try("system:join", again)
	switch {
	case err != nil:
		t.Errorf("got %v, want no error", err)
	case first.ID != second.ID:
		t.Errorf("first.ID = %q, want %q", first.ID, second.ID)
	case first.ID != "cert-n8":
		t.Errorf("first.ID = %q, want cert-n8", first.ID)
	}

	_, err = env.Try("system:join", env.Joining("n9", "jt", "jt-hash", fsm.RoleBackupManager))
	if fsm.CodeOf(err) != fsm.Unauthorized {
		t.Errorf("a token used up: got %v, want the code %q", err, fsm.Unauthorized)
	}

	fsmtest.CheckInvariants(env)
}
