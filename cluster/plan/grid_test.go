package plan_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// noon is the initial time of test grids, a Thursday.
var noon = time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC)

// testGrid is a clock and a state that is changed by commands.
type testGrid struct {
	t     testing.TB
	state *machine.FSM
	index uint64
	now   time.Time
}

// newGrid creates a cluster with one client, one task, one storage, and two backup managers
// with two slots each. All nodes are online.
func newGrid(t *testing.T) *testGrid { return newGridAt(t, fsm.Version) }

func newGridAt(t *testing.T, format int) *testGrid {
	t.Helper()
	g := newEmptyGridAt(t, format)
	g.node("b1", fsm.RoleBackupManager)
	g.node("b2", fsm.RoleBackupManager)
	g.node("s1", fsm.RoleStorage)
	g.client("c1")
	g.task("t1", "c1")

	return g
}

func newEmptyGrid(t testing.TB) *testGrid { return newEmptyGridAt(t, fsm.Version) }

// newEmptyGridAt returns a grid in a format. An older format is for the data that [testGrid.upgrade] migrates.
func newEmptyGridAt(t testing.TB, format int) *testGrid {
	t.Helper()
	g := &testGrid{t: t, state: machine.New(hclog.NewNullLogger()), now: noon}
	g.do("system:init", &command.InitCluster{
		Format:  format,
		Cluster: "cl",
		Admin: command.CreateUser{
			ID:       "u",
			Name:     "admin",
			Groups:   []string{fsm.Superusers},
			Password: "x",
		},
		Manager: fsm.NewNode{
			ID:          "m1",
			Name:        "m1",
			Roles:       []string{fsm.RoleManager},
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-m1"},
	})

	return g
}

// try applies a command at the current time of the grid.
func (g *testGrid) try(by string, cmd fsm.Command) error {
	g.t.Helper()
	e, err := machine.NewEntry(context.Background(), by, cmd)
	if err != nil {
		g.t.Fatal(err)
	}

	e.At = table.At(g.now)
	g.index++
	before := g.view()
	answers, err := g.state.Replay(g.index, e)
	if err != nil {
		g.t.Fatal(err)
	}

	if isSmall := before.Nodes.Len()+before.Clients.Len() < 50; isSmall { // large grids would take hours
		fsmtest.CheckNodesAreWoken(g.t, e, before, g.view())
	}

	_, err = answers.At(0)
	return err
}

func (g *testGrid) do(by string, cmd fsm.Command) {
	g.t.Helper()
	if err := g.try(by, cmd); err != nil {
		g.t.Fatalf("%s by %s: %v", machine.KindOf(cmd), by, err)
	}
}

func (g *testGrid) view() *fsm.View { return g.state.Now() }

// node adds a node and marks it online.
func (g *testGrid) node(id string, roles ...string) {
	g.t.Helper()
	token := command.CreateToken{
		ID:    "token-" + id,
		Kind:  fsm.JoinToken,
		Hash:  []byte(id),
		Roles: roles,
		Uses:  1,
		TTL:   time.Hour,
	}

	g.do("system:test", &token)
	g.do("system:join", &command.JoinNode{
		Token:  token.ID,
		Secret: token.Hash,
		Key:    []byte(id),
		Node: fsm.NewNode{
			ID:          id,
			Name:        id,
			Roles:       roles,
			Slots:       2,
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-" + id},
	})

	g.mark(id, fsm.Online)
}

// reportNode reports the facts of a node that runs today's program.
func (g *testGrid) reportNode(facts command.ReportNode) {
	g.t.Helper()
	facts.Understands = fsm.Version
	g.do("node:"+facts.ID, &facts)
}

// upgrade raises the state to today's format.
func (g *testGrid) upgrade() {
	g.t.Helper()
	g.do("plan:members", &command.RaiseVersion{To: fsm.Version})
}

func (g *testGrid) mark(id string, to fsm.NodeStatus) {
	g.t.Helper()
	n, _ := g.view().Nodes.Get(id)
	g.do("plan:members", &command.MarkNode{
		ID:       id,
		From:     n.Status,
		To:       to,
		LastSeen: table.At(g.now),
	})
}

func (g *testGrid) mode(id string, mode fsm.NodeMode) {
	g.t.Helper()
	g.do("user:admin", &command.UpdateNode{ID: id, Mode: &mode})
}

func (g *testGrid) client(name string) {
	g.t.Helper()
	g.do("user:admin", &command.CreateClient{
		ID:         name,
		Name:       name,
		Repository: fsm.NewRepository{ID: "repo-" + name, Password: []byte("sealed")},
	})
}

func (g *testGrid) task(name, client string, change ...func(*command.CreateTask)) {
	g.t.Helper()
	c := &command.CreateTask{
		ID:     name,
		Name:   name,
		Client: client,
		Source: fsm.Source{Paths: []string{"/srv"}},
	}

	for _, do := range change {
		do(c)
	}

	g.do("user:admin", c)
}

// queue creates a backup of a task.
func (g *testGrid) queue(id, task string) {
	g.t.Helper()
	g.do("user:admin", &command.CreateBackup{ID: id, Task: task})
}

// queueOf creates a backup of a client without a task.
func (g *testGrid) queueOf(id, client string) {
	g.t.Helper()
	g.do("user:admin", &command.CreateBackup{ID: id, Client: client, Source: &fsm.Source{Paths: []string{"/x"}}})
}

// goodOutcome returns the outcome of a backup that is not suspicious, and needs no verification for its proof.
func goodOutcome(snapshot string) fsm.Outcome {
	return fsm.Outcome{
		Status:   fsm.Succeeded,
		Snapshot: snapshot,
		Stats:    fsm.Stats{Files: 1},
		Proved:   true,
	}
}

// run runs a queued backup on b1 and ends it with a status.
func (g *testGrid) run(id string, status fsm.Status) {
	g.t.Helper()
	g.assign(id, "b1")
	g.do("node:b1", &command.StartBackup{ID: id, Attempt: 1})
	outcome := fsm.Outcome{Status: status}
	if status == fsm.Succeeded || status == fsm.Warning {
		outcome = goodOutcome("snap-" + id)
		outcome.Status = status
	}

	g.do("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
}

func (g *testGrid) assign(id, node string) {
	g.t.Helper()
	b, _ := g.view().Backups.Get(id)
	g.do("plan:place", &command.AssignBackup{
		ID:       id,
		From:     b.Status,
		Attempt:  b.Attempt,
		Node:     node,
		Storages: []string{"s1"},
	})
}

// plan runs a plan twice, and fails if the results differ.
func (g *testGrid) plan(p plan.Func) ([]fsm.Command, time.Time) {
	g.t.Helper()
	v := g.view()
	do, next := p(v, g.now)
	again, then := p(v, g.now)
	if fmt.Sprint(describe(again)) != fmt.Sprint(describe(do)) || !then.Equal(next) {
		g.t.Fatalf("for the same view, the plan decided %v and then %v", describe(do), describe(again))
	}

	return do, next
}

// apply applies the commands of a plan, and fails if the plan then still has any.
func (g *testGrid) apply(p plan.Func) []string {
	g.t.Helper()
	do, _ := g.plan(p)
	for _, cmd := range do {
		g.do("plan:test", cmd)
	}

	if left, _ := g.plan(p); len(left) != 0 {
		g.t.Fatalf("after %v, the plan still decides %v", describe(do), describe(left))
	}

	return describe(do)
}

// expect applies the commands of a plan and compares their descriptions.
func (g *testGrid) expect(p plan.Func, want ...string) {
	g.t.Helper()
	if got := g.apply(p); !slices.Equal(got, want) {
		g.t.Errorf("the plan decided\n\t%s\nnot\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// describe returns a short description of each command.
func describe(do []fsm.Command) []string {
	var lines []string
	for _, cmd := range do {
		line := machine.KindOf(cmd)
		switch c := cmd.(type) {
		case *command.AssignBackup:
			line += fmt.Sprintf(" %s %s/%d %s %v", c.ID, c.From, c.Attempt, c.Node, c.Storages)
		case *command.AssignJob:
			line += fmt.Sprintf(" %s %s/%d %s", c.ID, c.From, c.Attempt, c.Node)
		case *command.InterruptBackup:
			line += fmt.Sprintf(" %s/%d %s", c.ID, c.Attempt, c.Reason)
		case *command.InterruptJob:
			line += fmt.Sprintf(" %s/%d %s", c.ID, c.Attempt, c.Reason)
		case *command.PutAssignment:
			line += fmt.Sprintf(" %s %v %v", c.Client, c.Managers, c.Storages)
		case *command.CreateBackup:
			line += fmt.Sprintf(" %s %s", c.Task, c.Slot)
		case *command.CreateJob:
			line += fmt.Sprintf(" %s %s on %s", c.Kind, c.Repository, c.Node)
			if c.Storage != "" {
				line += " from " + c.Storage
			}
			if c.Trim != "" {
				line += " trim " + string(c.Trim)
			}
			if c.Repair {
				line += " repair"
			}
		case *command.PromoteCopy:
			line += fmt.Sprintf(" %s to %s", c.Repository, c.Storage)
		case *command.ExtendRepository:
			line += fmt.Sprintf(" %s %v: %s", c.ID, c.Storages, c.Reason)
		case *command.PlaceVolume:
			line += fmt.Sprintf(" %v", c.Storages)
		case *command.StopBackup:
			line += fmt.Sprintf(" %s/%d %s", c.ID, c.Attempt, c.Reason)
		case *command.DrainNode:
			line += " " + c.ID
		case *command.DeleteBackup:
			line += " " + c.ID
		}

		lines = append(lines, line)
	}

	return lines
}
