package placement_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

// enrol lets a machine join as the agent of a client.
func (env *lab) enrol(id, client string) {
	env.t.Helper()
	roles := []string{fsm.RoleClient}
	env.do("user:op", &command.CreateToken{
		ID:        id,
		Kind:      fsm.JoinToken,
		Hash:      []byte(id),
		Roles:     roles,
		Uses:      1,
		TTL:       time.Hour,
		Enrolment: &fsm.Enrolment{Client: client},
	})

	env.do("system:join", &command.JoinNode{
		Token:  id,
		Secret: []byte(id),
		Key:    []byte(id),
		Node: fsm.NewNode{
			ID:          id,
			Name:        id,
			Roles:       roles,
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-" + id},
	})
}

func TestRestoreNode(t *testing.T) {
	env := newLab(t)
	remove := func(id string) { env.do("user:op", &command.RemoveNode{ID: id, Force: true}) }
	expect := func(wanted, node, advice string) {
		t.Helper()
		b, _ := env.state.Now().Backups.Get("done")
		got, err := placement.RestoreNode(env.state.Now(), b, wanted, true)
		if got != node || err != nil && !strings.Contains(err.Error(), advice) {
			t.Errorf("got %q, %v; want %q, %s", got, err, node, advice)
		}
	}

	expect("", "b1", "")
	remove("b1")
	expect("", "b2", "")
	remove("b2")
	expect("", "", "such as s2")

	env.enrol("old", "c1")
	remove("old")
	expect("", "", "bcm client enroll web), or restore to a folder of a backup manager, such as s2")
	env.enrol("new", "c1")
	expect("", "new", "")

	env.enrol("other", "c2")
	expect("other", "", "enroll web), download the files (bcm backup download), or restore")
}
