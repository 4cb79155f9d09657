package plan_test

import (
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

// newLaptopGrid adds the client laptop to a grid, with its own agent lap and the task home.
func newLaptopGrid(t *testing.T) *testGrid {
	g := newGrid(t)
	g.client("laptop")
	g.task("home", "laptop")
	g.enrol("lap", "laptop")

	return g
}

func TestAbsencesAreNoFailures(t *testing.T) {
	const times = 3 * fsm.MaxAttempts

	report := func(reason string) func(*testGrid, *fsm.Backup) {
		return func(g *testGrid, b *fsm.Backup) {
			g.do("node:"+b.Node, &command.InterruptBackup{ID: b.ID, Attempt: b.Attempt, Reason: reason})
		}
	}

	sleep := func(g *testGrid, b *fsm.Backup) {
		g.mark(b.Node, fsm.Offline)
		g.apply(plan.Fail)
		g.mark(b.Node, fsm.Online)
	}

	wakeWithError := func(g *testGrid, b *fsm.Backup) {
		sleep(g, b)
		failure := fsm.Outcome{Status: fsm.Failed, Error: "refused by the storage"}
		_ = g.try("node:"+b.Node, &command.FinishBackup{ID: b.ID, Attempt: b.Attempt, Outcome: failure})
	}

	for _, c := range []struct {
		name, task string
		interrupt  func(*testGrid, *fsm.Backup)
		pause      time.Duration
		status     fsm.Status
		attempts   int32
	}{
		{"sleep", "home", sleep, 5 * time.Second, fsm.Interrupted, times},
		{"error after waking", "home", wakeWithError, 5 * time.Second, fsm.Interrupted, times},
		{"shutdown", "home", report(fsm.AgentStopped), 5 * time.Second, fsm.Interrupted, times},
		{"crash", "home", report("the agent ended during the run"), time.Hour, fsm.Failed, fsm.MaxAttempts},
		{"backup manager", "t1", sleep, time.Hour, fsm.Failed, fsm.MaxAttempts},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := newLaptopGrid(t)
			g.queue("b", c.task)
			g.apply(plan.Assign)

			for range times {
				g.apply(plan.Place)
				if b, _ := g.view().Backups.Get("b"); b.Status.Live() {
					c.interrupt(g, b)
				}
				g.now = g.now.Add(c.pause)
			}

			b, _ := g.view().Backups.Get("b")
			if b.Status != c.status || b.Attempt != c.attempts {
				t.Errorf("got %s after %d attempts, want %s after %d", b.Status, b.Attempt, c.status, c.attempts)
			}
		})
	}
}

// countBackups returns how many of the described commands create a backup.
func countBackups(commands []string) int {
	return strings.Count(strings.Join(commands, "\n"), "backup.create")
}

func TestOneBackupForAllMissedTimes(t *testing.T) {
	for _, c := range []struct {
		name     string
		schedule command.CreateSchedule
		status   fsm.Status
		further  int
	}{
		{"cron", command.CreateSchedule{Cron: "0 * * * *"}, fsm.Succeeded, 0},
		{"interval", command.CreateSchedule{Cron: "@every 1h"}, fsm.Warning, 0},
		{"jitter", command.CreateSchedule{Cron: "0 * * * *", Jitter: 20 * time.Minute}, fsm.Succeeded, 0},
		{"the late backup fails", command.CreateSchedule{Cron: "0 * * * *"}, fsm.Failed, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := newGrid(t)
			createSchedule(g, c.schedule)
			g.now = g.now.Add(90 * time.Minute)
			g.apply(plan.Schedule)

			g.now = g.now.Add(7 * 24 * time.Hour)
			g.run(g.view().Backups.First().ID, c.status)
			if got, _ := g.plan(plan.Schedule); countBackups(describe(got)) != c.further {
				t.Errorf("after the late backup: got %v, want %d backups", describe(got), c.further)
			}

			g.now = g.now.Add(time.Hour)
			if got := g.apply(plan.Schedule); countBackups(got) != 1 {
				t.Errorf("at the next time: got %v, want one backup", got)
			}
		})
	}
}

func TestTaskOfRemovedNodeSaysWhatToDo(t *testing.T) {
	g := newLaptopGrid(t)
	g.task("bound", "c1", func(c *command.CreateTask) { c.Nodes = []string{"b2"} })
	g.do("user:admin", &command.RemoveNode{ID: "b2", Force: true})
	g.queue("b", "bound")
	g.apply(plan.Assign)

	b, _ := g.view().Backups.Get("b")
	const want = "b2, which was removed; choose another node: bcm task update"
	if got := placement.BackupWait(g.view(), b).Text; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}
