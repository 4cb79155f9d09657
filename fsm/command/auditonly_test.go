package command_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// Actions on the raft group change no row, but are recorded in the audit trail.
func TestActionsWithoutRows(t *testing.T) {
	env := fsmtest.Populated(t)
	for _, c := range []struct {
		by, object, detail string
		cmd                fsm.Command
	}{
		{"user:root", "nodes/m1/manager-1", "", &command.TransferLeadership{To: "m1"}},
		{"user:root", "cluster/cl/", "the cluster chose the manager", &command.TransferLeadership{}},
		{"user:root", "nodes/gone/", "", &command.RemoveMember{ID: "gone"}},
		{"system:restore", "cluster/cl/", "asked for by user root", &command.RestoreSnapshot{User: "root"}},
	} {
		before := fsmtest.Rows(env.View())
		env.MustApply(c.by, c.cmd)
		e := env.LastEvent()
		object := e.Object.Noun + "/" + e.Object.ID + "/" + e.Object.Name
		switch {
		case object != c.object:
			t.Errorf("%s: object = %q, want %q", machine.KindOf(c.cmd), object, c.object)
		case e.Detail != c.detail:
			t.Errorf("%s: e.Detail = %q, want %q", machine.KindOf(c.cmd), e.Detail, c.detail)
		case e.By != c.by:
			t.Errorf("%s: e.By = %q, want %q", machine.KindOf(c.cmd), e.By, c.by)
		case e.Action != machine.KindOf(c.cmd):
			t.Errorf("%s: e.Action = %q, want %q", machine.KindOf(c.cmd), e.Action, machine.KindOf(c.cmd))
		}
		if after := fsmtest.Rows(env.View()); fmt.Sprint(before) != fmt.Sprint(after) {
			t.Errorf("%s changes the state", machine.KindOf(c.cmd))
		}
	}

	_, err := env.Try("user:adm", &command.RemoveMember{ID: "m1"})
	if fsm.CodeOf(err) != fsm.Denied || env.LastEvent().Result != fsm.Denied {
		t.Errorf("an administrator removed a manager: got %v, want the code %q and env.LastEvent().Result %q",
			err, fsm.Denied, fsm.Denied)
	}
	if _, err := env.Try("user:root", &command.RemoveMember{}); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("removed a manager without an id: got %v, want the code %q", err, fsm.Invalid)
	}

	fsmtest.CheckInvariants(env)
}

func TestRefusedLogins(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("system:login", &command.RefuseLogins{Tries: []fsm.RefusedLogins{{
		User:           "u-op",
		From:           "10.0.0.9",
		WrongPasswords: 5,
		RateLimited:    2,
	}}})

	e := env.LastEvent()
	if e.Object.Name != "op" || e.Detail != "op from 10.0.0.9: 5 wrong, 2 put off" {
		t.Errorf("got %+v, want e.Object.Name op and Detail %q", e, "op from 10.0.0.9: 5 wrong, 2 put off")
	}

	env.MustApply("system:login", &command.RefuseLogins{
		Tries: []fsm.RefusedLogins{
			{User: "u-op", From: "10.0.0.9", WrongPasswords: 1},
			{From: "10.0.0.8", WrongPasswords: 4},
		},
		Omitted: 7,
	})

	e = env.LastEvent()
	if e.Object.ID != "" ||
		e.Detail != "op from 10.0.0.9: 1 wrong, 0 put off; unknown names from 10.0.0.8: 4 wrong, 0 put off; 7 others" {
		t.Errorf("got %+v, want no e.Object.ID and Detail %q",
			e, "op from 10.0.0.9: 1 wrong, 0 put off; unknown names from 10.0.0.8: 4 wrong, 0 put off; 7 others")
	}

	for _, tries := range [][]fsm.RefusedLogins{nil, make([]fsm.RefusedLogins, command.MaxRefusedTries+1)} {
		if _, err := env.Try("system:login", &command.RefuseLogins{Tries: tries}); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%d rows: got %v, want the code %q", len(tries), err, fsm.Invalid)
		}
	}
}

// The first warnings of a run are kept, within limits, and are dropped with its row.
func TestWarningsAreKept(t *testing.T) {
	env := fsmtest.Populated(t)
	long := make([]string, 80)
	for i := range long {
		long[i] = fmt.Sprintf("/f%d: %s", i, strings.Repeat("x", 90))
	}

	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:   fsm.Warning,
			Snapshot: "s",
			Stats:    fsm.Stats{Files: 3},
			Warnings: long,
		},
	})

	w, ok := env.View().Warnings.Get("live")
	switch {
	case !ok:
		t.Fatal("kept: Warnings.Get(live) finds nothing")
	case len(w.Texts) != fsm.MaxWarningsPerRun:
		t.Fatalf("kept: w.Texts = %q, want a length of %v", w.Texts, fsm.MaxWarningsPerRun)
	case w.Texts[49] != long[49]:
		t.Fatalf("kept: w.Texts[49] = %q, want %q", w.Texts[49], long[49])
	}

	env.MustApply("node:b2", &command.StartJob{ID: "restore", Attempt: 1},
		&command.FinishJob{
			ID:      "restore",
			Attempt: 1,
			Outcome: fsm.Outcome{
				Status:   fsm.Warning,
				Warnings: []string{strings.Repeat("y", 600), strings.Repeat("é", 5000)},
			},
		})

	w, ok = env.View().Warnings.Get("restore")
	switch {
	case !ok:
		t.Fatal("kept: Warnings.Get(restore) finds nothing")
	case len(w.Texts) != 2:
		t.Fatalf("kept: w.Texts = %q, want a length of 2", w.Texts)
	case len(w.Texts[0]) != fsm.MaxWarningBytes:
		t.Fatalf("kept: len(w.Texts[0]) = %v, want %v", len(w.Texts[0]), fsm.MaxWarningBytes)
	case len(w.Texts[1]) > fsm.MaxWarningBytes:
		t.Fatalf("kept: len(w.Texts[1]) = %v, want at most %v", len(w.Texts[1]), fsm.MaxWarningBytes)
	}

	if env.View().Warnings.Len() != 2 {
		t.Error("a run without warnings has some")
	}

	env.MustApply("user:root", &command.ChangeSettings{Bin: &fsm.BinRule{}})
	env.MustApply("user:adm", &command.DeleteBackup{ID: "live", Job: "forget"})
	env.MustApply("plan:place", &command.AssignJob{ID: "forget", From: fsm.Queued, Node: "b1"})
	env.MustApply(
		"node:b1",
		&command.StartJob{ID: "forget", Attempt: 1},
		&command.FinishJob{ID: "forget", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}},
	)

	env.Now = env.Now.Add(fsm.KeepDeleted)
	env.MustApply("user:bu", &command.CreateBackup{ID: "later", Task: "t1"})
	if n := env.View().Warnings.Len(); n != 0 {
		t.Errorf("%d rows of warnings are left of deleted runs", n)
	}

	fsmtest.CheckInvariants(env)
}

func TestOldWarningsAreDropped(t *testing.T) {
	env := fsmtest.New(t)
	for i := range fsm.MaxRunsWithWarnings + 2 {
		tx := env.State.Begin(uint64(i+1), 0, env.Now, "")
		command.StoreWarnings(tx, fmt.Sprintf("run-%05d", i), []string{"x"})
	}

	table := env.State.Begin(0, 0, 0, "").Warnings
	_, ok := table.Get("run-00001")
	if ok || table.Len() != fsm.MaxRunsWithWarnings {
		t.Errorf("%d rows are kept", table.Len())
	}
}

// Requests to a server under the cluster's account are recorded in the audit trail, and
// need the right to change users.
func TestServerCallsAreRecorded(t *testing.T) {
	env := fsmtest.WithServer(t)
	before := fsmtest.Rows(env.View())
	env.MustApply("user:adm", &command.CallServer{ID: "v1", Method: "POST", Path: "/sep/api/v2/users/create"})
	e := env.LastEvent()
	switch {
	case e.By != "user:adm":
		t.Errorf("e.By = %q, want user:adm", e.By)
	case e.Object.Name != "sesam-1":
		t.Errorf("e.Object.Name = %q, want sesam-1", e.Object.Name)
	case e.Object.Noun != "nodes":
		t.Errorf("e.Object.Noun = %q, want nodes", e.Object.Noun)
	case e.Detail != "POST /sep/api/v2/users/create":
		t.Errorf("e.Detail = %q, want %q", e.Detail, "POST /sep/api/v2/users/create")
	}

	if after := fsmtest.Rows(env.View()); fmt.Sprint(before) != fmt.Sprint(after) {
		t.Error("the command changes the state")
	}
	_, err := env.Try("user:op", &command.CallServer{ID: "v1", Method: "POST", Path: "/"})
	if fsm.CodeOf(err) != fsm.Denied || !strings.Contains(err.Error(), "users:write") {
		t.Errorf("an operator used the cluster's account: got %v, want the code %q and %q in the error",
			err, fsm.Denied, "users:write")
	}

	for id, code := range map[string]fsm.Code{"nope": fsm.NotFound, "m1": fsm.Conflict} {
		_, err := env.Try("user:adm", &command.CallServer{ID: id, Method: "POST", Path: "/"})
		if fsm.CodeOf(err) != code {
			t.Errorf("%s: got %v, want the code %q", id, err, code)
		}
	}

	fsmtest.CheckInvariants(env)
}
