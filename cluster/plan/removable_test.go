package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// swapGrid is a volumeGrid with the removable disk "usb", whose node does what the cluster wants.
type swapGrid struct {
	*volumeGrid
	mount  uint64
	copied []string // the names of the volumes, in the order of their jobs; "!" marks a job that may delete
}

func newSwapGrid(t *testing.T) *swapGrid {
	g := &swapGrid{volumeGrid: newVolumeGrid(t)}
	g.node("usb", fsm.RoleStorage)
	g.report()

	return g
}

func (g *swapGrid) disk() fsm.RemovableDisk {
	n, _ := g.view().Nodes.Get("usb")
	return n.Removable
}

func (g *swapGrid) report() {
	g.t.Helper()
	isOpen := g.mount != 0 && g.disk().Wanted == g.mount
	g.reportNode(command.ReportNode{
		ID:        "usb",
		Addresses: fsm.Addresses{Storage: "usb:7446"},
		Capacity:  fsm.Capacity{Total: 900 << 30, Free: 900 << 30},
		Disk: fsm.DiskReport{
			IsRemovable: true,
			Mount:       g.mount,
			IsOpen:      isOpen,
			IsReady:     isOpen,
		},
	})
}

func (g *swapGrid) plugIn() {
	g.mount, g.copied = g.view().Index, nil
	g.report()
}

func (g *swapGrid) unplug() {
	g.mount = 0
	g.report()
}

// turnJobs returns the jobs that the disk has been given.
func (g *swapGrid) turnJobs() []*fsm.Job { return slices.Collect(g.view().Jobs.By("active", "usb")) }

// step runs the plans, and then does all work once.
func (g *swapGrid) step() {
	g.t.Helper()
	g.runPlans()
	g.report()

	for _, j := range g.turnJobs() {
		name := g.repository(j.Repository).Name
		if dispatch.JobOrder(g.view(), j).DeleteDestroyed {
			name += "!"
		}
		g.copied = append(g.copied, name)
	}

	g.now = g.now.Add(time.Second)
	g.work(nil)
	if g.disk().Turn.AwaitsState() {
		g.do("system:state", &command.EndTurn{Storage: "usb", Mount: g.mount, HasState: true})
	}
}

func (g *swapGrid) rest() {
	g.t.Helper()
	for range 10 {
		g.step()
	}
}

// startJob plugs the disk in, and returns its first job.
func (g *swapGrid) startJob() *fsm.Job {
	g.t.Helper()
	g.plugIn()
	for range 2 {
		g.runPlans()
		g.report()
	}

	return g.turnJobs()[0]
}

func (g *swapGrid) want(isOpen bool, newest, failure string) {
	g.t.Helper()
	d := g.disk()
	if d.IsOpen != isOpen || d.Newest.ID != newest || (d.Failure.Error == "") != (failure == "") ||
		!strings.Contains(d.Failure.Error, failure) {
		g.t.Errorf("got %+v, want open %v, the newest backup %q and the failure %q", d, isOpen, newest, failure)
	}
}

func TestRemovableDiskIsUpdatedAndReleased(t *testing.T) {
	g := newSwapGrid(t)
	g.plugIn()
	g.rest()
	g.want(false, "backup-1", "")
	d := g.disk()
	if d.UpdatedAt == 0 || d.ReleasedAt < d.UpdatedAt {
		t.Errorf("got %+v, want an update and then a release", d)
	}

	g.backUp()
	g.rest()
	g.want(false, "backup-1", "") // a person may be about to unmount it

	releasedAt := g.disk().ReleasedAt
	g.now = g.now.Add(12 * time.Hour)
	g.rest()
	g.want(false, "backup-2", "")
	if g.disk().ReleasedAt != releasedAt {
		t.Error("receivers would hear twice of one mount")
	}
}

func TestRemovableDiskIsNoPlaceForReplicas(t *testing.T) {
	g := newSwapGrid(t)
	g.plugIn()
	g.constrain(5, fsm.PlacementChange{})
	g.rest()
	g.rest()

	for _, id := range []string{"s1", "s2", "s3", "s4"} {
		g.mark(id, fsm.Offline)
	}
	g.now = g.now.Add(3 * time.Hour)
	g.rest()

	r := g.repository("c1")
	if slices.Contains(r.Storages, "usb") || len(r.Storages) == 0 {
		t.Errorf("the repository is on %v", r.Storages)
	}

	g.want(true, "backup-1", "") // for restores
	if awaited := g.view().AwaitedStorage(g.backupRow("backup-1")); awaited != "" {
		t.Errorf("a restore waits for %s", awaited)
	}

	g.mode("usb", fsm.Maintenance)
	g.rest()
	g.want(false, "backup-1", "")
}

func TestAbsentDiskHoldsNothingUp(t *testing.T) {
	g := newSwapGrid(t)
	g.plugIn()
	g.rest()
	g.unplug()

	seen := g.view().Witness()
	seen.Epoch++
	g.do("node:s1", &command.ReportRewind{Seen: seen})
	g.rest()

	v, r := g.view(), g.repository("c1")
	why := fsm.WhyNoPrune(v.Tables, r)
	if v.Epoch() == 0 || why != "" || v.Doubt(r).Refuses() {
		t.Errorf("in epoch %d, a prune waits because %q, and the gate says %q", v.Epoch(), why, v.Doubt(r))
	}
	if reclaims := dispatch.Reclaims(v, "usb"); len(reclaims) > 0 {
		t.Errorf("the disk may delete %v", reclaims)
	}
}

func TestTurnThatEndsEarlyIsNoUpdate(t *testing.T) {
	for name, c := range map[string]struct {
		end     func(*swapGrid, *fsm.Job)
		failure string
	}{
		"pulled": {func(g *swapGrid, _ *fsm.Job) { g.unplug() }, ""},
		"failed": {func(g *swapGrid, j *fsm.Job) {
			g.do("node:usb", &command.FinishJob{
				ID:      j.ID,
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Failed, Error: "too small"},
			})
		}, "too small"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newSwapGrid(t)
			g.plugIn()
			g.rest()
			before := g.disk().UpdatedAt
			g.backUp()

			j := g.startJob()
			if j.Full {
				t.Error("an ordinary turn reads all data")
			}
			c.end(g, j)
			if name == "pulled" {
				g.do("node:usb", &command.InterruptJob{ID: j.ID, Attempt: 1, Reason: "the node starts again"})
			}
			g.rest()

			g.want(false, "backup-1", c.failure)
			if g.disk().UpdatedAt != before {
				t.Error("the turn counts as an update")
			}
			if !g.startJob().Full {
				t.Error("the next turn doesn't read what this one has written")
			}
		})
	}
}

func TestTurnCopiesVolumesInASafeOrder(t *testing.T) {
	g := newSwapGrid(t)
	further := g.extend("s2").Name
	g.backUp()
	g.plugIn()
	g.rest()

	if want := []string{further, "c1!", further + "!"}; !slices.Equal(g.copied, want) {
		t.Errorf("the turn has copied %v, want %v", g.copied, want)
	}
	g.want(false, "backup-2", "")
}

func TestTurnRepeatsACopyThatMetAPrune(t *testing.T) {
	g := newSwapGrid(t)
	g.startJob()
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "c1"})
	g.rest()

	held := g.view().UsageOf("repo-c1", "usb").HeldUntil
	prune := g.job("prune")
	if prune.Status != fsm.Succeeded || held <= prune.FinishedAt {
		t.Errorf("the disk is as of %v, and the prune %s at %v", held, prune.Status, prune.FinishedAt)
	}
}

func TestReleasedDiskRefillsAReplacedOne(t *testing.T) {
	g := newSwapGrid(t)
	g.reportNode(command.ReportNode{ID: "s1", Capacity: fsm.Capacity{Began: 1, Mark: table.At(g.now)}})
	g.plugIn()
	g.rest()

	g.reportNode(command.ReportNode{ID: "s1", Capacity: fsm.Capacity{Began: 2}})
	g.step()
	g.want(true, "backup-1", "")

	g.reportSize("usb", "repo-c1", 5)
	g.runPlans()
	jobs := slices.Collect(g.view().Jobs.By("active", "s1"))
	if len(jobs) != 1 || jobs[0].Storage != "usb" {
		t.Errorf("the primary has the jobs %+v, want a copy from the removable disk", jobs)
	}
}

func TestTurnWithoutAFixedStorageIsNoUpdate(t *testing.T) {
	g := newSwapGrid(t)
	g.plugIn()
	g.rest()
	g.unplug()
	g.backUp()

	for _, id := range []string{"s2", "s3", "s4", "s1"} {
		g.do("user:admin", &command.RemoveNode{ID: id, Force: true})
	}
	g.rest()

	job(g.testGrid, "restore", fsm.RestoreJob, "backup-1", "b1")
	wait := placement.JobWait(g.view(), g.job("restore"))
	wantText(t, "the wait", wait.Text, "usb has the backup, but is not mounted")

	g.plugIn()
	g.rest()
	g.want(true, "backup-1", "no fixed storage")

	order := dispatch.JobOrder(g.view(), g.job("restore"))
	if g.job("restore").Status != fsm.Succeeded || order.Repository.Storages[0].ID != "usb" {
		t.Errorf("the restore is %s, and reads %v", g.job("restore").Status, order.Repository.Storages)
	}

	g.node("new", fsm.RoleStorage)
	g.fill(1, "new")
	g.rest()
	g.rest()
	g.want(false, "backup-1", "")
}
