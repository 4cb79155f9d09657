package plan_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// testDisk is the truth about a storage, whatever the state says. Sizes are in GiB.
type testDisk struct {
	machine, site string
	size, foreign int64            // foreign is what other programs use
	data          map[string]int64 // by volume
	stalled       bool             // its copies don't end
}

func (d *testDisk) free() int64 {
	free := d.size - d.foreign
	for _, size := range d.data {
		free -= size
	}
	return free
}

// diskGrid is a grid in which all plans run, and whose disks fill up. Its reader b1 is at the site "main".
type diskGrid struct {
	*bucketGrid
	disks   map[string]*testDisk
	changes int // of the storages or moves of any volume
	check   func(before *fsm.View, old, volume *fsm.Repository)
}

func newDiskGrid(t *testing.T, copies int) *diskGrid {
	g := &diskGrid{bucketGrid: newBucketGrid(t, copies), disks: map[string]*testDisk{}}
	g.do("user:admin", &command.UpdateNode{ID: "b1", Site: new("main")})
	g.do("user:admin", &command.ChangeSettings{AutoBalance: new(true)})

	return g
}

// isOlder reports whether the agents of a machine tell only their address. The others have an address each.
func isOlder(machine string) bool { return machine[len(machine)-1]%2 == 0 }

func (g *diskGrid) addDisk(id, machine, site string, size int64) {
	g.disks[id] = &testDisk{machine: machine, site: site, size: size}
	g.disks[id].data = map[string]int64{}
	g.node(id, fsm.RoleStorage)
	g.do("user:admin", &command.UpdateNode{ID: id, Site: &site})
	if !isOlder(machine) {
		g.runsOn(id, machineOf(machine))
	}

	g.reportDisk(id)
}

func (g *diskGrid) reportDisk(id string) {
	d, host := g.disks[id], id
	if isOlder(d.machine) {
		host = d.machine
	}

	used := d.size - d.foreign - d.free()
	g.do("node:"+id, &command.ReportNode{
		ID:          id,
		Addresses:   fsm.Addresses{Storage: fmt.Sprint(host, ":", 7000+int(id[len(id)-1]))},
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: d.size << 30, Free: d.free() << 30, Used: used << 30},
	})
}

// store adds data to a volume on a disk, and reports whether all of it has fitted.
func (g *diskGrid) store(id, volume string, size int64) bool {
	d := g.disks[id]
	stored := min(max(size, 0), d.free())
	d.data[volume] += stored

	report := fsm.UsageReport{Repository: volume, Blobs: 1, Bytes: d.data[volume] << 30}
	g.do("node:"+id, &command.ReportUsage{Reports: []fsm.UsageReport{report}})
	g.reportDisk(id)

	return stored >= size
}

// write makes a backup that adds data to each open volume of a client.
func (g *diskGrid) write(client string, size int64) {
	id := fmt.Sprint("backup-", g.index)
	g.queueOf(id, client)
	g.decide()

	b, _ := g.view().Backups.Get(id)
	if !b.Status.Live() {
		g.do("user:admin", &command.CancelBackup{ID: id})
		return
	}

	r, _ := g.view().Repositories.Get(b.Repository)
	for _, volume := range fsm.OpenVolumes(g.view().Tables, r) {
		g.store(volume.Primary(), volume.ID, size)
	}

	out := goodOutcome(id)
	g.do("node:b1", &command.FinishBackup{ID: id, Attempt: b.Attempt, Outcome: out})
}

// decide runs the plans until they have no commands left.
func (g *diskGrid) decide() {
	g.t.Helper()
	g.now = g.now.Add(time.Second)

	var last []string
	for range 40 {
		last = nil
		for _, name := range slices.Sorted(maps.Keys(g.plans)) {
			cmds, _ := g.plans[name](g.view(), g.now)
			for _, cmd := range cmds {
				g.carryOut(name, cmd)
			}
			last = append(last, describe(cmds)...)
		}
		if last == nil {
			return
		}
	}

	g.t.Fatalf("the plans still return commands: %v", last)
}

func (g *diskGrid) carryOut(plan string, cmd fsm.Command) {
	before := g.view()
	g.do("plan:"+plan, cmd)
	for volume := range g.view().Repositories.All() {
		old, ok := before.Repositories.Get(volume.ID)
		if !ok {
			old = &fsm.Repository{}
		}
		if slices.Equal(old.Storages, volume.Storages) && slices.Equal(old.Moves, volume.Moves) {
			continue
		}

		if g.changes++; g.check != nil {
			g.check(before, old, volume)
		}
	}
}

// pass lets steps of ten minutes pass, in each of which all jobs end.
func (g *diskGrid) pass(steps int) {
	g.t.Helper()
	for range steps {
		g.decide()
		g.now = g.now.Add(10 * time.Minute)
		for _, j := range g.view().Jobs.Walk("active", false, nil) {
			g.finish(j)
		}
	}

	g.decide()
}

func (g *diskGrid) finish(j *fsm.Job) {
	out, target := copySucceeded(fsm.CopyReport{}), g.disks[j.Node]
	switch {
	case j.Kind != fsm.CopyJob:
	case target.stalled || !fsm.IsVolumeAvailable(g.view().Tables, j.Node):
		return
	case g.view().UsageOf(j.Repository, j.Node).Old:
		out = fsm.Outcome{Status: fsm.Failed, Error: "cancelled"}
	case !g.store(j.Node, j.Repository, g.disks[j.Storage].data[j.Repository]-target.data[j.Repository]):
		out = fsm.Outcome{Status: fsm.Failed, Error: "no room on the storage"}
	}

	g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: out})
}

// crowd lets another program use all but so much of a disk.
func (g *diskGrid) crowd(id string, free int64) {
	d := g.disks[id]
	d.foreign = max(d.foreign+d.free()-free, 0)
	g.reportDisk(id)
}
