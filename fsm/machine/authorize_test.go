package machine_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// Each command refuses the authors that the list of commands does not allow. The commands
// in this test have no content.
func TestAuthorization(t *testing.T) {
	env := fsmtest.Populated(t)
	refused := func(by string, k fsm.CommandKind) bool {
		_, err := env.Try(by, k.New())
		return fsm.CodeOf(err) == fsm.Denied
	}
	for _, k := range machine.Kinds {
		for _, class := range []string{"node", "plan", "system"} {
			by := class + ":b1"
			allowed := slices.Contains(strings.Fields(k.Authors), class)
			if !allowed && !refused(by, k) {
				t.Errorf("%s may do %s", by, k.Name)
			}
		}

		for _, by := range []string{"user:off", "user:ghost", "node:ghost", "", "king:x", "user:"} {
			if !refused(by, k) {
				t.Errorf("%q may do %s", by, k.Name)
			}
		}

		for _, name := range []string{"aud", "night"} {
			if k.Name == "server.call" {
				continue // their rights there depend on the server's account for their group
			}
			if k.Right != fsm.SelfRight && !refused("user:"+name, k) {
				t.Errorf("%s, who may only look, may do %s", name, k.Name)
			}
		}

		if k.Right == "" && !refused("user:root", k) {
			t.Errorf("a user may do %s", k.Name)
		}
	}

	fsmtest.CheckInvariants(env)
}

// Each name and each type is in the list once and has an existing version. Every field has
// a name in the log.
func TestKinds(t *testing.T) {
	if len(machine.KindsByName) != len(machine.Kinds) || len(machine.KindsByType) != len(machine.Kinds) {
		t.Error("the list of commands has a name or a type twice")
	}

	for _, k := range machine.Kinds {
		if k.Since < 1 || k.Since > fsm.Version {
			t.Errorf("%s was introduced by version %d, which does not exist", k.Name, k.Since)
		}
		cmd := k.New()
		if machine.KindOf(cmd) != k.Name || !machine.IsKnownKind(k.Name) {
			t.Errorf("%s is not found by its type or name", k.Name)
		}

		for _, field := range reflect.VisibleFields(reflect.TypeOf(cmd).Elem()) {
			if field.Tag.Get("cbor") == "" && !field.Anonymous {
				t.Errorf("%s: field %s has no name in the log", k.Name, field.Name)
			}
		}
	}

	if machine.KindOf(nil) != "" || machine.IsKnownKind("no.such") {
		t.Error("a kind that does not exist is known")
	}
}

// A right that was taken away is missing from the next entry on, even if the API has
// checked it before.
func TestRevokedRightsCountAtOnce(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:night", &command.ChangePassword{ID: "u-night", Password: "a"})
	env.MustApply("user:root", &command.UpdateUser{ID: "u-op", Groups: &[]string{fsm.Auditors}})
	_, err := env.Try("user:op", &command.CreateSchedule{ID: "s", Name: "s", Cron: "@daily"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("a right that was taken away: got %v, want the code %q", err, fsm.Denied)
	}

	env.MustApply("user:root", &command.UpdateUser{ID: "u-night", Enabled: new(false)})
	_, err = env.Try("user:night", &command.ChangePassword{ID: "u-night", Password: "b"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("a user who was disabled: got %v, want the code %q", err, fsm.Denied)
	}
}

func TestAccess(t *testing.T) {
	v := fsmtest.Populated(t).View()
	for _, c := range []struct {
		user string
		may  []fsm.Right
		not  []fsm.Right
		rank int
	}{
		{user: "root", may: append(fsm.Rights(), fsm.AllRights, fsm.SelfRight), rank: 100},
		{
			user: "adm",
			may:  []fsm.Right{fsm.UsersWrite, fsm.BackupsDelete, fsm.EventsRead},
			not:  []fsm.Right{fsm.ClusterWrite, fsm.AllRights},
			rank: 80,
		},
		{
			user: "op",
			may:  []fsm.Right{fsm.DataWrite, fsm.NodesWrite, fsm.BackupsRestore},
			not:  []fsm.Right{fsm.UsersWrite, fsm.BackupsDelete, fsm.TokensWrite},
			rank: 60,
		},
		{
			user: "bu",
			may:  []fsm.Right{fsm.BackupsRun, fsm.DataRead},
			not:  []fsm.Right{fsm.BackupsRestore, fsm.DataWrite},
			rank: 40,
		},
		{
			user: "ru",
			may:  []fsm.Right{fsm.BackupsRestore},
			not:  []fsm.Right{fsm.BackupsRun},
			rank: 30,
		},
		{
			user: "aud",
			may:  []fsm.Right{fsm.EventsRead, fsm.TokensRead},
			not:  []fsm.Right{fsm.NodesWrite, fsm.BackupsRun},
			rank: 20,
		},
		{
			user: "night",
			may:  []fsm.Right{fsm.BackupsRead},
			not:  []fsm.Right{fsm.DataRead},
			rank: 10,
		},
		{user: "off", not: append(fsm.Rights(), fsm.SelfRight)},
	} {
		u, _ := v.Users.Find(c.user)
		a := v.Access(u)
		for _, r := range c.may {
			if !a.May(r) {
				t.Errorf("%s may not %s", c.user, r)
			}
		}

		for _, r := range c.not {
			if a.May(r) {
				t.Errorf("%s may %s", c.user, r)
			}
		}

		if a.Rank != c.rank {
			t.Errorf("%s has rank %d", c.user, a.Rank)
		}
	}
}

// The agent of a client tries every command that there is during a backup of its own, each at the
// moment when it was possible for its author. It changes nothing but what the log has about itself.
func TestAgentOfClientChangesNothingElse(t *testing.T) {
	whole := exhaustiveEnv(t)
	state := machine.New(hclog.NewNullLogger())
	tried := make(map[string]bool)
	for i, e := range whole.Log {
		cmd, err := machine.DecodeCommand(e)
		if err != nil {
			t.Fatal(err)
		}

		if i > 0 {
			env := &fsmtest.Env{
				T:     t,
				State: fsmtest.Fork(state.Now()),
				Log:   slices.Clip(whole.Log[:i]),
				Now:   e.At,
			}

			env.MustApply("system:test", fsmtest.Enrolling("spy", ""))
			env.MustApply("system:join", env.Joining("spy", "jt-spy", "spy", fsm.RoleClient))
			env.MustApply("plan:members", &command.MarkNode{
				ID:       "spy",
				From:     fsm.Joining,
				To:       fsm.Online,
				LastSeen: env.Now,
			})

			env.MustApply("plan:assign", &command.PutAssignment{Client: "c-spy", Managers: []string{"spy"}})
			env.MustApply("plan:schedule", &command.CreateBackup{
				ID:     "spying",
				Client: "spy",
				Source: &fsm.Source{Paths: []string{"/"}},
			})

			env.MustApply("plan:place", &command.AssignBackup{ID: "spying", From: fsm.Queued, Node: "spy"})
			env.MustApply("node:spy", &command.StartBackup{ID: "spying", Attempt: 1})
			before := fsmtest.Rows(env.View())
			_, err := env.Try("node:spy", cmd)

			changes := fsmtest.Difference(before, fsmtest.Rows(env.View()))
			if len(changes) > 0 || err == nil {
				t.Errorf("%s: %v, and changed %q", e.Kind, err, changes)
			}

			tried[e.Kind] = true
		}

		if _, err := state.Replay(uint64(i+1), e); err != nil {
			t.Fatal(err)
		}
	}

	for _, k := range machine.Kinds {
		if !tried[k.Name] && k.Name != "cluster.init" && !slices.Contains(onlyInOlderFormats, k.Name) {
			t.Errorf("%s was not tried", k.Name)
		}
	}
}
