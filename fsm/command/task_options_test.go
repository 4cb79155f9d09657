package command_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestTaskOptionsAreChecked(t *testing.T) {
	env := fsmtest.Populated(t)
	for field, c := range map[string]fsm.TaskOptionsChange{
		"priority":        {Priority: new(int8(101))},
		"max_runtime":     {MaxRuntime: new(time.Second)},
		"retry.attempts":  {Retry: &fsm.Retry{Attempts: 101}},
		"retry.pause":     {Retry: &fsm.Retry{Attempts: 2, Pause: time.Millisecond}},
		"bandwidth":       {Bandwidth: &[]fsm.Bandwidth{{Rate: 1}}},
		"command_timeout": {HookLimit: new(25 * time.Hour)},
		"pre":             {Pre: &[]string{"", "x"}},
		"post":            {Post: &[]string{"sh", "-c", string(make([]byte, 65<<10))}},
		"command_user":    {User: new("a b")},
		"secrets":         {Secrets: []fsm.Secret{{Name: "PG-PASSWORD", ID: "s", Sealed: []byte("x")}}},
	} {
		_, err := env.Try("user:adm", &command.UpdateTask{ID: "t1", TaskOptionsChange: c})
		e, ok := errors.AsType[*fsm.Error](err)
		switch {
		case !ok:
			t.Errorf("%s: got %v, want a *fsm.Error", field, err)
		case len(e.Fields) != 1:
			t.Errorf("%s: e.Fields = %+v, want a length of 1", field, e.Fields)
		case e.Fields[0].Field != field:
			t.Errorf("%s: e.Fields[0].Field = %q, want %q", field, e.Fields[0].Field, field)
		}
	}

	for _, b := range []fsm.Bandwidth{
		{Rate: 1 << 20, From: "8:00", To: "18:00"},
		{Rate: 1 << 20, From: "08:00"},
		{Rate: 1 << 20, From: "08:00", To: "08:00"},
	} {
		_, err := env.Try("user:adm", &command.UpdateTask{
			ID:                "t1",
			TaskOptionsChange: fsm.TaskOptionsChange{Bandwidth: &[]fsm.Bandwidth{b}},
		})
		if fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%+v: got %v, want the code %q", b, err, fsm.Invalid)
		}
	}

	fsmtest.CheckInvariants(env)
}

// Secrets are changed one by one, and only orders for backups contain them.
func TestCommandOptions(t *testing.T) {
	env := fsmtest.Populated(t)
	secrets := func(names ...string) (all []fsm.Secret) {
		for _, name := range names {
			name, value, _ := strings.Cut(name, "=")
			all = append(all, fsm.Secret{Name: name, ID: "id-" + value, Sealed: []byte(value)})
		}
		return all
	}

	for _, c := range []struct {
		change fsm.TaskOptionsChange
		want   string
	}{
		{fsm.TaskOptionsChange{User: new("postgres"), Secrets: secrets("B=1", "A=2")}, "postgres A=2 B=1"},
		{fsm.TaskOptionsChange{Secrets: secrets("A=3", "C=4")}, "postgres A=3 B=1 C=4"},
		{fsm.TaskOptionsChange{Priority: new(int8(5))}, "postgres A=3 B=1 C=4"},
		{fsm.TaskOptionsChange{User: new(""), Secrets: secrets("B=", "D=")}, " A=3 C=4"},
	} {
		env.MustApply("user:adm", &command.UpdateTask{ID: "t1", TaskOptionsChange: c.change})
		task, _ := env.View().Tasks.Get("t1")
		o := dispatch.BackupOrder(env.View(), &fsm.Backup{Task: "t1"})
		got := o.Commands.User
		for _, s := range o.Commands.Secrets {
			got += " " + s.Name + "=" + string(s.Sealed)
		}

		switch {
		case got != c.want:
			t.Errorf("got %q, want %q", got, c.want)
		case len(o.Options.Commands.Secrets) > 0:
			t.Errorf("%s: the options of the order have secrets, want none", c.want)
		case len(task.Commands.Secrets) != len(o.Commands.Secrets):
			t.Errorf("%s: the order has %d secrets, want %d",
				c.want, len(o.Commands.Secrets), len(task.Commands.Secrets))
		}
	}

	fsmtest.CheckInvariants(env)
}

// retryEnv returns a populated test environment in which backup "live" belongs to a task with three
// attempts.
func retryEnv(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", &command.UpdateTask{
		ID:                "t3",
		TaskOptionsChange: fsm.TaskOptionsChange{Retry: &fsm.Retry{Attempts: 3, Pause: time.Minute}},
	})

	return env
}

// After a failed attempt there is another one, as often as the task allows. The pause
// doubles each time. A repeated report of the failure changes nothing.
func TestRetry(t *testing.T) {
	env := retryEnv(t)
	for attempt, pause := range map[int32]time.Duration{1: time.Minute, 2: 2 * time.Minute} {
		if r := (fsm.Retry{Attempts: 3, Pause: time.Minute}); r.Delay(attempt) != pause {
			t.Errorf("after attempt %d: got %v, want %v", attempt, r.Delay(attempt), pause)
		}
	}

	fail := &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no such host"},
	}

	env.MustApply("node:b1", fail)
	b := env.Backup("live")
	switch {
	case b.Status != fsm.Interrupted:
		t.Fatalf("b.Status = %q, want %q", b.Status, fsm.Interrupted)
	case b.RetryAt != env.Now.Add(time.Minute):
		t.Fatalf("b.RetryAt = %v, want %v", b.RetryAt, env.Now.Add(time.Minute))
	case b.Error != "no such host":
		t.Fatalf("b.Error = %q, want %q", b.Error, "no such host")
	case b.FinishedAt != 0:
		t.Fatalf("b.FinishedAt = %v, want 0", b.FinishedAt)
	}

	at := b.RetryAt
	env.Now = env.Now.Add(10 * time.Second)
	env.MustApply("node:b1", fail)

	if b := env.Backup("live"); b.RetryAt != at {
		t.Errorf("a repeated report moved the next attempt from %s to %s", at, b.RetryAt)
	}

	_, err := env.Try("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "x"},
	})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("another result for the same attempt: got %v, want the code %q", err, fsm.Conflict)
	}

	for attempt := int32(1); attempt < 3; attempt++ {
		env.MustApply("plan:place", &command.AssignBackup{
			ID:       "live",
			From:     fsm.Interrupted,
			Attempt:  attempt,
			Node:     "b1",
			Storages: []string{"s1"},
		})

		env.MustApply("node:b1", &command.FinishBackup{
			ID:      "live",
			Attempt: attempt + 1,
			Outcome: fsm.Outcome{Status: fsm.Failed},
		})
	}

	b = env.Backup("live")
	switch {
	case b.Status != fsm.Failed:
		t.Errorf("after three attempts: b.Status = %q, want %q", b.Status, fsm.Failed)
	case b.RetryAt != 0:
		t.Errorf("after three attempts: b.RetryAt = %v, want 0", b.RetryAt)
	case b.FinishedAt == 0:
		t.Error("after three attempts: b.FinishedAt is 0, want a value")
	}

	fsmtest.CheckInvariants(env)
}

// A backup that waits for its next attempt can be cancelled. There is no further attempt
// after the end of the time window.
func TestRetryEnds(t *testing.T) {
	env := retryEnv(t)
	env.MustApply("node:b1", &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
	env.MustApply("user:bu", &command.CancelBackup{ID: "live"})
	b := env.Backup("live")
	if b.Status != fsm.Cancelled || b.RetryAt != 0 {
		t.Errorf("got %+v, want b.Status %q and b.RetryAt 0", b.Run, fsm.Cancelled)
	}

	env = retryEnv(t)
	env.MustApply("user:bu", &command.CancelBackup{ID: "live"})
	env.MustApply("node:b1", &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})

	if b := env.Backup("live"); b.Status != fsm.Failed {
		t.Errorf("one that was to be cancelled is tried again: got %+v, want b.Status %q", b.Run, fsm.Failed)
	}

	r := fsm.Run{Status: fsm.Failed, Attempt: 1}
	r.Retry(fsm.Retry{Attempts: 3, Pause: time.Hour}, fsmtest.StartTime.Add(time.Minute), fsmtest.StartTime)
	if r.Status != fsm.Failed {
		t.Errorf("tried again an hour later, though the window ends in a minute")
	}
}

// A running backup that takes too long is asked to stop, and then fails with the reason. A
// waiting one fails at once.
func TestStopBackup(t *testing.T) {
	env := retryEnv(t)
	stop := &command.StopBackup{ID: "live", Attempt: 1, Reason: "too long"}
	env.MustApply("plan:fail", stop)
	b := env.Backup("live")
	if !b.Cancel || !b.Status.Live() {
		t.Fatalf("%+v", b.Run)
	}
	if _, err := env.Try("plan:fail", stop); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("stopped twice: got %v, want the code %q", err, fsm.Conflict)
	}

	end := &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}}
	env.MustApply("node:b1", end, end)
	b = env.Backup("live")
	if b.Status != fsm.Failed || b.Error != "too long" {
		t.Errorf("got %+v, want b.Status %q and b.Error %q", b.Run, fsm.Failed, "too long")
	}

	env = fsmtest.Populated(t)
	env.MustApply("plan:fail", stop)
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "just in time", Stats: fsm.Stats{Files: 3}},
	})

	b = env.Backup("live")
	if b.Status != fsm.Succeeded || b.Error != "" {
		t.Errorf("got %+v, want b.Status %q and no b.Error", b.Run, fsm.Succeeded)
	}

	env = fsmtest.Populated(t)
	env.MustApply("plan:fail", stop, &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "the node is gone"})
	b = env.Backup("live")
	if b.Status != fsm.Failed || b.Error != "too long" {
		t.Errorf("got %+v, want b.Status %q and b.Error %q", b.Run, fsm.Failed, "too long")
	}

	env.MustApply("plan:fail", &command.StopBackup{ID: "wait", Attempt: 0, Reason: "the window has passed"})
	b = env.Backup("wait")
	switch {
	case b.Status != fsm.Failed:
		t.Errorf("b.Status = %q, want %q", b.Status, fsm.Failed)
	case b.Error != "the window has passed":
		t.Errorf("b.Error = %q, want %q", b.Error, "the window has passed")
	case b.FinishedAt == 0:
		t.Error("b.FinishedAt is 0, want a value")
	}

	fsmtest.CheckInvariants(env)
}

// The output of a run is stored beside its warnings. A new attempt replaces both.
func TestOutputOfRuns(t *testing.T) {
	env := retryEnv(t)
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Warnings: []string{"w"}, Log: []string{"before: hello"}},
	})

	w, _ := env.View().Warnings.Get("live")
	if len(w.Texts) != 1 || len(w.Log) != 1 {
		t.Fatalf("got %+v, want len(Texts) 1 and len(Log) 1", w)
	}

	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "live",
		From:     fsm.Interrupted,
		Attempt:  1,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 2,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s", Stats: fsm.Stats{Files: 3}},
	})

	w, _ = env.View().Warnings.Get("live")
	if len(w.Texts) != 0 || len(w.Log) != 0 {
		t.Errorf("got %+v, want no Texts and no Log", w)
	}

	fsmtest.CheckInvariants(env)
}

// An empty list must not stay in a row, or its digest would change on the way through a snapshot.
func TestEmptiedListsSurviveASnapshot(t *testing.T) {
	noLabels := fsm.ConstraintChange{Labels: &map[string]string{}}
	for name, cmd := range map[string]fsm.Command{
		"placement": &command.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Storages: noLabels}},
		"options":   &command.UpdateTask{ID: "t1", TaskOptionsChange: fsm.TaskOptionsChange{Pre: &[]string{}}},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.Populated(t)
			env.MustApply("user:adm", cmd)
			fsmtest.CheckInvariants(env)
		})
	}
}
