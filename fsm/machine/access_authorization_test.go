package machine

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/catalogcmd"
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
			if k.Right != access.Self && !refused("user:"+name, k) {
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
	l.mustApply("user:night", &accesscmd.ChangePassword{ID: "u-night", Password: "a"})
	l.mustApply("user:root", &accesscmd.UpdateUser{ID: "u-op", Groups: &[]string{access.Auditors}})
	_, err := l.try("user:op", &catalogcmd.CreateSchedule{ID: "s", Name: "s", Cron: "@daily"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("a right that was taken away: %v", err)
	}

	l.mustApply("user:root", &accesscmd.UpdateUser{ID: "u-night", Enabled: ptr(false)})
	_, err = l.try("user:night", &accesscmd.ChangePassword{ID: "u-night", Password: "b"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("a user who was disabled: %v", err)
	}
}

func TestAccess(t *testing.T) {
	v := populatedEnv(t).view()
	for _, c := range []struct {
		user string
		may  []access.Right
		not  []access.Right
		rank int
	}{
		{"root", append(access.Rights(), access.All, access.Self), nil, 100},
		{
			user: "adm",
			may:  []access.Right{access.UsersWrite, access.BackupsDelete, access.EventsRead},
			not:  []access.Right{access.ClusterWrite, access.All},
			rank: 80,
		},
		{
			user: "op",
			may:  []access.Right{access.DataWrite, access.NodesWrite, access.BackupsRestore},
			not:  []access.Right{access.UsersWrite, access.BackupsDelete, access.TokensWrite},
			rank: 60,
		},
		{
			user: "bu",
			may:  []access.Right{access.BackupsRun, access.DataRead},
			not:  []access.Right{access.BackupsRestore, access.DataWrite},
			rank: 40,
		},
		{"ru", []access.Right{access.BackupsRestore}, []access.Right{access.BackupsRun}, 30},
		{
			user: "aud",
			may:  []access.Right{access.EventsRead, access.TokensRead},
			not:  []access.Right{access.NodesWrite, access.BackupsRun},
			rank: 20,
		},
		{"night", []access.Right{access.BackupsRead}, []access.Right{access.DataRead}, 10},
		{"off", nil, append(access.Rights(), access.Self), 0},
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
