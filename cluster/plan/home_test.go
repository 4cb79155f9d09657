package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

var nas = fsm.Shares{{Name: "nas:/srv", Address: "192.0.2.9", Layout: 1}}

func machineOf(host string) fsm.Machine {
	return fsm.Machine{Host: host, ID: "id-" + host, Mounts: "mounts-" + host}
}

// newGridOfHosts puts b1 and b2 on the machines one and two. The client prefers b2.
func newGridOfHosts(t *testing.T) *testGrid {
	g := newGrid(t)
	g.runsOn("b1", machineOf("one"))
	g.runsOn("b2", machineOf("two"))
	g.do("plan:assign", &command.PutAssignment{Client: "c1", Managers: []string{"b2", "b1"}, Storages: []string{"s1"}})

	return g
}

func (g *testGrid) runsOn(node string, m fsm.Machine) {
	g.do("node:"+node, &fsm.ClaimNode{ID: node, Instance: node, Machine: m})
}

// readOn makes a backup of t1. Without a machine, it is one by an older version.
func (g *testGrid) readOn(node string, m fsm.Machine, shares fsm.Shares) {
	g.now = g.now.Add(time.Minute)
	id := fmt.Sprint("old", g.index)
	g.queue(id, "t1")
	g.assign(id, node)
	g.do("node:"+node, &command.FinishBackup{ID: id, Attempt: 1, Outcome: fsm.Outcome{
		Status:   fsm.Succeeded,
		Snapshot: id,
		Stats:    fsm.Stats{Files: 20, Bytes: 4000},
		Machine:  m,
		Shares:   shares,
	}})
}

// placed returns the node that gets a backup, or what the backup waits for.
func (g *testGrid) placed(id string) string {
	g.apply(plan.Place)
	b, _ := g.view().Backups.Get(id)
	if b.Status.Live() {
		return "on " + b.Node
	}

	return placement.BackupWait(g.view(), b).Text
}

func TestTaskStaysWithItsMachine(t *testing.T) {
	type step = func(*testGrid)

	local := func(g *testGrid) { g.readOn("b1", machineOf("one"), nil) }
	shared := func(g *testGrid) { g.readOn("b1", machineOf("one"), nas) }
	off := func(g *testGrid) { g.mark("b1", fsm.Offline) }
	removed := func(g *testGrid) { g.do("user:admin", &command.RemoveNode{ID: "b1", Force: true}) }
	earlier := func(node string) step { return func(g *testGrid) { g.readOn(node, fsm.Machine{}, nil) } }
	do := func(by string, c fsm.Command) step { return func(g *testGrid) { g.do(by, c) } }

	busy := func(node string) step {
		return func(g *testGrid) {
			for _, id := range []string{"x", "y"} {
				g.queueOf(id, "c1")
				g.assign(id, node)
			}
		}
	}

	third := func(m fsm.Machine) step {
		return func(g *testGrid) {
			g.node("b3", fsm.RoleBackupManager)
			g.runsOn("b3", m)
		}
	}

	allowed := do("user:admin", &command.UpdateTask{ID: "t1", Nodes: &[]string{"b2"}})
	hook := do("user:admin", &command.UpdateTask{
		ID:                "t1",
		TaskOptionsChange: fsm.TaskOptionsChange{Pre: &[]string{"sync"}},
	})
	boundTask := func(g *testGrid) { g.task("t2", "c1", func(c *command.CreateTask) { c.Nodes = []string{"b1"} }) }
	rebooted := fsm.Machine{Host: "one", ID: "id-one", Mounts: "later"}
	reinstalled := fsm.Machine{Host: "one", ID: "new", Mounts: "later"}

	for name, c := range map[string]struct {
		given []step
		want  string
	}{
		"first backup":       {nil, "on b2"},
		"first one, busy":    {[]step{busy("b2")}, "are busy"},
		"named like a node":  {[]step{do("user:admin", &command.UpdateClient{ID: "c1", Name: new("B1")})}, "on b1"},
		"named like a host":  {[]step{do("user:admin", &command.UpdateClient{ID: "c1", Name: new("one")})}, "on b1"},
		"with its domain":    {[]step{do("user:admin", &command.UpdateClient{ID: "c1", Name: new("one.eu")})}, "on b1"},
		"beside a bound one": {[]step{boundTask}, "on b1"},
		"local":              {[]step{local}, "on b1"},
		"local, off":         {[]step{local, off}, `the data of b1. To choose another one: bcm task update`},
		"local, busy":        {[]step{local, busy("b1")}, "are busy"},
		"local, removed":     {[]step{local, removed}, "the machine of b1, which was removed"},
		"allowed":            {[]step{local, off, allowed}, "on b2"},
		"same machine":       {[]step{local, off, third(machineOf("one"))}, "on b3"},
		"same template":      {[]step{local, off, third(rebooted)}, "b1 is offline"},
		"joined anew":        {[]step{local, removed, third(rebooted)}, "on b3"},
		"reinstalled":        {[]step{local, removed, third(reinstalled)}, "which was removed"},
		"share":              {[]step{shared, off}, "on b2"},
		"share and command":  {[]step{shared, hook, off}, "b1 is offline"},
		"no share any more":  {[]step{shared, local, off}, "b1 is offline"},
		"upgraded":           {[]step{earlier("b1"), earlier("b1"), earlier("b2")}, "on b1"},
		"upgraded, a tie":    {[]step{earlier("b1"), earlier("b2"), off}, "b1 is offline"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGridOfHosts(t)
			for _, step := range c.given {
				step(g)
			}

			g.queue("r", "t1")
			if got := g.placed("r"); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestNewTaskRunsWhereItsClientIs(t *testing.T) {
	g := newGridOfHosts(t)
	g.readOn("b1", machineOf("one"), nil)
	g.task("t2", "c1")
	g.queue("r", "t2")

	if got := g.placed("r"); got != "on b1" {
		t.Errorf("got %q", got)
	}
}

func TestNodeWithoutTheShareDeclines(t *testing.T) {
	g := newGridOfHosts(t)
	g.readOn("b1", machineOf("one"), nas)
	g.mark("b1", fsm.Offline)
	g.queue("r", "t1")
	g.placed("r")

	task, _ := g.view().Tasks.Get("t1")
	if !nas.AreSame(g.view().SharesToProve(task, "b2")) || g.view().SharesToProve(task, "b1") != nil {
		t.Error("only b2 must prove that it sees the share")
	}

	g.do("node:b2", &command.InterruptBackup{ID: "r", Attempt: 1, Cause: fsm.CauseOtherFiles})
	if got := g.placed("r"); !strings.Contains(got, "b1 is offline; other machines don't see nas:/srv") {
		t.Errorf("got %q", got)
	}

	g.mark("b1", fsm.Online)
	got := g.placed("r")
	b, _ := g.view().Backups.Get("r")
	if got != "on b1" || b.Counted() != 1 {
		t.Errorf("got %q in attempt %d", got, b.Counted())
	}
}

func TestRestoreToTheOriginNeedsItsMachine(t *testing.T) {
	g := newGridOfHosts(t)
	g.readOn("b1", machineOf("one"), nil)
	g.do("user:admin", &command.RemoveNode{ID: "b1", Force: true})

	if node, err := placement.RestoreNode(g.view(), g.view().GoodBackups("t1")[0], "", true); err == nil {
		t.Errorf("the files of b1 would be written to %s", node)
	}
}
