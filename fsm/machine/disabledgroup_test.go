package machine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func init() {
	addGoldenStep("disabled groups", func(env *fsmtest.Env) {
		env.MustApply("user:root",
			&command.CreateGroup{ID: "g-off", Name: "off", Disabled: true},
			switchGroup("auditors", false),
			switchGroup("auditors", true))
	})
}

func switchGroup(id string, enabled bool) *command.UpdateGroup {
	return &command.UpdateGroup{ID: id, Enabled: &enabled}
}

// addMember creates a user with a group of the same name.
func addMember(env *fsmtest.Env, name string, rank int, rights ...fsm.Right) {
	env.T.Helper()

	group := &command.CreateGroup{ID: "g-" + name, Name: name, Rank: rank}
	group.Rights = rights
	user := newAdministrator(name)
	user.Groups = []string{group.ID}
	env.MustApply("user:root", group, user)
}

func TestDisabledGroupGivesNothing(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:root",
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
		env.MustApply("user:root", switchGroup(c.group, c.enabled))
		if e := env.LastEvent(); !strings.HasSuffix(e.Detail, c.detail) {
			t.Errorf("%+v: the audit row says %q", c, e.Detail)
		}

		v := env.View()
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
	env := fsmtest.Populated(t)
	addMember(env, "desk", 20, fsm.UsersWrite, fsm.GroupsWrite, fsm.TokensWrite)
	addMember(env, "clerk", 20, fsm.GroupsWrite)
	addMember(env, "guest", 0)
	env.MustApply("user:root", &command.UpdateUser{ID: "u-adm", Groups: &[]string{"administrators", "g-desk"}},
		switchGroup("administrators", false))

	env.Expect("user:root", switchGroup(fsm.SuperusersID, false), fsm.Conflict, "cannot be disabled")
	env.Expect("user:desk", switchGroup("operators", false), fsm.Denied, "rank")
	env.Expect("user:desk", switchGroup("administrators", true), fsm.Denied, "rank")
	env.Expect("user:adm", switchGroup("administrators", true), fsm.Denied, "rank")

	env.Expect("user:desk", &command.UpdateUser{ID: "u-adm", Password: new("mine")}, fsm.Denied, "rank")
	env.Expect("user:desk", &command.RemoveUser{ID: "u-adm"}, fsm.Denied, "rank")
	env.Expect("user:desk", newAPIToken("theirs", "adm"), fsm.Denied, "rank")
	env.Expect("user:desk", newAdministrator("sleeper"), fsm.Denied, "rank")
	env.MustApply("user:adm", newAPIToken("own", "adm"))

	env.MustApply("user:clerk", switchGroup("g-guest", false))
	env.Expect("user:clerk", switchGroup("g-guest", true), fsm.Denied, "users:write")
	env.MustApply("user:desk", switchGroup("g-guest", true))
	env.Expect("user:root", &command.RemoveGroup{ID: "g-guest"}, fsm.Conflict, "has 1 member;")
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
			env := approvalEnv(t)
			shorten := &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 1}}
			if err := env.RequestApproval("a", "user:op", shorten); err != nil {
				t.Fatal(err)
			}

			env.Now = env.Now.Add(time.Minute)
			env.MustApply("user:root", switchGroup(c.group, false))
			if c.enabler != "" {
				env.MustApply(c.enabler, switchGroup(c.group, true))
			}

			env.Expect("user:adm", &machine.GrantApproval{ID: "a"}, fsm.Denied, "right")
		})
	}
}
