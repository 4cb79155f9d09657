package plan_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestSearchesForBackupsLeaveSlotsForRestores(t *testing.T) {
	const clients = 10

	g := newGridWithBackup(t)
	for i := 1; i < clients; i++ {
		name := fmt.Sprint("many", i)
		g.client(name)
		g.task(name, name)
		g.do("plan:assign", &command.PutAssignment{Client: name, Storages: []string{"s1"}})
		g.queue(name, name)
		g.run(name, fsm.Succeeded)
	}

	g.now = g.now.Add(time.Hour)
	g.do("user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})

	managers, searched := g.view().Nodes.Count("role", fsm.RoleBackupManager), 0
	for range 2 * clients {
		ids, _ := runFor(g, 2*time.Minute, plan.Prove)
		searches := slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
			j, _ := g.view().Jobs.Get(id)
			return j.Backup != ""
		})
		if len(searches) > managers {
			t.Fatalf("got %d searches at once, want at most %d", len(searches), managers)
		}

		searched += len(searches)
		for _, id := range ids {
			finish(g, id, fsm.Succeeded)
		}
	}

	if searched != clients {
		t.Errorf("got %d searches, want one for each of the %d repositories", searched, clients)
	}
}
