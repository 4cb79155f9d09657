package machine

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// Only users with the rights of the cluster's account may change where its password is
// sent. Others could send it to an address of their own.
func TestRedirectNeedsTheRightsOfTheAccount(t *testing.T) {
	l := serverEnv(t)
	for what, cmd := range map[string]command.UpdateServer{
		"address":     {Address: ptr("https://mine:1")},
		"account":     {Account: ptr("root")},
		"certificate": {Fingerprint: ptr(strings.Repeat("0", 64))},
		"accounts":    {Accounts: &[]fsm.GroupAccount{}},
	} {
		cmd.ID = "v1"
		if _, err := l.try("user:op", &cmd); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s by an operator: %v", what, err)
		}
	}

	l.mustApply("user:op", &command.UpdateServer{ID: "v1", PassThrough: ptr(true)})
	_, err := l.try("user:op", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed)})
	if fsm.CodeOf(err) != fsm.Denied || !strings.Contains(err.Error(), "on server sesam-1") {
		t.Errorf("managed by an operator: %v", err)
	}
}

func TestGroupAccounts(t *testing.T) {
	l := serverEnv(t)
	account := func(user string) string {
		u, _ := l.view().Users.Find(user)
		a, err := sesamsync.AccountOf(l.view().Tables, l.server(), l.view().Access(u))
		if err != nil {
			return string(fsm.CodeOf(err))
		}

		return a.Account + " " + string(a.Password)
	}

	set := func(all ...fsm.GroupAccount) error {
		_, err := l.try("user:adm", &command.UpdateServer{ID: "v1", Accounts: &all})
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
			t.Errorf("%s: %v", what, err)
		}
	}

	if got := account("op"); got != string(fsm.Denied) {
		t.Errorf("without an account: %s", got)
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

	e := l.lastEvent()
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

	l.mustApply("user:op", &command.CallServer{ID: "v1", Method: "POST", Path: "/x"})
	if e := l.lastEvent(); e.Detail != "POST /x as local" {
		t.Errorf("the audit trail says %q", e.Detail)
	}
	_, err = l.try("user:ru", &command.CallServer{ID: "v1", Method: "POST", Path: "/x"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("without an account: %v", err)
	}

	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed)})
	if slices.ContainsFunc(sesamsync.Differences(l.view(), l.server()), func(s fsm.Step) bool {
		return s.Name == "local"
	}) {
		t.Error("an account with which the cluster logs in would be disabled")
	}
}
