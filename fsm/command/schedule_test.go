package command_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// Steps over all days restrict the weekdays as in cron.
func TestStepsOverDays(t *testing.T) {
	for _, c := range []struct {
		cron string
		want []string
	}{
		{"0 3 */2 * mon", []string{"06-01", "06-15", "06-29"}},
		{"0 3 1-31/2 * mon", []string{"06-01", "06-03", "06-05"}},
		{"0 3 2-6/2 * wed", []string{"06-02", "06-03", "06-04"}},
		{"0 3 */2 * *", []string{"06-01", "06-03", "06-05"}},
		{"0 3 1 * */2", []string{"08-01", "09-01", "10-01"}},
	} {
		s, err := (&command.CreateSchedule{Name: "s", Cron: c.cron}).Preview()
		if err != nil {
			t.Fatal(err)
		}
		slots, err := s.Slots()
		if err != nil {
			t.Fatal(err)
		}

		slot := time.Date(2026, 5, 31, 12, 0, 0, 0, time.UTC)
		for i, want := range c.want {
			if slot = slots.Next(slot); slot.Format("01-02") != want {
				t.Errorf("%s: slot %d is %s, not %s", c.cron, i, slot, want)
			}
		}
	}
}

// The delay is always the same, is shorter than the jitter, and spreads tasks over it.
func TestDelay(t *testing.T) {
	s := &fsm.Schedule{Jitter: 10 * time.Minute}
	var early, late int
	for i := range 1000 {
		d := s.Delay(fmt.Sprint("task", i), fsmtest.StartTime)
		switch {
		case d < 0:
			t.Fatalf("d = %v, want at least 0", d)
		case d >= s.Jitter:
			t.Fatalf("d = %v, want less than %v", d, s.Jitter)
		case d != s.Delay(fmt.Sprint("task", i), fsmtest.StartTime):
			t.Fatalf("d = %v, want %v", d, s.Delay(fmt.Sprint("task", i), fsmtest.StartTime))
		}

		if d < s.Jitter/2 {
			early++
		} else {
			late++
		}
	}

	if early < 400 || late < 400 {
		t.Errorf("%d in the first half and %d in the second", early, late)
	}
}

func TestScheduleChecks(t *testing.T) {
	env := fsmtest.Populated(t)
	at := []string{"02:30"}
	for _, c := range []struct {
		field string
		cmd   command.CreateSchedule
	}{
		{"cron", command.CreateSchedule{}},
		{"cron", command.CreateSchedule{Cron: "@daily", Calendar: []calendar.Rule{{At: at}}}},
		{"calendar", command.CreateSchedule{Calendar: []calendar.Rule{{}}}},
		{"calendar", command.CreateSchedule{Calendar: []calendar.Rule{{At: []string{"2:30"}}}}},
		{"calendar", command.CreateSchedule{Calendar: []calendar.Rule{{At: []string{"24:00"}}}}},
		{"calendar", command.CreateSchedule{Calendar: []calendar.Rule{{At: at, Weekdays: []string{"monday"}}}}},
		{"calendar", command.CreateSchedule{Calendar: []calendar.Rule{{At: at, Nth: 1}}}},
		{"calendar", command.CreateSchedule{Calendar: []calendar.Rule{{At: at, Nth: 6, Weekdays: []string{"mon"}}}}},
		{"calendar", command.CreateSchedule{Calendar: []calendar.Rule{{At: at, Day: 32}}}},
		{"calendar", command.CreateSchedule{Calendar: []calendar.Rule{{At: at, Day: 1, Weekdays: []string{"mon"}}}}},
		{"calendar", command.CreateSchedule{Calendar: slices.Repeat([]calendar.Rule{{At: at}}, 65)}},
		{"window", command.CreateSchedule{Cron: "@daily", Window: time.Second}},
		{"jitter", command.CreateSchedule{Cron: "@daily", Jitter: 25 * time.Hour}},
		{"jitter", command.CreateSchedule{Cron: "@daily", Jitter: time.Hour, Window: time.Hour}},
	} {
		c.cmd.ID, c.cmd.Name = "bad", "bad"
		_, err := env.Try("user:adm", &c.cmd)
		e, ok := errors.AsType[*fsm.Error](err)
		switch {
		case !ok:
			t.Errorf("%+v: got %v, want a *fsm.Error", c.cmd, err)
		case len(e.Fields) != 1:
			t.Errorf("%+v: e.Fields = %+v, want a length of 1", c.cmd, e.Fields)
		case e.Fields[0].Field != c.field:
			t.Errorf("%+v: e.Fields[0].Field = %q, want %q", c.cmd, e.Fields[0].Field, c.field)
		}
	}
}

// A calendar replaces a cron expression, and the other way round. Slots during a pause are
// not caught up.
func TestUpdateSchedule(t *testing.T) {
	env := fsmtest.Populated(t)
	row := func() *fsm.Schedule {
		s, _ := env.View().Schedules.Get("nightly")
		return s
	}

	env.MustApply("user:adm", &command.UpdateSchedule{
		ID:       "nightly",
		Calendar: &[]calendar.Rule{{At: []string{"02:30"}}},
	})
	s := row()
	if s.Cron != "" || len(s.Calendar) != 1 {
		t.Errorf("got %+v, want no Cron and len(Calendar) 1", s)
	}

	env.MustApply("user:adm", &command.UpdateSchedule{ID: "nightly", Cron: new("@daily"), Window: new(time.Hour)})
	s = row()
	switch {
	case s.Cron != "@daily":
		t.Errorf("s.Cron = %q, want %q", s.Cron, "@daily")
	case len(s.Calendar) != 0:
		t.Errorf("s.Calendar = %+v, want none", s.Calendar)
	case s.Window != time.Hour:
		t.Errorf("s.Window = %v, want %v", s.Window, time.Hour)
	}

	_, err := env.Try("user:adm", &command.UpdateSchedule{
		ID:          "nightly",
		Paused:      new(true),
		PausedUntil: new(env.Now.Add(-time.Hour)),
	})
	if fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("a pause until an hour ago: got %v, want the code %q", err, fsm.Invalid)
	}

	env.MustApply("user:adm", &command.UpdateSchedule{ID: "nightly", Paused: new(true)})
	env.Now = env.Now.Add(100 * time.Hour)
	if s := row(); !s.PausedAt(env.Now) {
		t.Errorf("%+v", s)
	}

	env.MustApply("user:adm", &command.UpdateSchedule{ID: "nightly", Paused: new(false)})
	for task := range env.View().Tasks.By("schedule", "nightly") {
		if task.LastSlot < env.Now {
			t.Errorf("task %s would catch up slots since %s", task.Name, task.LastSlot)
		}
	}

	fsmtest.CheckInvariants(env)
}

func TestScheduleCommands(t *testing.T) {
	runCases(t, []commandCase{
		{
			by:   "user:op",
			cmd:  &command.CreateSchedule{ID: "s9", Name: "new", Cron: "@daily"},
			want: []string{"+ schedules/s9 cron=@daily, enabled=true, missed=run_once, name=new, zone=UTC"},
		},
		{
			name: "no expression",
			by:   "user:op",
			cmd:  &command.CreateSchedule{ID: "s9", Name: "new"},
			code: fsm.Invalid,
		},
		{
			name: "rule",
			by:   "user:op",
			cmd: &command.CreateSchedule{
				ID:     "s9",
				Name:   "new",
				Cron:   "@daily",
				Missed: "twice",
			},
			code: fsm.Invalid,
		},
		{
			name: "name taken",
			by:   "user:op",
			cmd:  &command.CreateSchedule{ID: "s9", Name: "nightly", Cron: "@daily"},
			code: fsm.Conflict,
		},
		{
			name: "without the right",
			by:   "user:aud",
			cmd:  &command.CreateSchedule{ID: "s9", Name: "new", Cron: "@daily"},
			code: fsm.Denied,
		},

		{
			name: "its tasks begin with the next slot",
			by:   "user:op",
			cmd:  &command.UpdateSchedule{ID: "nightly", Cron: new("@hourly")},
			want: []string{"~ schedules/nightly cron", "~ tasks/t1 last_slot"},
		},
		{
			name: "name",
			by:   "user:op",
			cmd:  &command.UpdateSchedule{ID: "nightly", Name: new("late")},
			want: []string{"~ schedules/nightly name"},
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.UpdateSchedule{ID: "nightly", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.UpdateSchedule{ID: "x"},
			code: fsm.NotFound,
		},

		{
			name: "in use",
			by:   "user:op",
			cmd:  &command.RemoveSchedule{ID: "nightly"},
			code: fsm.Conflict,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.RemoveSchedule{ID: "nightly", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.RemoveSchedule{ID: "x"},
			code: fsm.NotFound,
		},
	})

	env := fsmtest.Populated(t)
	env.MustApply(
		"user:op",
		&command.UpdateTask{ID: "t1", Schedule: new("")},
		&command.RemoveSchedule{ID: "nightly"},
	)

	fsmtest.CheckInvariants(env)
}
