package plan_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

func (g *volumeGrid) newRepository(id string) {
	g.t.Helper()
	g.do("user:admin", &command.UpdateClient{
		ID:            "c1",
		NewRepository: &fsm.NewRepository{ID: id, Password: []byte("sealed")},
	})
}

func TestWaitingBackupGoesToTheNewRepository(t *testing.T) {
	g := newVolumeGrid(t)
	g.extend("s2")
	g.mark("s1", fsm.Offline)
	g.mark("s2", fsm.Offline)
	waiting := g.begin()
	if waiting.Status != fsm.Queued {
		t.Fatalf("without its storage, the backup is %s", waiting.Status)
	}

	g.newRepository("fresh")
	g.settle()

	b, _ := g.view().Backups.Get(waiting.ID)
	if !b.IsStored() || b.Repository != "fresh" {
		t.Errorf("the backup is %s in %s", b.Status, b.Repository)
	}
	if old := g.repository("c1-old"); !slices.Equal(old.Storages, []string{"s1"}) {
		t.Errorf("the old repository is on %v", old.Storages)
	}
}

func TestFormerRepositoryKeepsItsCopiesThroughADrain(t *testing.T) {
	g := newVolumeGrid(t)
	g.copyToS2()
	g.newRepository("fresh")
	g.backUp()
	g.mode("s1", fsm.Draining)
	g.settle()
	g.settle()

	for _, name := range []string{"c1", "c1-old"} {
		on := g.repository(name).Storages
		if len(on) != 2 || slices.Contains(on, "s1") {
			t.Errorf("repository %s is on %v", name, on)
		}
	}

	if a, _ := g.view().Assignments.Get("c1"); !slices.Equal(a.Storages, g.repository("c1").Storages) {
		t.Errorf("the client is assigned to %v, its repository is on %v", a.Storages, g.repository("c1").Storages)
	}
	if n, _ := g.view().Nodes.Get("s1"); !n.Drained {
		t.Error("the drain doesn't end")
	}
}

func TestDrainNamesARepositoryWithoutClient(t *testing.T) {
	g := newVolumeGrid(t)
	g.reportSize("s2", "found", 10)
	g.do("system:adopt", &command.DescribeRepository{
		ID:          "found",
		Description: fsm.RepositoryDescription{Name: "db", Password: []byte("sealed")},
	})

	g.do("system:adopt", &command.AdoptRepository{ID: "found"})
	g.mode("s2", fsm.Draining)
	g.settle()

	n, _ := g.view().Nodes.Get("s2")
	wantText(t, "the drain", placement.WhyDrainStuck(g.view(), n), "bcm client add NAME --repository db")
}
