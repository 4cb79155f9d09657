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

// approvalEnv returns a populated test environment that requires approvals and has a second
// administrator. The accounts root, root2, adm and adm2 are older than that setting.
func approvalEnv(t testing.TB) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.MustApply("user:op", &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Daily: 7}})
	env.MustApply("user:root", &command.CreateUser{
		ID:       "u-adm2",
		Name:     "adm2",
		Groups:   []string{fsm.Administrators},
		Password: "hash",
	},
		&command.ChangeSettings{Approval: new(true)})

	env.MustApply("user:ru", &command.CancelJob{ID: "restore"})
	env.MustApply("node:b2", &command.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})
	env.MustApply("user:bu", &command.CancelJob{ID: "verify"})

	return env
}

func TestDestructive(t *testing.T) {
	keep := func(r fsm.Retention) fsm.Command { return &command.UpdateTask{ID: "t1", Retention: &r} }
	for _, c := range []struct {
		name  string
		by    string
		given func(env *fsmtest.Env)
		cmd   fsm.Command
		says  string // "" for what one person may do alone
	}{
		{
			name: "a retention that keeps less",
			by:   "user:op",
			cmd:  keep(fsm.Retention{Daily: 6, Weekly: 9}),
			says: "shortens the retention of task web files from 7 daily to 6 daily, 9 weekly",
		},
		{name: "one that keeps more", by: "user:op", cmd: keep(fsm.Retention{Daily: 7, Weekly: 9})},
		{name: "one that keeps all", by: "user:op", cmd: keep(fsm.Retention{})},
		{name: "another name", by: "user:op", cmd: &command.UpdateTask{ID: "t1", Name: new("www")}},
		{
			name: "the last good backup",
			by:   "user:adm",
			cmd:  &command.DeleteBackup{ID: "done", Job: "f"},
			says: "it deletes backup done",
		},
		{
			name:  "one of two",
			by:    "user:adm",
			given: secondBackup,
			cmd:   &command.DeleteBackup{ID: "done", Job: "f"},
			says:  "it deletes backup done",
		},
		{
			name: "giving up a pin",
			by:   "user:adm",
			given: func(env *fsmtest.Env) {
				env.MustApply("user:op", &command.ProtectBackup{ID: "done", Pinned: new(true)})
			},
			cmd:  &command.ProtectBackup{ID: "done", Pinned: new(false)},
			says: "gives up the protection",
		},
		{
			name: "a storage with data",
			by:   "user:adm",
			cmd:  &command.RemoveNode{ID: "s1", Force: true},
			says: "storage name-s1",
		},
		{name: "a node without", by: "user:adm", cmd: &command.RemoveNode{ID: "b2", Force: true}},
		{
			name: "asking for one person again",
			by:   "user:root",
			cmd:  &command.ChangeSettings{Approval: new(false)},
			says: "one person alone",
		},
		{
			name: "smaller drills",
			by:   "user:root",
			cmd:  &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{DrillFiles: new(3)}},
			says: "it restores less in drills",
		},
		{
			name: "larger drills",
			by:   "user:root",
			cmd:  &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{DrillFiles: new(500)}},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			env := approvalEnv(t)
			if c.given != nil {
				c.given(env)
			}

			before := env.View()
			_, err := env.Try(c.by, c.cmd)
			if c.says == "" {
				if err != nil {
					t.Errorf("refused: %v", err)
				}
				return
			}

			if fsm.CodeOf(err) != fsm.ApprovalRequired || !strings.Contains(err.Error(), c.says) {
				t.Errorf("%q: got %v, want the code %q and %q in the error",
					fsm.CodeOf(err), err, fsm.ApprovalRequired, c.says)
			}

			fsmtest.CheckDifference(t, fsmtest.Difference(fsmtest.Rows(before), fsmtest.Rows(env.View())), nil)
			if err := env.RequestApproval("a", c.by, c.cmd); err != nil {
				t.Fatal(err)
			}
			a, ok := env.View().Approvals.Get("a")
			switch {
			case !ok:
				t.Error("Approvals.Get(a) finds nothing")
			case a.By != c.by:
				t.Errorf("a.By = %q, want %q", a.By, c.by)
			case a.Object.ID == "":
				t.Error("a.Object.ID is empty, want a value")
			case !strings.Contains(a.Reason, c.says):
				t.Errorf("a.Reason = %q, want it to contain %q", a.Reason, c.says)
			}

			fsmtest.CheckDifference(t, fsmtest.Difference(fsmtest.Rows(before), fsmtest.Rows(env.View())),
				[]string{"+ approvals/a"})
			fsmtest.CheckInvariants(env)
		})
	}
}

// secondBackup makes a second good backup of t1.
func secondBackup(env *fsmtest.Env) {
	env.StartTask("more", "t1")
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "more",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s2"},
	})
}

func TestApprovalNeedsAnotherUser(t *testing.T) {
	env := approvalEnv(t)
	change := &command.DeleteBackup{ID: "done", Job: "f"}
	refused := func(code fsm.Code, by string, cmd fsm.Command) {
		t.Helper()
		if _, err := env.Try(by, cmd); fsm.CodeOf(err) != code {
			t.Errorf("%s by %s: %v, not %s", machine.KindOf(cmd), by, err, code)
		}
	}

	for range 2 { // a repetition has no further effect
		if err := env.RequestApproval("a", "user:adm", change); err != nil {
			t.Fatal(err)
		}
	}

	if err := env.RequestApproval("a", "user:adm2", change); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("with the id of another user's approval: got %v, want the code %q", err, fsm.Conflict)
	}
	if err := env.RequestApproval("b", "user:op", change); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("requested without the right: got %v, want the code %q", err, fsm.Denied)
	}

	err := env.RequestApproval("b", "user:adm", &command.DeleteBackup{ID: "live", Job: "f"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("requested for an impossible change: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("user:root", &command.CreateUser{
		ID:       "u-new",
		Name:     "new",
		Groups:   []string{fsm.Administrators},
		Password: "hash",
	})

	refused(fsm.Denied, "user:adm", &machine.GrantApproval{ID: "a"}) // its author
	refused(fsm.Denied, "user:op", &machine.GrantApproval{ID: "a"})  // lacks the right
	refused(fsm.Denied, "user:new", &machine.GrantApproval{ID: "a"}) // may have been created for this
	refused(fsm.Denied, "plan:x", &machine.GrantApproval{ID: "a"})
	refused(fsm.NotFound, "user:adm2", &machine.GrantApproval{ID: "x"})

	if b, _ := env.View().Backups.Get("done"); b.Status != fsm.Succeeded {
		t.Fatalf("the backup is %s", b.Status)
	}

	env.MustApply("user:adm2", &machine.GrantApproval{ID: "a"})
	if b, _ := env.View().Backups.Get("done"); b.Status != fsm.Deleted {
		t.Errorf("granted, and the backup is %s", b.Status)
	}

	var rows []string
	for e := range env.View().Events.All() {
		if e.Index == env.View().Index {
			rows = append(rows, e.Action+" by "+e.By+" on "+e.Object.ID)
		}
	}

	if got := strings.Join(rows, "; "); got != "approval.grant by user:adm2 on a; backup.delete by user:adm on done" {
		t.Errorf("audit rows: got %s, want %q",
			got, "approval.grant by user:adm2 on a; backup.delete by user:adm on done")
	}

	refused(fsm.Conflict, "user:adm2", &machine.GrantApproval{ID: "a"})
	refused(fsm.Conflict, "user:adm2", &machine.DenyApproval{ID: "a"})
	fsmtest.CheckInvariants(env)
}

// Users cannot grant a change when somebody else may have got access to their account or
// has given them rights since it was requested.
func TestHandledUsersCannotGrant(t *testing.T) {
	own := &command.CreateGroup{
		ID:     "g-own",
		Name:   "own",
		Rights: []fsm.Right{fsm.UsersRead},
		Rank:   10,
	}

	raised := &command.UpdateGroup{ID: "g-own", Rights: &[]fsm.Right{fsm.BackupsDelete}}
	peer := func(u command.CreateUser) fsm.Command {
		u.ID = "u-peer"
		u.Name = "peer"
		u.Password = "hash"
		return &u
	}

	token := func(user string) fsm.Command {
		return &command.CreateToken{
			ID:   "tk",
			Kind: fsm.APIToken,
			User: user,
			Hash: []byte("h"),
		}
	}

	for _, c := range []struct {
		name   string
		before fsm.Command
		by     string
		after  fsm.Command
		code   fsm.Code
	}{
		{
			name:   "a password",
			before: peer(command.CreateUser{Groups: []string{fsm.Administrators}}),
			by:     "user:adm",
			after:  &command.UpdateUser{ID: "u-peer", Password: new("known")},
			code:   fsm.Denied,
		},
		{
			name:   "a password, by way of a third",
			before: peer(command.CreateUser{Groups: []string{fsm.Administrators}}),
			by:     "user:adm2",
			after:  &command.UpdateUser{ID: "u-peer", Password: new("known")},
			code:   fsm.Denied,
		},
		{
			name:   "a token",
			before: peer(command.CreateUser{Groups: []string{fsm.Administrators}}),
			by:     "user:adm",
			after:  token("u-peer"),
			code:   fsm.Denied,
		},
		{
			name:   "enabled",
			before: peer(command.CreateUser{Groups: []string{fsm.Administrators}, Disabled: true}),
			by:     "user:adm",
			after:  &command.UpdateUser{ID: "u-peer", Enabled: new(true)},
			code:   fsm.Denied,
		},
		{
			name:   "put into a group",
			before: peer(command.CreateUser{}),
			by:     "user:adm",
			after:  &command.UpdateUser{ID: "u-peer", Groups: &[]string{fsm.Administrators}},
			code:   fsm.Denied,
		},
		{
			name:   "in a group that may more",
			before: peer(command.CreateUser{Groups: []string{"own"}}),
			by:     "user:adm",
			after:  raised,
			code:   fsm.Denied,
		},
		{
			name:   "another address",
			before: peer(command.CreateUser{Groups: []string{fsm.Administrators}}),
			by:     "user:adm",
			after:  &command.UpdateUser{ID: "u-peer", Email: new("peer@example.org")},
			code:   "",
		},
		{
			name:   "an own password",
			before: peer(command.CreateUser{Groups: []string{fsm.Administrators}}),
			by:     "user:peer",
			after:  &command.ChangePassword{ID: "u-peer", Password: "own"},
			code:   "",
		},
		{
			name:   "an own token",
			before: peer(command.CreateUser{Groups: []string{fsm.Administrators}}),
			by:     "user:peer",
			after:  token(""),
			code:   "",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			env := approvalEnv(t)
			env.MustApply("user:adm", own, c.before)
			env.Now = env.Now.Add(command.ControlTTL) // creating the account no longer counts
			if err := env.RequestApproval("a", "user:adm", &command.DeleteBackup{ID: "done", Job: "f"}); err != nil {
				t.Fatal(err)
			}

			env.MustApply(c.by, c.after)
			if _, err := env.Try("user:peer", &machine.GrantApproval{ID: "a"}); fsm.CodeOf(err) != c.code {
				t.Errorf("granted: got %v, want the code %q", err, c.code)
			}

			fsmtest.CheckInvariants(env)
		})
	}
}

func TestApprovalsEnd(t *testing.T) {
	ask := func(t *testing.T) *fsmtest.Env {
		env := approvalEnv(t)
		if err := env.RequestApproval("a", "user:adm", &command.DeleteBackup{ID: "done", Job: "f"}); err != nil {
			t.Fatal(err)
		}
		return env
	}

	left := func(env *fsmtest.Env, want fsm.ApprovalDecision) {
		env.T.Helper()
		if a, _ := env.View().Approvals.Get("a"); a.StatusAt(env.Now) != want {
			env.T.Errorf("the approval is %s, not %s", a.StatusAt(env.Now), want)
		}
		if b, _ := env.View().Backups.Get("done"); b.Status != fsm.Succeeded {
			env.T.Errorf("the backup is %s", b.Status)
		}

		fsmtest.CheckInvariants(env)
	}

	for name, by := range map[string]string{"denied": "user:adm2", "taken back": "user:adm"} {
		t.Run(name, func(t *testing.T) {
			env := ask(t)
			if _, err := env.Try("user:op", &machine.DenyApproval{ID: "a"}); fsm.CodeOf(err) != fsm.Denied {
				t.Errorf("denied by one without the right: got %v, want the code %q", err, fsm.Denied)
			}

			env.MustApply(by, &machine.DenyApproval{ID: "a"})
			left(env, fsm.ApprovalRefused)
		})
	}

	t.Run("expired", func(t *testing.T) {
		env := ask(t)
		env.Now = env.Now.Add(24 * time.Hour)
		if _, err := env.Try("user:adm2", &machine.GrantApproval{ID: "a"}); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("granted a day later: got %v, want the code %q", err, fsm.Conflict)
		}

		left(env, fsm.ApprovalExpired)
	})

	t.Run("the right is gone", func(t *testing.T) {
		env := ask(t)
		env.MustApply("user:root", &command.UpdateUser{ID: "u-adm", Groups: &[]string{fsm.Auditors}})
		if _, err := env.Try("user:adm2", &machine.GrantApproval{ID: "a"}); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("granted to one who lost the right: got %v, want the code %q", err, fsm.Denied)
		}

		left(env, fsm.ApprovalPending)
	})

	t.Run("it cannot be done any more", func(t *testing.T) {
		env := ask(t)
		env.MustApply("user:op", &command.ProtectBackup{ID: "done", Pinned: new(true)})
		if _, err := env.Try("user:adm2", &machine.GrantApproval{ID: "a"}); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("a pinned backup was deleted: got %v, want the code %q", err, fsm.Conflict)
		}

		left(env, fsm.ApprovalPending)
	})

	t.Run("nothing needs them", func(t *testing.T) {
		env := fsmtest.Populated(t)
		err := env.RequestApproval("a", "user:adm", &command.RemoveNode{ID: "s1", Force: true})
		if fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("requested although no approval is needed: got %v, want the code %q", err, fsm.Conflict)
		}
	})
}
