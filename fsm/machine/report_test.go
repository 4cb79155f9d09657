package machine_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// A newer node leaves out what older managers cannot store, and keeps its complete report
// for later.
func TestReportsToOlderManagers(t *testing.T) {
	cmd := &command.ReportNode{ID: "n", Version: "v2", Capacity: fsm.Capacity{Total: 9, Files: 5}}
	for active, files := range map[int]int64{1: 0, 2: 5} {
		e, err := machine.NewReport(t.Context(), "node:n", cmd, func() (int, error) { return active, nil })
		if err != nil {
			t.Fatal(err)
		}

		back, err := machine.DecodeCommand(e)
		r, ok := back.(*command.ReportNode)
		switch {
		case err != nil:
			t.Errorf("at version %d: got %v, want no error", active, err)
		case !ok:
			t.Errorf("at version %d: back is a %T, want a *command.ReportNode", active, back)
		case r.Capacity.Total != 9:
			t.Errorf("at version %d: r.Capacity.Total = %v, want 9", active, r.Capacity.Total)
		case r.Capacity.Files != files:
			t.Errorf("at version %d: r.Capacity.Files = %v, want %v", active, r.Capacity.Files, files)
		}
	}

	if cmd.Capacity.Files != 5 {
		t.Error("the node has lost what it reported")
	}
	first := func() (int, error) { return 1, nil }
	_, err := machine.NewReport(t.Context(), "node:n", &command.RaiseVersion{To: 2}, first)
	if fsm.CodeOf(err) != fsm.Unavailable {
		t.Errorf("a kind that is newer than the managers: got %v, want the code %q", err, fsm.Unavailable)
	}

	unasked := func() (int, error) {
		t.Error("the active version was requested without need")
		return 1, nil
	}
	if _, err := machine.NewReport(t.Context(), "node:n", &command.StartBackup{ID: "b"}, unasked); err != nil {
		t.Error(err)
	}
}

// Reported recognises repeated reports of a node, and no others.
func TestReportedOnce(t *testing.T) {
	for _, end := range []fsm.Status{fsm.Succeeded, fsm.Warning, fsm.Failed, fsm.Cancelled} {
		env := fsmtest.WithCopy(t)
		start := &command.StartBackup{ID: "run", Attempt: 1}
		finish := &command.FinishBackup{ID: "run", Attempt: 1, Outcome: fsm.Outcome{Status: end}}
		tell := func(by string, cmd fsm.Command, before, after bool) {
			t.Helper()
			if got := machine.IsReported(env.View(), by, cmd); got != before {
				t.Errorf("%s: %T by %s is known: got %v, want %v", end, cmd, by, got, before)
			}
			if by == "b1" {
				env.MustApply("node:b1", cmd)
			}
			if got := machine.IsReported(env.View(), by, cmd); got != after {
				t.Errorf("%s: then %T by %s is known: got %v, want %v", end, cmd, by, got, after)
			}
		}

		env.MustApply("user:op", &command.CreateBackup{
			ID:     "run",
			Client: "c4",
			Source: &fsm.Source{Paths: []string{"/x"}},
		})

		env.MustApply("plan:place", &command.AssignBackup{
			ID:       "run",
			From:     fsm.Queued,
			Node:     "b1",
			Storages: []string{"s1"},
		})

		tell("b1", start, false, true)
		tell("b1", finish, false, true)
		tell("b2", finish, false, false)
		tell("b1", finish, true, true)
		other := *finish
		other.Attempt++

		if machine.IsReported(env.View(), "b1", &other) ||
			machine.IsReported(env.View(), "b1", &command.FinishBackup{ID: "none", Attempt: 1}) {
			t.Error("a run that does not exist counts as reported")
		}
	}
}
