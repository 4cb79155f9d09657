package command_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/sesamsync"
)

// Only users with the rights of the cluster's account may change where its password is
// sent. Others could send it to an address of their own.
func TestRedirectNeedsTheRightsOfTheAccount(t *testing.T) {
	env := fsmtest.WithServer(t)
	for what, cmd := range map[string]command.UpdateServer{
		"address":     {Address: new("https://mine:1")},
		"account":     {Account: new("root")},
		"certificate": {Fingerprint: new(strings.Repeat("0", 64))},
		"accounts":    {Accounts: &[]fsm.GroupAccount{}},
	} {
		cmd.ID = "v1"
		if _, err := env.Try("user:op", &cmd); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s by an operator: got %v, want the code %q", what, err, fsm.Denied)
		}
	}

	env.MustApply("user:op", &command.UpdateServer{ID: "v1", PassThrough: new(true)})
	_, err := env.Try("user:op", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)})
	if fsm.CodeOf(err) != fsm.Denied || !strings.Contains(err.Error(), "on server sesam-1") {
		t.Errorf("managed by an operator: got %v, want the code %q and %q in the error",
			err, fsm.Denied, "on server sesam-1")
	}
}

func TestGroupAccounts(t *testing.T) {
	env := fsmtest.WithServer(t)
	account := func(user string) string {
		u, _ := env.View().Users.Find(user)
		a, err := sesamsync.AccountOf(env.View().Tables, env.Server(), env.View().Access(u))
		if err != nil {
			return string(fsm.CodeOf(err))
		}

		return a.Account + " " + string(a.Password)
	}

	set := func(all ...fsm.GroupAccount) error {
		_, err := env.Try("user:adm", &command.UpdateServer{ID: "v1", Accounts: &all})
		return err
	}
	for what, all := range map[string][]fsm.GroupAccount{
		"no password":   {{Group: fsm.Operators, Account: "there"}},
		"no account":    {{Group: fsm.Operators, Password: []byte("x")}},
		"no group":      {{Group: "none", Account: "there", Password: []byte("x")}},
		"the cluster's": {{Group: fsm.Operators, Account: "bcm", Password: []byte("x")}},
		"twice": {
			{Group: fsm.Operators, Account: "a", Password: []byte("x")},
			{Group: "operators", Account: "b", Password: []byte("x")},
		},
	} {
		if err := set(all...); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v, want the code %q", what, err, fsm.Invalid)
		}
	}

	if got := account("op"); got != string(fsm.Denied) {
		t.Errorf("without an account: got %s, want %q", got, string(fsm.Denied))
	}
	err := set(fsm.GroupAccount{Group: fsm.Operators, Account: "local", Password: []byte("first")})
	if err != nil {
		t.Fatal(err)
	}

	err = set(
		fsm.GroupAccount{Group: fsm.Operators, Account: "local"},
		fsm.GroupAccount{Group: fsm.BackupUsers, Account: "low", Password: []byte("second")},
	)
	if err != nil {
		t.Fatal(err)
	}

	e := env.LastEvent()
	if !strings.HasSuffix(e.Detail, ", password of low") || strings.Contains(e.Detail, "password of local") {
		t.Errorf("the audit row names the wrong passwords: %q", e.Detail)
	}

	for user, want := range map[string]string{
		"op":  "local first",
		"bu":  "low second",
		"ru":  string(fsm.Denied),
		"adm": "bcm sealed",
	} {
		if got := account(user); got != want {
			t.Errorf("%s acts as %q, not %q", user, got, want)
		}
	}

	env.MustApply("user:op", &command.CallServer{ID: "v1", Method: "POST", Path: "/x"})
	if e := env.LastEvent(); e.Detail != "POST /x as local" {
		t.Errorf("the audit trail says %q", e.Detail)
	}
	_, err = env.Try("user:ru", &command.CallServer{ID: "v1", Method: "POST", Path: "/x"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("without an account: got %v, want the code %q", err, fsm.Denied)
	}

	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)})
	if slices.ContainsFunc(sesamsync.Differences(env.View(), env.Server()), func(s fsm.Step) bool {
		return s.Name == "local"
	}) {
		t.Error("an account with which the cluster logs in would be disabled")
	}
}

func TestAccountsOfServersAreNoNamesForUsers(t *testing.T) {
	env := fsmtest.WithServer(t)
	for _, name := range []string{"Administrator", "SESAM", "bcm"} {
		err := machine.CheckLookalikeName(env.View(), &command.CreateUser{ID: "new", Name: name})
		if fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}
