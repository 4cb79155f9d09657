package plan_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

const newClients = 12

// newGridOfNewClients returns a grid in which several clients have just had their first backups.
func newGridOfNewClients(t *testing.T) *testGrid {
	g := newGrid(t)
	for i := range newClients {
		id := fmt.Sprint(i)
		g.client("client" + id)
		g.task("task"+id, "client"+id)
		g.assignAndBackUp("client"+id, "task"+id, "first"+id)
	}

	week := 7 * fsm.Day
	upkeep(g, fsm.MaintenanceChange{DrillEvery: &week, ScrubEvery: &week})

	return g
}

func (g *testGrid) assignAndBackUp(client, task, backup string) {
	g.t.Helper()
	old, _ := g.view().Assignments.Get(client)
	g.do("plan:assign", &command.PutAssignment{
		Client:   client,
		From:     fsm.ValueOf(old).Index,
		Managers: []string{"b1"},
		Storages: []string{"s1"},
	})

	g.queue(backup, task)
	g.run(backup, fsm.Succeeded)
}

func TestFirstScrubComesWithinADay(t *testing.T) {
	g := newGridOfNewClients(t)
	scrubsIn := func(span time.Duration) (count int) {
		for range span / time.Hour {
			g.now = g.now.Add(time.Hour)
			for started := g.apply(plan.Scrub); len(started) > 0; started = g.apply(plan.Scrub) {
				for range started {
					g.finishNext(fsm.ScrubJob, copySucceeded(fsm.CopyReport{}))
					count++
				}
			}
		}

		return count
	}

	first, later := scrubsIn(fsm.Day), scrubsIn(5*fsm.Day)
	if first != newClients || later != 0 {
		t.Errorf("got %d scrubs on the first day and %d later, want %d and none", first, later, newClients)
	}
}

func TestFirstDrillComesWithinADay(t *testing.T) {
	g := newGridOfNewClients(t)
	drilledIn := func(span time.Duration) map[string]bool {
		backups := map[string]bool{}
		ids, _ := runFor(g, span, plan.Maintain)
		for _, id := range ids {
			j, _ := g.view().Jobs.Get(id)
			backups[j.Backup] = true
			finish(g, id, fsm.Succeeded)
		}

		return backups
	}

	if got := drilledIn(fsm.Day); len(got) != newClients {
		t.Errorf("got drills of %v, want one of each of %d tasks", got, newClients)
	}

	drilledIn(30 * fsm.Day)
	for i := range newClients {
		id := fmt.Sprint(i)
		g.do("user:admin", &command.UpdateClient{
			ID:            "client" + id,
			NewRepository: &fsm.NewRepository{ID: "next" + id, Password: []byte("sealed")},
		})
		g.assignAndBackUp("client"+id, "task"+id, "second"+id)
	}

	if got := drilledIn(fsm.Day); len(got) != newClients {
		t.Errorf("in new repositories: got drills of %v, want one of each of %d tasks", got, newClients)
	}
}
