package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestReplayedSignOffKeepsTheLastContact(t *testing.T) {
	env := fsmtest.AtFormat(t, 14)
	before := env.Node("b1").LastSeen
	env.Now = env.Now.Add(6 * time.Minute)
	env.MustApply("node:b1", &command.LeaveNode{ID: "b1"})

	if got := env.Node("b1").LastSeen; got != before {
		t.Errorf("it was last seen at %v, want %v", got, before)
	}
}

func TestReplayedTaskHasNoNestedPaths(t *testing.T) {
	source := fsm.Source{Paths: []string{"/", "/home"}, OneFileSystem: true}
	create := &command.CreateTask{
		ID:     "x",
		Name:   "x",
		Client: "c1",
		Source: source,
	}

	fsmtest.AtFormat(t, 5).Expect("user:op", create, fsm.Invalid, "overlap")
}

// A schedule from before format 3 keeps its days: each second day, and also each Monday.
func TestReplayedScheduleKeepsItsDays(t *testing.T) {
	for format, want := range map[int]string{2: "06-03", 3: "06-15"} {
		env := fsmtest.AtFormat(t, format)
		env.MustApply("user:op", &command.CreateSchedule{ID: "s", Name: "s", Cron: "0 3 */2 * mon"})

		s, _ := env.View().Schedules.Get("s")
		slots, err := s.Slots()
		if err != nil {
			t.Fatal(err)
		}
		if got := slots.Next(time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)).Format("01-02"); got != want {
			t.Errorf("format %d: the next slot is on %s, want %s", format, got, want)
		}
	}
}
