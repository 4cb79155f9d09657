package machine

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Each command refuses the authors that the list of commands does not allow. The commands
// in this test have no content.
func TestAuthorization(t *testing.T) {
	l := populatedEnv(t)
	refused := func(by string, k fsm.CommandKind) bool {
		_, err := l.try(by, k.New())
		return fsm.CodeOf(err) == fsm.Denied
	}
	for _, k := range kinds {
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

	checkInvariants(l)
}

// Each name and each type is in the list once and has an existing version. Every field has
// a name in the log.
func TestKinds(t *testing.T) {
	if len(kindsByName) != len(kinds) || len(kindsByType) != len(kinds) {
		t.Error("the list of commands has a name or a type twice")
	}

	for _, k := range kinds {
		if k.Since < 1 || k.Since > fsm.Version {
			t.Errorf("%s was introduced by version %d, which does not exist", k.Name, k.Since)
		}
		cmd := k.New()
		if KindOf(cmd) != k.Name || !IsKnownKind(k.Name) {
			t.Errorf("%s is not found by its type or name", k.Name)
		}

		for field := range reflect.TypeOf(cmd).Elem().Fields() {
			if field.Tag.Get("cbor") == "" {
				t.Errorf("%s: field %s has no name in the log", k.Name, field.Name)
			}
		}
	}

	if KindOf(nil) != "" || IsKnownKind("no.such") {
		t.Error("a kind that does not exist is known")
	}
}

// A right that was taken away is missing from the next entry on, even if the API has
// checked it before.
func TestRevokedRightsCountAtOnce(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("user:night", &command.ChangePassword{ID: "u-night", Password: "a"})
	l.mustApply("user:root", &command.UpdateUser{ID: "u-op", Groups: &[]string{fsm.Auditors}})
	_, err := l.try("user:op", &command.CreateSchedule{ID: "s", Name: "s", Cron: "@daily"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("a right that was taken away: %v", err)
	}

	l.mustApply("user:root", &command.UpdateUser{ID: "u-night", Enabled: ptr(false)})
	_, err = l.try("user:night", &command.ChangePassword{ID: "u-night", Password: "b"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("a user who was disabled: %v", err)
	}
}

func TestAccess(t *testing.T) {
	v := populatedEnv(t).view()
	for _, c := range []struct {
		user string
		may  []fsm.Right
		not  []fsm.Right
		rank int
	}{
		{"root", append(fsm.Rights(), fsm.AllRights, fsm.SelfRight), nil, 100},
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
		{"ru", []fsm.Right{fsm.BackupsRestore}, []fsm.Right{fsm.BackupsRun}, 30},
		{
			user: "aud",
			may:  []fsm.Right{fsm.EventsRead, fsm.TokensRead},
			not:  []fsm.Right{fsm.NodesWrite, fsm.BackupsRun},
			rank: 20,
		},
		{"night", []fsm.Right{fsm.BackupsRead}, []fsm.Right{fsm.DataRead}, 10},
		{"off", nil, append(fsm.Rights(), fsm.SelfRight), 0},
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
