package machine

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/command/tokencmd"
	"bcm/fsm/grid"
)

// A node whose certificate has expired can join again with a new token. It shows its old
// key and keeps its settings. With another key, it would be another node.
func TestNodeJoinsAgain(t *testing.T) {
	l := newTestEnv(t)
	join := func(token, key, certificate string, roles ...string) error {
		_, err := l.try("system:join", &gridcmd.JoinNode{
			Token:  token,
			Secret: []byte(token),
			Key:    []byte(key),
			Node: grid.NewNode{
				ID:        "n1",
				Name:      "backup-1",
				Roles:     roles,
				Slots:     7,
				Addresses: grid.Addresses{Storage: certificate},
			},
			Certificate: grid.Certificate{Meta: fsm.Meta{ID: certificate}, Key: []byte(key), NotAfter: 5},
		})

		return err
	}

	for _, id := range []string{"t1", "t2"} {
		l.mustApply("system:test", &tokencmd.CreateToken{
			ID:    id,
			Kind:  access.JoinToken,
			Hash:  []byte(id),
			Roles: []string{grid.RoleBackupManager, grid.RoleStorage},
			Uses:  2,
			TTL:   time.Hour,
		})
	}

	if err := join("t1", "key", "c1", grid.RoleBackupManager); err != nil {
		t.Fatal(err)
	}

	for name, err := range map[string]error{
		string(fsm.Conflict): join("t2", "other", "c2", grid.RoleBackupManager),
		string(fsm.Denied):   join("t2", "key", "c2", grid.RoleStorage),
	} {
		if string(fsm.CodeOf(err)) != name {
			t.Errorf("want %s, got %v", name, err)
		}
	}

	if err := join("t2", "key", "c3", grid.RoleBackupManager); err != nil {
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
