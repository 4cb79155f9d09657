package machine

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// A node whose certificate has expired can join again with a new token. It shows its old
// key and keeps its settings. With another key, it would be another node.
func TestNodeJoinsAgain(t *testing.T) {
	l := newTestEnv(t)
	join := func(token, key, certificate string, roles ...string) error {
		_, err := l.try("system:join", &command.JoinNode{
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
			Certificate: fsm.Certificate{Meta: table.Meta{ID: certificate}, Key: []byte(key), NotAfter: 5},
		})

		return err
	}

	for _, id := range []string{"t1", "t2"} {
		l.mustApply("system:test", &command.CreateToken{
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

	v := l.view()
	n, ok := v.Nodes.Get("n1")
	if !ok || n.Certificate != "c3" || n.Slots != 7 || n.Addresses.Storage != "c3" || v.Nodes.Len() != 1 {
		t.Errorf("%+v", n)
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
