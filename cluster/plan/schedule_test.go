package plan_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// createCron creates a schedule with a cron expression and assigns it to t1.
func createCron(g *testGrid, expr, zone string, missed fsm.MissedRuns) {
	g.t.Helper()
	g.do("user:admin", &command.CreateSchedule{
		ID:     "sch",
		Name:   "sch",
		Cron:   expr,
		Zone:   zone,
		Missed: missed,
	})

	id := "sch"
	g.do("user:admin", &command.UpdateTask{ID: "t1", Schedule: &id})
}

// createSchedule creates a schedule and assigns it to t1.
func createSchedule(g *testGrid, c command.CreateSchedule) {
	g.t.Helper()
	c.ID, c.Name = "sch", "sch"
	g.do("user:admin", &c)
	g.do("user:admin", &command.UpdateTask{ID: "t1", Schedule: &c.ID})
}

// pause pauses the schedule for a time, or until it is resumed.
func pause(g *testGrid, d time.Duration) {
	g.t.Helper()
	yes := true
	cmd := &command.UpdateSchedule{ID: "sch", Paused: &yes}
	if d > 0 {
		until := table.At(g.now.Add(d))
		cmd.PausedUntil = &until
	}

	g.do("user:admin", cmd)
}

func TestSchedule(t *testing.T) {
	off := false
	cases := []struct {
		name  string
		given func(g *testGrid)
		want  []string
		next  string // of the plan, before its commands are applied; RFC 3339
	}{
		{name: "no schedule", given: func(*testGrid) {}},
		{
			name:  "not yet",
			given: func(g *testGrid) { createCron(g, "0 13 * * *", "", "") },
			next:  "2026-01-15T13:00:00Z",
		},
		{
			name: "the slot has come",
			given: func(g *testGrid) {
				createCron(g, "0 13 * * *", "", "")
				g.now = noon.Add(time.Hour)
			},
			want: []string{"backup.create t1 2026-01-15T13:00:00Z"},
			next: "2026-01-16T13:00:00Z",
		},
		{
			name:  "a slot before the schedule was assigned",
			given: func(g *testGrid) { createCron(g, "0 11 * * *", "", "") },
			next:  "2026-01-16T11:00:00Z",
		},
		{
			name: "its time zone",
			given: func(g *testGrid) {
				createCron(g, "0 8 * * *", "America/New_York", "")
				g.now = noon.Add(61 * time.Minute)
			},
			want: []string{"backup.create t1 2026-01-15T13:00:00Z"},
			next: "2026-01-16T13:00:00Z",
		},
		{
			name: "the slot of summer time",
			given: func(g *testGrid) {
				createCron(g, "30 3 * * *", "Europe/Berlin", "")
				g.now = time.Date(2026, 3, 29, 1, 30, 0, 0, time.UTC)
			},
			want: []string{"task.miss", "backup.create t1 2026-03-29T01:30:00Z"},
			next: "2026-03-30T01:30:00Z",
		},
		{
			name: "many missed slots make one backup",
			given: func(g *testGrid) {
				createCron(g, "*/10 * * * *", "", fsm.RunMissedOnce)
				g.now = noon.Add(50*time.Hour + 7*time.Minute)
			},
			want: []string{"task.miss", "backup.create t1 2026-01-17T14:00:00Z"},
			next: "2026-01-17T14:10:00Z",
		},
		{
			name: "a year later",
			given: func(g *testGrid) {
				createCron(g, "* * 1 2 *", "", fsm.RunMissedOnce)
				g.now = noon.AddDate(1, 0, 0)
			},
			want: []string{"task.miss", "backup.create t1 2026-02-01T23:59:00Z"},
			next: "2027-02-01T00:00:00Z",
		},
		{
			name: "missed slots are skipped",
			given: func(g *testGrid) {
				createCron(g, "0 13 * * *", "", fsm.SkipMissed)
				g.now = noon.Add(66 * time.Minute)
			},
			want: []string{"task.miss"},
			next: "2026-01-16T13:00:00Z",
		},
		{
			name: "a little late is not missed",
			given: func(g *testGrid) {
				createCron(g, "0 13 * * *", "", fsm.SkipMissed)
				g.now = noon.Add(64 * time.Minute)
			},
			want: []string{"backup.create t1 2026-01-15T13:00:00Z"},
			next: "2026-01-16T13:00:00Z",
		},
		{
			name: "the previous backup is still open",
			given: func(g *testGrid) {
				createCron(g, "0 13 * * *", "", "")
				g.queue("r", "t1")
				g.now = noon.Add(time.Hour)
			},
			next: "2026-01-16T13:00:00Z",
		},
		{
			name: "a task that is off",
			given: func(g *testGrid) {
				createCron(g, "0 13 * * *", "", "")
				g.do("user:admin", &command.UpdateTask{ID: "t1", Enabled: &off})
				g.now = noon.Add(time.Hour)
			},
		},
		{
			name: "a schedule that is off",
			given: func(g *testGrid) {
				createCron(g, "0 13 * * *", "", "")
				g.do("user:admin", &command.UpdateSchedule{ID: "sch", Enabled: &off})
				g.now = noon.Add(time.Hour)
			},
		},
		{
			name: "a fixed interval, counted from the assignment",
			given: func(g *testGrid) {
				createCron(g, "@every 90m", "", "")
				g.now = noon.Add(200 * time.Minute)
			},
			want: []string{"task.miss", "backup.create t1 2026-01-15T15:00:00Z"},
			next: "2026-01-15T16:30:00Z",
		},
		{
			name: "an invalid expression is ignored",
			given: func(g *testGrid) {
				createCron(g, "soon", "Nowhere/Atlantis", "")
				g.now = noon.Add(time.Hour)
			},
		},
		{name: "a day that never comes", given: func(g *testGrid) { createCron(g, "0 0 30 2 *", "", "") }},
		{
			name: "the clock was set back",
			given: func(g *testGrid) {
				createCron(g, "0 * * * *", "", "")
				g.now = noon.Add(time.Hour)
				g.apply(plan.Schedule)
				g.cancelOpen("t1")
				g.now = noon.Add(-10 * time.Hour)
			},
			next: "2026-01-15T14:00:00Z",
		},
		{
			name: "a calendar",
			given: func(g *testGrid) {
				createSchedule(g, command.CreateSchedule{
					Calendar: []calendar.Rule{{Weekdays: []string{"fri"}, Nth: 3, At: []string{"02:30"}}},
					Zone:     "Europe/Berlin",
				})
				g.now = noon.Add(14 * time.Hour)
			},
			want: []string{"backup.create t1 2026-01-16T01:30:00Z"},
			next: "2026-02-20T01:30:00Z",
		},
		{
			name: "within its window",
			given: func(g *testGrid) {
				createSchedule(g, command.CreateSchedule{Cron: "0 13 * * *", Window: 2 * time.Hour})
				g.now = noon.Add(3 * time.Hour)
			},
			want: []string{"backup.create t1 2026-01-15T13:00:00Z"},
			next: "2026-01-16T13:00:00Z",
		},
		{
			name: "after its window",
			given: func(g *testGrid) {
				createSchedule(g, command.CreateSchedule{Cron: "0 13 * * *", Window: 2 * time.Hour})
				g.now = noon.Add(3*time.Hour + time.Second)
			},
			want: []string{"task.miss"},
			next: "2026-01-16T13:00:00Z",
		},
		{
			name: "paused",
			given: func(g *testGrid) {
				createSchedule(g, command.CreateSchedule{Cron: "0 13 * * *"})
				pause(g, 0)
				g.now = noon.Add(3 * time.Hour)
			},
		},
		{
			name: "paused until later",
			given: func(g *testGrid) {
				createSchedule(g, command.CreateSchedule{Cron: "0 13 * * *"})
				pause(g, 90*time.Minute)
				g.now = noon.Add(61 * time.Minute)
			},
			next: "2026-01-15T13:30:00Z",
		},
		{
			name: "slots during a pause are not caught up",
			given: func(g *testGrid) {
				createSchedule(g, command.CreateSchedule{Cron: "0 13,14 * * *"})
				pause(g, 90*time.Minute)
				g.now = noon.Add(100 * time.Minute)
			},
			next: "2026-01-15T14:00:00Z",
		},
		{
			name: "a slot at the end of a pause",
			given: func(g *testGrid) {
				createSchedule(g, command.CreateSchedule{Cron: "0 13 * * *"})
				pause(g, time.Hour)
				g.now = noon.Add(time.Hour)
			},
			want: []string{"backup.create t1 2026-01-15T13:00:00Z"},
			next: "2026-01-16T13:00:00Z",
		},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			g := newGrid(t)
			c.given(g)
			_, next := g.plan(plan.Schedule)
			if got := rfc(next); got != c.next {
				t.Errorf("runs again at %q, not at %q", got, c.next)
			}

			g.expect(plan.Schedule, c.want...)
		})
	}
}

func rfc(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// cancelOpen cancels the unfinished backups of a task.
func (g *testGrid) cancelOpen(task string) {
	g.t.Helper()
	for b := range g.view().Backups.By("open", task) {
		g.do("user:admin", &command.CancelBackup{ID: b.ID})
	}
}

// Two leaders create the same backup for a slot, and the second one is refused.
func TestScheduleOncePerSlot(t *testing.T) {
	g := newGrid(t)
	createCron(g, "0 13 * * *", "", "")
	g.now = noon.Add(time.Hour)
	one, _ := g.plan(plan.Schedule)
	two, _ := g.plan(plan.Schedule)
	a := one[0].(*command.CreateBackup)

	b := two[0].(*command.CreateBackup)
	if a.ID != b.ID || len(a.ID) != 26 {
		t.Fatalf("ids %q and %q", a.ID, b.ID)
	}

	g.do("plan:schedule", a)
	if err := g.try("plan:schedule", b); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the second leader got %v", err)
	}
	b.ID = "another"
	if err := g.try("plan:schedule", b); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the same slot under another id got %v", err)
	}
}

// A leader whose clock is ahead of the log cannot use up future slots.
func TestScheduleRefusesTheFuture(t *testing.T) {
	g := newGrid(t)
	createCron(g, "0 13 * * *", "", "")
	do, _ := plan.Schedule(g.view(), noon.Add(61*time.Minute)) // a wrong clock; the log is at noon
	if err := g.try("plan:schedule", do[0]); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a slot an hour ahead got %v", err)
	}

	g.now = noon.Add(56 * time.Minute)
	if err := g.try("plan:schedule", do[0]); err != nil {
		t.Errorf("a slot four minutes ahead got %v", err)
	}
}

// The jitter spreads the tasks of a slot: each gets one backup, at its own time within the jitter.
func TestScheduleJitter(t *testing.T) {
	g := newGrid(t)
	createSchedule(g, command.CreateSchedule{Cron: "0 13 * * *", Jitter: 10 * time.Minute})
	id := "sch"
	for i := range 50 {
		g.task(fmt.Sprintf("x%02d", i), "c1", func(c *command.CreateTask) { c.Schedule = id })
	}

	slot := table.At(noon.Add(time.Hour))
	begun := make(map[string]time.Duration)
	for _, next := g.plan(plan.Schedule); len(begun) < 51 &&
		next.Before(noon.Add(2*time.Hour)); _, next = g.plan(plan.Schedule) {
		g.now = next
		do, _ := g.plan(plan.Schedule)
		for _, cmd := range do {
			c := cmd.(*command.CreateBackup)
			_, twice := begun[c.Task]
			if twice || c.Slot != slot {
				t.Fatalf("%+v", c)
			}

			begun[c.Task] = g.now.Sub(slot.Time())
			g.do("plan:schedule", c)
		}
	}

	sch, _ := g.view().Schedules.Get("sch")
	for task, after := range begun {
		if after != sch.Delay(task, slot) || after >= 10*time.Minute {
			t.Errorf("%s started after %v", task, after)
		}
	}

	if len(begun) != 51 {
		t.Errorf("%d of 51 tasks were started", len(begun))
	}
}

// A jitter longer than the time between slots makes backups less frequent, but stops no task.
func TestScheduleLongJitter(t *testing.T) {
	g := newGrid(t)
	createSchedule(g, command.CreateSchedule{Cron: "* * * * *", Jitter: time.Hour})

	for range 180 {
		g.now = g.now.Add(time.Minute)
		g.apply(plan.Schedule)
		g.cancelOpen("t1")
	}

	if n := g.view().Backups.Len(); n < 3 {
		t.Errorf("%d backups in three hours of a slot each minute", n)
	}
}

// Each day of a year gets one backup, however wrong the leader's clock is, and also when daylight
// saving time begins or ends.
func TestScheduleOncePerDay(t *testing.T) {
	g := newGrid(t)
	createCron(g, "30 2 * * *", "Europe/Berlin", fsm.RunMissedOnce)
	rnd := rand.New(rand.NewPCG(3, 4))
	days := make(map[string]int)

	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}

	for real := noon; real.Before(noon.AddDate(1, 0, 0)); real = real.Add(
		time.Duration(1 + rnd.Int64N(int64(4*time.Hour))),
	) {
		g.now = real.Add(time.Duration(rnd.Int64N(int64(2*time.Hour))) - time.Hour) // the time on the leader's clock
		do, _ := g.plan(plan.Schedule)
		for _, cmd := range do {
			c := cmd.(*command.CreateBackup)
			days[c.Slot.Time().In(zone).Format(time.DateOnly)]++
			g.do("plan:schedule", c)
			g.cancelOpen("t1")
		}
	}

	for day := noon.AddDate(0, 0, 1); day.Before(noon.AddDate(0, 11, 0)); day = day.AddDate(0, 0, 1) {
		if n := days[day.Format(time.DateOnly)]; n != 1 {
			t.Errorf("%d backups of %s", n, day.Format(time.DateOnly))
		}
	}
}
