package machine

import (
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

func init() {
	addGoldenStep("disabled groups", func(l *testEnv) {
		l.mustApply("user:root",
			&command.CreateGroup{ID: "g-off", Name: "off", Disabled: true},
			switchGroup("auditors", false),
			switchGroup("auditors", true))
	})
}

func switchGroup(id string, enabled bool) *command.UpdateGroup {
	return &command.UpdateGroup{ID: id, Enabled: &enabled}
}

// addMember creates a user with a group of the same name.
func (l *testEnv) addMember(name string, rank int, rights ...fsm.Right) {
	l.t.Helper()

	group := &command.CreateGroup{ID: "g-" + name, Name: name, Rank: rank}
	group.Rights = rights
	user := newAdministrator(name)
	user.Groups = []string{group.ID}
	l.mustApply("user:root", group, user)
}

func TestDisabledGroupGivesNothing(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	l.mustApply("user:root",
		&command.UpdateUser{ID: "u-night", Groups: &[]string{"g-night", "administrators", "auditors"}},
		&command.PutACL{Noun: "clients", Object: "web", Groups: []string{"g-night"}})

	for _, c := range []struct {
		group    string
		enabled  bool
		detail   string
		mayWrite bool
		blocked  bool
	}{
		{group: "administrators", detail: "disabled"},
		{group: "g-night", detail: "disabled", blocked: true},
		{
			group:    "administrators",
			enabled:  true,
			detail:   "enabled",
			mayWrite: true,
		},
	} {
		l.mustApply("user:root", switchGroup(c.group, c.enabled))
		if e := l.lastEvent(); e.Detail != c.detail {
			t.Errorf("%+v: the audit row says %q", c, e.Detail)
		}

		v := l.view()
		u, _ := v.Users.Get("u-night")
		access := v.Access(u)
		if got := access.May(fsm.UsersWrite); got != c.mayWrite {
			t.Errorf("%+v: may write users: %v", c, got)
		}
		if got := slices.Contains(access.Groups, c.group); got != c.enabled {
			t.Errorf("%+v: the group counts: %v", c, got)
		}
		if got := v.BlockingACL(u, fsm.ObjectRef{Noun: "clients", ID: "c1"}) != nil; got != c.blocked {
			t.Errorf("%+v: blocked by the access list: %v", c, got)
		}
	}
}

func TestDisabledGroupWidensNothing(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	l.addMember("desk", 20, fsm.UsersWrite, fsm.GroupsWrite, fsm.TokensWrite)
	l.addMember("clerk", 20, fsm.GroupsWrite)
	l.addMember("guest", 0)
	l.mustApply("user:root", &command.UpdateUser{ID: "u-adm", Groups: &[]string{"administrators", "g-desk"}},
		switchGroup("administrators", false))

	l.expect("user:root", switchGroup(fsm.SuperusersID, false), fsm.Conflict, "cannot be disabled")
	l.expect("user:desk", switchGroup("operators", false), fsm.Denied, "rank")
	l.expect("user:desk", switchGroup("administrators", true), fsm.Denied, "rank")
	l.expect("user:adm", switchGroup("administrators", true), fsm.Denied, "rank")

	l.expect("user:desk", &command.UpdateUser{ID: "u-adm", Password: ptr("mine")}, fsm.Denied, "rank")
	l.expect("user:desk", &command.RemoveUser{ID: "u-adm"}, fsm.Denied, "rank")
	l.expect("user:desk", newAPIToken("theirs", "adm"), fsm.Denied, "rank")
	l.expect("user:desk", newAdministrator("sleeper"), fsm.Denied, "rank")
	l.mustApply("user:adm", newAPIToken("own", "adm"))

	l.mustApply("user:clerk", switchGroup("g-guest", false))
	l.expect("user:clerk", switchGroup("g-guest", true), fsm.Denied, "users:write")
	l.mustApply("user:desk", switchGroup("g-guest", true))
	l.expect("user:root", &command.RemoveGroup{ID: "g-guest"}, fsm.Conflict, "has 1 member;")
}

func TestDisabledGroupsAndApprovals(t *testing.T) {
	for _, c := range []struct {
		name    string
		group   string
		enabler string
	}{
		{name: "the author has lost the right", group: "operators"},
		{name: "the granting user has lost the right", group: "administrators"},
		{name: "the group was enabled after the request", group: "administrators", enabler: "user:root"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := controlEnv(t)
			shorten := &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 1}}
			if err := l.requestApproval("a", "user:op", shorten); err != nil {
				t.Fatal(err)
			}

			l.now = l.now.Add(time.Minute)
			l.mustApply("user:root", switchGroup(c.group, false))
			if c.enabler != "" {
				l.mustApply(c.enabler, switchGroup(c.group, true))
			}

			l.expect("user:adm", &GrantApproval{ID: "a"}, fsm.Denied, "right")
		})
	}
}

func TestDisablingGroupsWaitsForAllManagers(t *testing.T) {
	v := populatedEnv(t).view()
	for _, cmd := range []fsm.Command{switchGroup("g-night", false), &command.CreateGroup{Disabled: true}} {
		if err := CheckVersion(v, cmd); fsm.CodeOf(err) != fsm.Unavailable {
			t.Errorf("%s: got %v, want a refusal until the upgrade", KindOf(cmd), err)
		}
	}
}
