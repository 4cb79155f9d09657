package command_test

import (
	"fmt"
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// restoreTo restores a state, and checks that the dry run has foreseen the result.
func restoreTo(env *fsmtest.Env, saved *fsm.View) {
	env.T.Helper()
	pieces, sum := fsmtest.SnapshotPieces(env.T, saved, fsm.MaxPiece)
	env.Stage("up", pieces)
	present := env.View()
	env.MustApply("system:restore", &command.ReplaceState{Upload: "up", Sum: sum})
	fsmtest.CheckCoherent(env)

	tried, err := command.TryRestore(present, saved, env.View().At)
	if err != nil {
		env.T.Fatal(err)
	}

	for i, t := range env.View().List() {
		if t.Name() != tried.Events.Name() && t.Sum() != tried.List()[i].Sum() {
			env.T.Errorf("the dry run has other %s", t.Name())
		}
	}
}

// pendingWrites describes the steps that the server gets without a person's decision.
func pendingWrites(env *fsmtest.Env) (all []string) {
	for _, s := range sesamsync.Unheld(sesamsync.Compare(env.View().Tables, env.Server())) {
		all = append(all, fmt.Sprint(s.Do, " ", s.Kind, " ", s.Name))
	}
	return all
}

func changeAndSync(env *fsmtest.Env, cmds ...fsm.Command) {
	env.T.Helper()
	env.MustApply("user:root", cmds...)
	env.MustApply("node:m1", &command.ObserveServer{ID: "v1", Release: "5.2.0.3"})

	for range 3 {
		if len(pendingWrites(env)) > 0 {
			env.Sync(fmt.Sprint("sync-", env.View().Index))
		}
	}
}

func TestRestoreWritesOnlyWithdrawalsToServers(t *testing.T) {
	account := func(c command.AccountChange) fsm.Command {
		c.Server = "v1"
		return &command.UpdateUser{ID: "ada", Servers: &[]command.AccountChange{c}}
	}
	list := func(client string, users ...string) fsm.Command {
		return &command.PutACL{Noun: "clients", Object: client, Users: users}
	}
	pair := func(name string, local bool) fsm.Command {
		objects := []command.PairingTarget{{Server: "v1", Name: name}}
		return &command.PairObjects{Kind: fsm.ServerUser, Objects: objects, Local: local}
	}

	type changes = []fsm.Command
	operators := &[]string{fsm.Operators}
	promote := &command.UpdateUser{ID: "ada", Groups: operators}
	repository := fsm.NewRepository{ID: "db", Password: []byte("x")}
	client := &command.CreateClient{ID: "db", Name: "db9", Repository: repository}
	eve := restoreUser("eve")
	kim := &command.CreateUser{ID: "kim", Name: "kim", Password: "hash"}
	leave := func(id string) fsm.Command { return &command.UpdateUser{ID: id, Servers: &[]command.AccountChange{}} }

	for name, c := range map[string]struct {
		before, after changes
		want          []string
	}{
		"left the server":  {after: changes{leave("ada")}},
		"disabled account": {after: changes{account(command.AccountChange{Disabled: new(true)})}},
		"removed user":     {after: changes{&command.RemoveUser{ID: "ada"}}},
		"fewer own groups": {
			before: changes{promote},
			after:  changes{account(command.AccountChange{Groups: &[]string{}})},
		},
		"follows the user again": {
			before: changes{account(command.AccountChange{Groups: operators})},
			after:  changes{leave("ada"), account(command.AccountChange{})},
		},
		"more own groups": {
			after: changes{account(command.AccountChange{Groups: operators})},
			want:  []string{"change user ada"},
		},
		"created user":   {after: changes{eve}, want: []string{"disable user eve"}},
		"linked account": {before: changes{kim, leave("kim")}, after: changes{pair("kim", false)}},
		"local account":  {after: changes{pair("op", true)}},
		"shorter list": {
			before: changes{client, list("db9", "ada", "adm")},
			after:  changes{list("db9", "adm")},
		},
		"list of a later client": {after: changes{client, list("db9", "ada")}},
		"removed list": {
			before: changes{client, list("db9", "ada")},
			after:  changes{&command.RemoveACL{Noun: "clients", Object: "db9"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.WithServer(t)
			env.Observe(fsm.ServerClient, fsm.Observed{Name: "db9", Remote: "9"})
			env.Observe(fsm.ServerGroup, fsm.Observed{Name: "OPERATOR", Remote: "2", Facts: fsm.Facts{Enabled: true}})
			changeAndSync(env, &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)}, restoreUser("ada"))

			env.Observe(fsm.ServerUser, fsm.Observed{Name: "kim", Remote: "55", Facts: fsm.Facts{Enabled: true}})
			changeAndSync(env, c.before...)
			saved := env.View()
			changeAndSync(env, c.after...)
			differences := env.Steps()

			for range 2 {
				restoreTo(env, saved)
				if got := pendingWrites(env); !slices.Equal(got, c.want) {
					t.Fatalf("got %q, want %q", got, c.want)
				}

				held := fsm.Without(env.Steps(), differences)
				if (len(held) > len(c.want)) != (name == "removed list") {
					t.Fatalf("got the new differences %q", held)
				}
			}
		})
	}
}

func TestRestoreLeavesImportedAccountsAlone(t *testing.T) {
	env := fsmtest.WithServer(t)
	checkImportedAccountIsLeftAlone(t, env, env.View())
}

// checkImportedAccountIsLeftAlone takes the server over, changes one of its users, and restores an earlier state.
func checkImportedAccountIsLeftAlone(t *testing.T, env *fsmtest.Env, saved *fsm.View) {
	t.Helper()
	changeAndSync(env, &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: true})
	u, _ := env.View().Users.Named("local")
	changeAndSync(env, &command.UpdateUser{
		ID:       u.ID,
		Groups:   &[]string{fsm.Operators},
		Password: new("hash"),
		Secret:   []byte("sealed"),
	})
	restoreTo(env, saved)

	u, _ = env.View().Users.Named("local")
	if len(pendingWrites(env)) > 0 || len(u.Groups) > 0 || u.Password != fsm.NoPassword {
		t.Errorf("got %q and %+v, want no step and no access to the grid", pendingWrites(env), u)
	}
}

func TestRestoreKeepsAServerThatWasAddedAgain(t *testing.T) {
	for address, want := range map[string]int{"https://sesam-1:11401": 1, "https://other:11401": 2} {
		env := fsmtest.WithServer(t)
		saved := env.View()
		env.MustApply("user:root", &command.RemoveNode{ID: "v1", Force: true}, &command.AddServer{
			ID:          "v2",
			Name:        "sesam-1",
			Address:     address,
			Account:     "bcm",
			Password:    []byte("sealed"),
			Fingerprint: fsmtest.Fingerprint,
		})
		restoreTo(env, saved)

		v := env.View()
		if v.Servers.Len() != want || v.NodeName("v2") != "sesam-1" || v.Nodes.Count(table.NameIndex, "sesam-1") != 1 {
			t.Errorf("%s: got %d servers, want %d with distinct names", address, v.Servers.Len(), want)
		}
	}
}

func TestRebuildGivesNothingBackOnServers(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
	rebuilt := fsmtest.Fork(env.View())
	certificate := &fsm.Certificate{ID: "new"}

	v, err := rebuilt.Recover(machine.Recovery{Manager: "m1", Certificate: certificate, At: env.Now})
	if err != nil {
		t.Fatal(err)
	}

	tx := rebuilt.Begin(v.Index+1, 0, v.At, "node:m1")
	later := []fsm.Observed{{Name: "later", Remote: "77", Facts: fsm.Facts{Enabled: true}}}
	for _, report := range []fsm.Command{
		&command.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerUser,
			Objects: later,
			Gone:    []string{"ada"},
		},
		&command.ObserveServer{ID: "v1", Release: "5.2.0.3"},
	} {
		if _, err := report.Apply(tx); err != nil {
			t.Fatal(err)
		}
	}

	if steps := sesamsync.Unheld(sesamsync.Compare(tx.Tables, tx.Servers.First())); len(steps) > 0 {
		t.Errorf("the server gets: %s", fsm.SummariseSteps(steps))
	}
}
