package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// newDividedEnv returns an environment in which d1 runs a backup that has queued three parts.
func newDividedEnv(t *testing.T, taskOptions fsm.TaskOptions) *fsmtest.Divided {
	env := fsmtest.AddNAS(fsmtest.Populated(t), taskOptions)
	env.StartBackup()
	env.MustApply("node:d1", env.Add(1, 2, 3))

	return env
}

var threeReaders = fsm.TaskOptions{Readers: 3}

func TestReaderOptionsAreValidated(t *testing.T) {
	update := func(readers fsm.Readers, maxReads int) fsm.Command {
		change := fsm.TaskOptionsChange{Readers: &readers, MaxReads: &maxReads}
		return &command.UpdateTask{ID: "t1", TaskOptionsChange: change}
	}

	job := func(kind fsm.JobKind, readers fsm.Readers) fsm.Command {
		return &command.CreateJob{
			ID:      "new",
			Kind:    kind,
			Backup:  "done",
			Readers: readers,
		}
	}

	for _, c := range []struct {
		cmd  fsm.Command
		want string // in the error
	}{
		{update(64, 4096), "<nil>"},
		{update(fsm.AutoReaders, 0), "<nil>"},
		{update(65, 0), "between 1 and 64, or be auto"},
		{update(-2, 0), "between 1 and 64, or be auto"},
		{update(2, -1), "between 1 and 4096"},
		{update(2, 4097), "between 1 and 4096"},
		{job(fsm.VerifyJob, 8), "<nil>"},
		{job(fsm.VerifyJob, 65), "between 1 and 64"},
		{job(fsm.DrillJob, 2), "only restores and verifications"},
	} {
		env := fsmtest.Populated(t)
		if _, err := env.Try("user:root", c.cmd); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v, want %s", c.cmd, err, c.want)
		}
	}
}

func TestClusterExplainsUndividedBackups(t *testing.T) {
	update := func(c command.UpdateTask) func(*fsmtest.Divided) {
		c.ID = "nas"
		return func(env *fsmtest.Divided) { env.MustApply("user:root", &c) }
	}

	downgrade := func(ids ...string) func(*fsmtest.Divided) {
		return func(env *fsmtest.Divided) {
			for _, id := range ids {
				env.MustApply("node:"+id, &command.ReportNode{ID: id, Version: "0.2", Understands: 6})
			}
		}
	}

	dump := &fsm.Source{Command: []string{"dump"}, Name: "dump"}
	oneReader := fsm.TaskOptionsChange{Readers: new(fsm.Readers(1))}
	oneRead := fsm.TaskOptionsChange{MaxReads: new(1)}

	for _, c := range []struct {
		change func(*fsmtest.Divided)
		want   string
	}{
		{update(command.UpdateTask{TaskOptionsChange: oneReader}), fsm.UndividedOneReader},
		{update(command.UpdateTask{TaskOptionsChange: oneRead}), fsm.UndividedOneRead},
		{update(command.UpdateTask{Source: dump}), fsm.UndividedCommand},
		{update(command.UpdateTask{Nodes: &[]string{"d1"}}), fsm.UndividedNoOtherNode},
		{downgrade("d2", "d3"), fsm.UndividedNoOtherNode},
		{downgrade("d1"), "node name-d1 runs version 0.2, which can't divide runs; update it"},
	} {
		env := fsmtest.AddNAS(fsmtest.Populated(t), threeReaders)
		c.change(env)
		env.StartBackup()

		got := fsm.WhyNoDivision(env.View().Tables, env.Run)
		if d, ok := env.View().Divisions.Get(env.Run); ok {
			got = d.Explanation
		}

		if got != c.want {
			t.Errorf("got the reason %q, want %q", got, c.want)
		}
		if o := env.Order("d1", fsm.BackupOrder); o.Division != nil {
			t.Errorf("%s: got the division %+v in the order, want none", c.want, o.Division)
		}
		if _, err := env.Try("node:d1", env.Add(1)); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: adding a part: got %v, want a conflict", c.want, err)
		}
	}
}

func TestCommandsOfParts(t *testing.T) {
	for name, c := range map[string]struct {
		by     string
		change func(*command.AddParts)
		want   fsm.Code
	}{
		"repeated":        {"d1", func(c *command.AddParts) { c.Parts = c.Parts[:1] }, ""},
		"another node":    {"d2", func(*command.AddParts) {}, fsm.Conflict},
		"another attempt": {"d1", func(c *command.AddParts) { c.Attempt = 2 }, fsm.Conflict},
		"another session": {"d1", func(c *command.AddParts) { c.Session = "other" }, fsm.Conflict},
		"another epoch":   {"d1", func(c *command.AddParts) { c.Epoch++ }, fsm.Conflict},
		"number 0":        {"d1", func(c *command.AddParts) { c.Parts[2].Number = 0 }, fsm.Invalid},
		"number 513":      {"d1", func(c *command.AddParts) { c.Parts[2].Number = 513 }, fsm.Invalid},
		"large":           {"d1", func(c *command.AddParts) { c.Parts[2].Spec = make([]byte, 16<<10+1) }, fsm.Invalid},
	} {
		env := newDividedEnv(t, threeReaders)
		cmd := env.Add(3, 4, 5)
		c.change(cmd)

		if _, err := env.Try("node:"+c.by, cmd); fsm.CodeOf(err) != c.want {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
		rows, count := env.View().Parts.Len(), env.Division().Parts
		if rows != 3 || count != 3 {
			t.Errorf("%s: got %d rows and a count of %d, want 3 parts", name, rows, count)
		}
	}
}

func TestEndsOfAPart(t *testing.T) {
	for _, c := range []struct {
		ends []fsm.PartEnd
		want string
	}{
		{[]fsm.PartEnd{fsm.EndComplete}, "ended, 1 done, 0 failed, 0 repeats, refused false"},
		{[]fsm.PartEnd{fsm.EndStopped}, "ended, 1 done, 0 failed, 0 repeats, refused false"},
		{[]fsm.PartEnd{fsm.EndPermanentFailure}, "ended, 0 done, 1 failed, 0 repeats, refused false"},
		{[]fsm.PartEnd{fsm.EndReturned}, "queued, 0 done, 0 failed, 0 repeats, refused false"},
		{[]fsm.PartEnd{fsm.EndSourceMismatch}, "queued, 0 done, 0 failed, 0 repeats, refused true"},
		{[]fsm.PartEnd{fsm.EndFailed, fsm.EndComplete}, "ended, 1 done, 0 failed, 1 repeats, refused false"},
		{slices.Repeat([]fsm.PartEnd{fsm.EndFailed}, 3), "ended, 0 done, 1 failed, 2 repeats, refused true"},
	} {
		env := newDividedEnv(t, threeReaders)
		for _, end := range c.ends {
			env.Assign(1, "d2")
			_, _ = env.Try("node:d2", env.Finish(1, end)) // a repeated report must change nothing
		}

		d := env.Division()
		got := fmt.Sprintf("%s, %d done, %d failed, %d repeats, refused %t",
			env.Part(1).Status, d.Done, d.Failed, d.RepeatCount, d.IsRefused("d2"))
		if got != c.want {
			t.Errorf("after %v: got %s, want %s", c.ends, got, c.want)
		}
	}
}

func TestPartsEndWithTheirAttempt(t *testing.T) {
	finish := func(status fsm.Status) fsm.Command {
		return &command.FinishBackup{ID: "divided", Attempt: 1, Outcome: fsm.Outcome{Status: status}}
	}

	for _, end := range []fsm.Command{
		finish(fsm.Succeeded),
		finish(fsm.Failed),
		finish(fsm.Cancelled),
		&command.InterruptBackup{ID: "divided", Attempt: 1, Reason: "lost"},
	} {
		env := newDividedEnv(t, threeReaders)
		events := env.View().Events.Len()
		env.Assign(1, "d2")
		env.Assign(2, "d2")
		env.Finish(1, fsm.EndComplete)

		if got := env.View().Events.Len(); got != events {
			t.Errorf("got %d audit rows after the commands of parts, want %d", got, events)
		}

		before := env.View()
		env.MustApply("node:d1", end)

		rows, o := env.View().Parts.Len(), env.Order("d2", fsm.PartsOrder)
		if rows != 0 || o != nil {
			t.Errorf("%+v: got %d parts and the order %+v, want neither", end, rows, o)
		}
		if got := env.Permissions("d2"); got != "[]" {
			t.Errorf("%+v: got the permissions %s for the reader, want none", end, got)
		}
		if woken, _ := dispatch.NodesWithChangedOrders(before, env.View()); !woken["d2"] {
			t.Errorf("%+v: got new orders for %v, want them for d2", end, woken)
		}

		d := env.Division()
		switch {
		case d.Open:
			t.Errorf("%+v: d.Open = true, want false", end)
		case d.Done != 1:
			t.Errorf("%+v: d.Done = %v, want 1", end, d.Done)
		case d.Reader("d2").Done.Files != 10:
			t.Errorf("%+v: d.Reader(d2).Done.Files = %v, want 10", end, d.Reader("d2").Done.Files)
		case d.LongestPart != "folder-1":
			t.Errorf("%+v: d.LongestPart = %q, want folder-1", end, d.LongestPart)
		}

		fsmtest.CheckInvariants(env.Env)
	}
}

func TestNewSessionStartsWithoutOldParts(t *testing.T) {
	env := newDividedEnv(t, threeReaders)
	env.Assign(1, "d2")
	env.Finish(1, fsm.EndComplete)

	second := env.Add(1)
	second.Session, second.Replaces = "second", "first"
	env.MustApply("node:d1", second)

	if _, err := env.Try("node:d1", env.Add(4)); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a late report of the first session: got %v, want a conflict", err)
	}
	d := env.Division()
	if d.Parts != 1 || d.Done != 0 || env.Part(1).Status != fsm.PartQueued {
		t.Errorf("got %+v, want one queued part", d.DivisionSummary)
	}

	env.Assign(1, "d2")
	if got := env.Order("d2", fsm.PartsOrder).Attempt; got != 2 {
		t.Errorf("got attempt %d in the reader's order, want 2", got)
	}
}
