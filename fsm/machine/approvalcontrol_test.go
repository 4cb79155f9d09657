package machine_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func newAdministrator(name string) *command.CreateUser {
	return &command.CreateUser{
		ID:       "u-" + name,
		Name:     name,
		Groups:   []string{fsm.Administrators},
		Password: "hash",
	}
}

func newAPIToken(id, user string) *command.CreateToken {
	return &command.CreateToken{
		ID:   id,
		Kind: fsm.APIToken,
		User: "u-" + user,
		Hash: []byte(id),
	}
}

// change is a command of a user, or a day that passes if it has none.
type change struct {
	by  string
	cmd fsm.Command
}

func TestApprovalNeedsIndependentAccounts(t *testing.T) {
	day := change{}
	password := func(user string) fsm.Command { return &command.UpdateUser{ID: "u-" + user, Password: new("known")} }
	group := &command.CreateGroup{ID: "own", Name: "own", Rights: []fsm.Right{fsm.UsersRead}}

	for _, c := range []struct {
		name   string
		before []change
		pair   string // the two accounts; each of them requests once, and the other one grants
		says   string // "" if the grant succeeds
	}{
		{name: "old accounts", pair: "adm adm2"},
		{
			name:   "a new account",
			before: []change{{"adm", newAdministrator("a")}},
			pair:   "adm a",
			says:   "groups of a,",
		},
		{name: "a new account of a third user", before: []change{{"root", newAdministrator("a")}}, pair: "adm a"},
		{name: "an account of yesterday", before: []change{{"adm", newAdministrator("a")}, day}, pair: "adm a"},
		{
			name: "two new accounts",
			before: []change{
				{"adm", newAdministrator("a")}, {"adm", newAdministrator("b")},
			},
			pair: "a b",
			says: "groups of b,",
		},
		{
			name: "a chain without its middle",
			before: []change{
				{"adm", newAdministrator("a")}, {"a", newAdministrator("b")}, {"b", newAdministrator("c")},
				{"adm", &command.RemoveUser{ID: "u-a"}}, {"adm", &command.RemoveUser{ID: "u-b"}},
			},
			pair: "adm c",
			says: "groups of c,",
		},
		{
			name:   "a password",
			before: []change{{"adm", password("adm2")}},
			pair:   "adm adm2",
			says:   "groups of adm2,",
		},
		{
			name: "a password that was changed again",
			before: []change{
				{"adm", password("adm2")}, {"adm2", &command.ChangePassword{ID: "u-adm2", Password: "own"}},
			},
			pair: "adm adm2",
			says: "groups of adm2,",
		},
		{
			name: "an own password and token of a new user",
			before: []change{
				{"adm", newAdministrator("a")}, {"a", password("a")}, {"a", newAPIToken("k", "a")}, day,
			},
			pair: "adm a",
		},
		{
			name: "an enabled account",
			before: []change{
				{"adm", &command.UpdateUser{ID: "u-off", Enabled: new(true)}},
			},
			pair: "adm off",
			says: "groups of off,",
		},
		{
			name: "a promoted account",
			before: []change{
				{"adm", &command.UpdateUser{ID: "u-aud", Groups: &[]string{fsm.Administrators}}},
			},
			pair: "adm aud",
			says: "groups of aud,",
		},
		{
			name: "a promoted group",
			before: []change{
				{"root", group}, {"root", &command.UpdateUser{ID: "u-aud", Groups: &[]string{"own"}}}, day,
				{"adm", &command.UpdateGroup{ID: "own", Rights: &[]fsm.Right{fsm.BackupsDelete}}},
			},
			pair: "adm aud",
			says: "adm gave more rights to a group of aud",
		},
		{
			name:   "an e-mail address",
			before: []change{{by: "adm", cmd: &command.UpdateUser{ID: "u-adm2", Email: new("a@b.c")}}},
			pair:   "adm adm2",
		},
		{
			name:   "an old token",
			before: []change{{"adm", newAPIToken("k", "adm2")}, day, day, day},
			pair:   "adm adm2",
			says:   "API token k of adm2",
		},
		{
			name: "a revoked token",
			before: []change{
				{"adm", newAPIToken("k", "adm2")}, {"adm2", &command.RevokeToken{ID: "k"}},
			},
			pair: "adm adm2",
		},
		{
			name: "a token made with a token",
			before: []change{
				{"adm", newAPIToken("k", "adm2")}, {"adm2", newAPIToken("next", "adm2")},
				{"adm", &command.RevokeToken{ID: "k"}}, day,
			},
			pair: "adm adm2",
			says: "API token next of adm2",
		},
		{
			name: "a password set with a token",
			before: []change{
				{"adm", newAPIToken("k", "adm2")}, day, {"adm2", password("adm2")}, {
					"adm",
					&command.RevokeToken{ID: "k"},
				},
			},
			pair: "adm adm2",
			says: "groups of adm2,",
		},
		{
			name: "a token made by a new account",
			before: []change{
				{"adm", newAdministrator("a")},
				{"a", newAPIToken("k", "adm2")},
				{"adm", &command.RemoveUser{ID: "u-a"}},
				day,
			},
			pair: "adm adm2",
			says: "adm may have API token k",
		},
	} {
		one, other, _ := strings.Cut(c.pair, " ")
		for author, granter := range fsmtest.SortedByKey(map[string]string{one: other, other: one}) {
			t.Run(c.name+"/requested by "+author, func(t *testing.T) {
				env := approvalEnv(t)
				for _, step := range c.before {
					if step.cmd == nil {
						env.Now = env.Now.Add(command.ControlTTL)
					} else {
						env.MustApply("user:"+step.by, step.cmd)
					}
				}

				checkGrant(env, author, granter, c.says)
			})
		}
	}
}

// checkGrant requests a deletion and grants it just before the request expires. It expects a
// refusal with a text, or a success for "".
func checkGrant(env *fsmtest.Env, author, granter, says string) {
	env.T.Helper()

	if err := env.RequestApproval("a", "user:"+author, &command.DeleteBackup{ID: "done", Job: "f"}); err != nil {
		env.T.Fatal(err)
	}

	env.Now = env.Now.Add(fsm.ApprovalTTL - time.Minute)

	want := fsm.Denied
	if says == "" {
		want = ""
	}

	env.Expect("user:"+granter, &machine.GrantApproval{ID: "a"}, want, says)
}

// Revoking a token doesn't hide that it may have made a request.
func TestRequestWithRevokedToken(t *testing.T) {
	env := approvalEnv(t)
	env.MustApply("user:adm", newAPIToken("k", "adm2"))
	if err := env.RequestApproval("a", "user:adm2", &command.DeleteBackup{ID: "done", Job: "f"}); err != nil {
		t.Fatal(err)
	}

	env.MustApply("user:adm", &command.RevokeToken{ID: "k"})
	env.Expect("user:adm", &machine.GrantApproval{ID: "a"}, fsm.Denied, "API token k")
	env.Expect("user:root", &machine.GrantApproval{ID: "a"}, "", "")
	fsmtest.CheckInvariants(env)
}

func TestEachDeletionNeedsApproval(t *testing.T) {
	env := approvalEnv(t)
	env.RunBackups("t1", fsm.Stats{Files: 3}, fsm.Stats{Files: 3}, fsm.Stats{Files: 3})

	env.MustApply("plan:retention", &command.DeleteBackup{ID: "t1a", Job: "f1"})
	env.Expect("user:adm", &command.DeleteBackup{ID: "t1b", Job: "f2"}, fsm.ApprovalRequired, "deletes backup t1b")
}

// A retention without a number of newest backups keeps three.
func TestFewerThanDefaultNeedsApproval(t *testing.T) {
	env := approvalEnv(t)

	env.Expect("user:op",
		&command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 1, Daily: 7}},
		fsm.ApprovalRequired, "shortens")
	env.Expect("user:op", &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 3, Daily: 7}}, "", "")
}
