package machine_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func lastingToken(id string, roles ...string) *command.CreateToken {
	return &command.CreateToken{
		ID:       id,
		Kind:     fsm.JoinToken,
		Hash:     []byte(id),
		Roles:    roles,
		ProofKey: []byte("sealed"),
	}
}

func joinBySecret(token, id, name, role string) *command.JoinNode {
	key := token + id + name
	c := &command.JoinNode{Token: token, Secret: []byte(token), Key: []byte(key)}
	c.Node = fsm.NewNode{ID: id, Name: name, Roles: []string{role}}
	c.Node.Understands, c.Certificate.ID = fsm.Version, key

	if role == fsm.RoleClient {
		repository := fsm.NewRepository{ID: "r-" + id, Password: []byte("sealed")}
		c.Enrolment = &fsm.Enrolment{New: &fsm.NewClient{ID: "c-" + id, Name: name, Repository: repository}}
	}

	return c
}

func init() {
	addGoldenStep("with a secret, a client joins", func(env *fsmtest.Env) {
		env.MustApply("user:root", lastingToken("lasting", fsm.RoleClient, fsm.RoleStorage))
		env.MustApply("system:join", joinBySecret("lasting", "n-kiosk", "kiosk", fsm.RoleClient))
		env.MustApply("user:root", fsmtest.Enrolling("till", "")) // the later rotation of the CA revokes it
	})
}

func init() {
	addGoldenStep("with a taken name, a machine is noticed", func(env *fsmtest.Env) {
		env.MustApply("system:join", &command.SetNotice{ID: "m1", Kind: fsm.NoticeNamesake, Detail: "10.0.0.9"})
	})
}

func TestSecretAdmitsHostOfClient(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("system:test", lastingToken("a", fsm.RoleClient, fsm.RoleBackupManager))
	client := env.View().Clients.First()

	if _, err := env.Try("system:join", joinBySecret("a", "new", client.Name, fsm.RoleClient)); err == nil {
		t.Error("a newcomer became the agent of an existing client")
	}

	env.MustApply("system:join", joinBySecret("a", "new", client.Name, fsm.RoleBackupManager))
	if after, _ := env.View().Clients.Get(client.ID); after.Index != client.Index {
		t.Errorf("the client has changed: %+v", after)
	}
}

func TestSecretAdmitsOnlyNewNodes(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("system:test", lastingToken("a", fsm.RoleClient, fsm.RoleStorage), lastingToken("m", fsm.RoleManager))

	storage, manager := joinBySecret("a", "n1", "shelf", fsm.RoleStorage), joinBySecret("m", "n3", "m", fsm.RoleManager)
	env.MustApply("system:join", storage, storage, manager, manager, joinBySecret("a", "n2", "kiosk", fsm.RoleClient))
	env.MustApply("user:root", &command.RemoveNode{ID: "n2", Force: true})
	env.MustApply("plan:members", &command.MarkNode{
		ID:       "n3",
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: env.Now,
	})

	env.MustApply("user:root", fsmtest.Enrolling("till", ""))

	for _, c := range []struct {
		join *command.JoinNode
		want string
	}{
		{joinBySecret("a", "new", "new", fsm.RoleManager), "is not one of"},
		{joinBySecret("a", "new", "shelf", fsm.RoleStorage), "node shelf exists"},
		{joinBySecret("a", "new", "SHELF", fsm.RoleClient), "node SHELF exists"},
		{joinBySecret("a", "shelf", "new", fsm.RoleStorage), "node shelf exists"},
		{joinBySecret("a", "new", "Kiosk", fsm.RoleClient), "client Kiosk exists"},
		{joinBySecret("a", "new", "kiosk", fsm.RoleStorage), "client kiosk exists"},
		{joinBySecret("a", "n1", "new", fsm.RoleStorage), "has joined before"},
		{joinBySecret("a", "n2", "new", fsm.RoleStorage), "has joined before"},
		{joinBySecret("a", "new", "Till", fsm.RoleClient), "client Till is being enrolled"},
		{manager, "has lost a part of its files"},
	} {
		if _, err := env.Try("system:join", c.join); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v, want %q", c.join.Node, err, c.want)
		}
	}

	// A surviving manager knows of all revocations, but a copy of the state doesn't.
	for _, rebuilt := range []*fsm.Certificate{nil, {ID: "rebuilt"}} {
		v, err := env.State.Recover(machine.Recovery{Manager: "n3", Certificate: rebuilt, At: env.Now})
		if err != nil {
			t.Fatal(err)
		}
		if token, _ := v.Tokens.Get("a"); token.Revoked != (rebuilt != nil) {
			t.Errorf("rebuilt with %v: got revoked %v", rebuilt, token.Revoked)
		}
	}
}
