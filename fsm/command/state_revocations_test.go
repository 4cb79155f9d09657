package command_test

import (
	"bytes"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestRestoreKeepsRevocations(t *testing.T) {
	for name, end := range map[string]fsm.Command{
		"a revoked token":   &command.RevokeToken{ID: "script"},
		"a disabled user":   &command.UpdateUser{ID: "zoe", Enabled: new(false)},
		"a removed user":    &command.RemoveUser{ID: "zoe"},
		"a withdrawn group": &command.UpdateUser{ID: "zoe", Groups: &[]string{"Auditors"}},
		"a disabled group":  &command.UpdateGroup{ID: "desk", Enabled: new(false)},
		"a removed group":   &command.RemoveGroup{ID: "desk"},
		"a withdrawn right": &command.UpdateGroup{ID: "desk", Rights: &[]fsm.Right{fsm.DataRead}},
		"a new access list": &command.PutACL{Noun: "clients", Object: "c1", Groups: []string{"Auditors"}},
		"nothing":           &command.UpdateUser{ID: "zoe", FullName: new("Zoe")},
	} {
		env, hash := fsmtest.Populated(t), bytes.Repeat([]byte{7}, 32)
		root, _ := env.View().Users.Named("root")
		tooOld, tooOldSum := fsmtest.SnapshotPieces(t, env.View(), 1<<20)
		env.MustApply("user:root",
			&command.CreateGroup{ID: "desk", Name: "Desk", Rights: []fsm.Right{fsm.DataRead, fsm.BackupsRun}},
			&command.CreateUser{
				ID:       "zoe",
				Name:     "zoe",
				Groups:   []string{"Desk"},
				Password: root.Password,
			},
			&command.CreateToken{
				ID:   "script",
				Kind: fsm.APIToken,
				User: "zoe",
				Hash: hash,
			})

		pieces, sum := fsmtest.SnapshotPieces(t, env.View(), 1<<20)
		if name == "a removed group" {
			env.MustApply("user:root", &command.UpdateUser{ID: "zoe", Groups: &[]string{}})
		}

		env.MustApply("user:root", end)

		for _, upload := range []string{"first", "second", "third"} {
			if upload == "third" && name != "nothing" {
				env.Stage("old", tooOld)
				env.MustApply("system:restore", &command.ReplaceState{Upload: "old", Sum: tooOldSum})
			}

			env.Stage(upload, pieces)
			env.MustApply("system:restore", &command.ReplaceState{Upload: upload, Sum: sum})

			_, u, err := command.Authenticate(env.View(), hash, env.Now)
			works := err == nil && env.View().Access(u).May(fsm.BackupsRun) &&
				env.View().BlockingACL(u, fsm.ObjectRef{Noun: "clients", ID: "c1"}) == nil
			if works != (name == "nothing") {
				t.Errorf("%s, after the %s restore: got works=%v", name, upload, works)
			}
		}
	}
}

func TestRestoreLeavesASuperuser(t *testing.T) {
	env := fsmtest.Populated(t)
	pieces, sum := fsmtest.SnapshotPieces(t, env.View(), 1<<20)

	root, _ := env.View().Users.Named("root")
	env.MustApply("user:root", &command.CreateUser{
		ID:       "heir",
		Name:     "heir",
		Groups:   []string{fsm.Superusers},
		Password: root.Password,
	})
	for u := range env.View().Users.By("group", fsm.SuperusersID) {
		if u.ID != "heir" {
			env.MustApply("user:heir", &command.RemoveUser{ID: u.ID})
		}
	}

	env.Stage("up", pieces)
	env.MustApply("system:restore", &command.ReplaceState{Upload: "up", Sum: sum})
	env.Expect("user:root", &command.RemoveUser{ID: "heir"}, fsm.Denied, "")
	env.MustApply("user:heir", &command.UpdateUser{ID: root.ID, Enabled: new(true)})
}

func TestRestoreKeepsLabelsAndSettingsThatLimit(t *testing.T) {
	env, lab := fsmtest.Populated(t), map[string]string{"team": "lab"}
	provider := func(factor string) fsm.Command {
		settings := fsm.ProviderSettings{Issuer: "https://a", ClientID: "b", Factors: []string{factor}}
		old, _ := env.View().Providers.Get("sso")

		return &command.PutProvider{
			ID:       "sso",
			IfIndex:  fsm.ValueOf(old).ChangedIndex,
			Name:     "sso",
			Settings: settings,
		}
	}

	env.MustApply("user:root", provider(fsm.AnyFactor), &command.UpdateClient{ID: "c1", Labels: &lab},
		&command.CreateGroup{ID: "desk", Name: "Desk", Limit: command.LimitChange{Labels: &lab}})
	pieces, sum := fsmtest.SnapshotPieces(t, env.View(), 1<<20)
	env.MustApply("user:root", provider("hwk"), &command.UpdateClient{ID: "c1", Labels: &map[string]string{}})

	env.Stage("up", pieces)
	env.MustApply("system:restore", &command.ReplaceState{Upload: "up", Sum: sum})

	c, _ := env.View().Clients.Get("c1")
	p, _ := env.View().Providers.Get("sso")
	if len(c.Labels) > 0 || p.Factors[0] != "hwk" {
		t.Errorf("got the labels %v and the factors %v, want none and hwk", c.Labels, p.Factors)
	}
}

func TestRestoreKeepsASuspension(t *testing.T) {
	env := fsmtest.Populated(t)
	saved := env.View()

	state := saved.Fork()
	tx := state.Begin(saved.Index+1, 0, saved.At, "system:test")
	old, _ := tx.Users.Named("op")
	u := *old
	u.Suspended = &fsm.Suspension{}
	fsm.Put(tx, tx.Users, &u)
	state.Publish(tx.Index, 0, tx.At)

	v, err := command.TryRestore(state.Now(), saved, tx.At)
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := v.Users.Get(u.ID); got.IsActive() {
		t.Error("the user is active again")
	}
}
