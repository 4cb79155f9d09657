package plan_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Grids of random machines, sites and sizes grow, fill up, fail and drain. Each command must obey the rule of
// placement. In the end the plans rest, and nothing is left that they should correct.
func TestPlacementInRandomGrids(t *testing.T) {
	for _, seed := range []uint64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 62, 69} {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			rnd, g := rand.New(rand.NewPCG(seed, 4)), newDiskGrid(t, 2)
			g.check = g.checkChange
			for range 2 + rnd.IntN(3) {
				g.addRandomDisk(rnd)
			}
			for i := range 5 {
				name := fmt.Sprint("d", i)
				g.client(name)
				change := &command.UpdateClient{ID: name, Copies: new(1 + rnd.IntN(3)), Stripes: new(1 + i/4)}
				if i == 3 {
					change.Placement.Spread = new(fsm.SpreadSite)
				}

				g.do("user:admin", change)
				g.task(name, name)
			}

			for range 40 {
				g.randomDiskEvent(rnd)
				g.pass([]int{0, 1, 8}[rnd.IntN(3)])
			}

			g.comeToRest()
			for volume := range g.view().Repositories.All() {
				g.checkAtRest(volume)
			}
		})
	}
}

func (g *diskGrid) addRandomDisk(rnd *rand.Rand) {
	machine := rnd.IntN(6)
	site := []string{"main", "main", "main", "branch", "branch", "third"}[machine]
	g.addDisk(fmt.Sprint("s", len(g.disks)), fmt.Sprint("h", machine), site, 100<<rnd.IntN(6))
}

func (g *diskGrid) randomDiskEvent(rnd *rand.Rand) {
	id, client := fmt.Sprint("s", rnd.IntN(len(g.disks))), fmt.Sprint("d", rnd.IntN(5))
	switch rnd.IntN(10) {
	case 0:
		g.addRandomDisk(rnd)
	case 1, 2:
		status := []fsm.NodeStatus{fsm.Online, fsm.Online, fsm.Offline}[rnd.IntN(3)]
		for _, other := range slices.Sorted(maps.Keys(g.disks)) {
			if g.disks[other].machine == g.disks[id].machine {
				g.mark(other, status)
			}
		}
	case 3:
		g.mode(id, []fsm.NodeMode{fsm.Active, fsm.Draining}[rnd.IntN(2)])
	case 4:
		g.crowd(id, rnd.Int64N(g.disks[id].size))
	case 5:
		g.do("user:admin", &command.UpdateClient{ID: client, Copies: new(1 + rnd.IntN(3))})
	default:
		g.write(client, 1+rnd.Int64N(80))
	}
}

func (g *diskGrid) comeToRest() {
	for _, id := range slices.Sorted(maps.Keys(g.disks)) {
		g.mark(id, fsm.Online)
		g.mode(id, fsm.Active)
	}

	g.pass(60)
	g.changes = 0
	if g.pass(20); g.changes > 0 {
		g.t.Fatalf("got %d changes after ten quiet hours, want none", g.changes)
	}
}

func (g *diskGrid) machinesOf(storages []string) map[string]bool {
	machines := map[string]bool{}
	for _, id := range storages {
		machines[g.disks[id].machine] = true
	}
	return machines
}

func (g *diskGrid) lacks(volume *fsm.Repository, id string) int64 {
	return max(g.disks[volume.Primary()].data[volume.ID]-g.disks[id].data[volume.ID], 0)
}

// unclaimed returns the space that a disk has left when all its copies are whole.
func (g *diskGrid) unclaimed(id string) int64 {
	free := g.disks[id].free()
	for volume := range g.view().Repositories.By("storage", id) {
		free -= g.lacks(volume, id)
	}
	return free
}

// spareMachine returns a working disk on a further machine that stays below 80 % with a copy of a volume.
func (g *diskGrid) spareMachine(volume *fsm.Repository) string {
	for n := range g.view().Nodes.By("role", fsm.RoleStorage) {
		d := g.disks[n.ID]
		hasRoom := g.unclaimed(n.ID)-g.lacks(volume, n.ID) > d.size/5
		if hasRoom && n.Ready(fsm.RoleStorage) && !g.machinesOf(volume.Storages)[d.machine] {
			return n.ID
		}
	}

	return ""
}

func (g *diskGrid) checkChange(before *fsm.View, old, volume *fsm.Repository) {
	g.t.Logf("%s: %s from %v to %v, moves %v", g.now, volume.Name, old.Storages, volume.Storages, volume.Moves)
	for _, id := range volume.Storages {
		if !slices.Contains(old.Storages, id) && g.lacks(volume, id) > 0 && g.unclaimed(id) < 0 {
			g.t.Fatalf("%s has no room for it", id)
		}
	}

	wanted, machines := before.WantedCopies(volume.ID), len(g.machinesOf(volume.Storages))
	if !old.HasData && machines < len(volume.Storages) && g.spareMachine(volume) != "" {
		g.t.Fatalf("new copies share a machine, although %s has room", g.spareMachine(volume))
	}

	whole := func(storages []string) []string {
		return slices.DeleteFunc(slices.Clone(storages), func(id string) bool { return g.lacks(volume, id) > 0 })
	}
	if !old.HasData {
		return
	}

	working := slices.DeleteFunc(whole(old.Storages), func(id string) bool {
		n, _ := before.Nodes.Get(id)
		return n.Mode != fsm.Active
	})
	had, has := len(g.machinesOf(working)), len(g.machinesOf(whole(volume.Storages)))
	if has < min(had, wanted) {
		g.t.Fatalf("whole copies were on %d machines, and are on %d", had, has)
	}
}

func (g *diskGrid) checkAtRest(volume *fsm.Repository) {
	if !volume.HasData {
		return
	}

	v := g.view()
	r, _ := v.Repositories.Get(v.WholeRepository(volume.ID))
	isShort := len(g.machinesOf(volume.Storages)) < v.WantedCopies(volume.ID) && r.Name != "d3"
	spare := g.spareMachine(volume)
	if isShort && spare != "" {
		g.t.Errorf("%s stays on %v, although %s has room", volume.Name, volume.Storages, spare)
	}

	for _, id := range volume.Storages[1:] {
		n, _ := v.Nodes.Get(id)
		isNeeded := len(volume.Storages) <= v.WantedCopies(volume.ID)
		if isNeeded && g.lacks(volume, id) > 0 && spare != "" && g.disks[spare].site == n.Site {
			g.t.Errorf("%s stays unfinished on %s, although %s has room", volume.Name, id, spare)
		}

		isNearer := n.Site == "main" && g.disks[volume.Primary()].site != "main"
		mayLead := g.lacks(volume, id) == 0 && !n.NearlyFull() && !fsm.WritesTo(v.Tables, r, id)
		if isNeeded && isNearer && mayLead {
			g.t.Errorf("%s is written to %s, although %s is near its reader", volume.Name, volume.Primary(), id)
		}
	}
}
