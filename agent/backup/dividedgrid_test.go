package backup_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/cluster"
	"bcm/cluster/clustertest"
	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// dividedGrid is a cluster with real agents and roles, whose engines only let time pass.
type dividedGrid struct {
	*clustertest.Cluster
	t     *testing.T
	nodes map[string]*gridNode // by id

	parts    int // that a run is cut into
	partTime time.Duration

	mu       sync.Mutex
	reading  int                 // parts at this moment
	peak     int                 // of reading
	maxReads int                 // of the last part
	results  []backup.PartResult // of the last attempt
}

// runDivided runs a test on some managers, a storage and some backup managers, with the task "nas".
func runDivided(t *testing.T, managers, nodes int, options fsm.TaskOptions, test func(g *dividedGrid)) {
	withPlans := func(c *clustertest.Cluster) {
		c.Plans = make(map[string]cluster.Plan)
		for _, name := range []string{"assign", "place", "fail", "divide"} {
			c.Plans[name] = plan.All()[name]
		}
	}

	clustertest.Run(t, managers, func(t *testing.T, c *clustertest.Cluster) {
		g := &dividedGrid{
			Cluster:  c,
			t:        t,
			nodes:    make(map[string]*gridNode),
			parts:    40,
			partTime: 250 * time.Millisecond,
		}

		storage := g.addNode("storage", fsm.RoleStorage)
		addresses := fsm.Addresses{Storage: "storage.invalid:7446"}
		report := &command.ReportNode{ID: storage.id, Addresses: addresses, Understands: fsm.Version}
		g.apply("node:"+storage.id, report)

		for i := range nodes {
			n := g.addNode(fmt.Sprint("backup-", i), fsm.RoleBackupManager)
			g.nodes[n.id] = n
		}

		g.Await("all nodes are online", func() bool {
			return g.view().Nodes.Count("status", "online") == managers+nodes+1
		})

		repository := fsm.NewRepository{ID: "repo", Password: g.Seal("repository/repo", []byte("secret"))}
		g.apply("user:admin", &command.CreateClient{ID: "nas", Name: "nas", Repository: repository})
		g.apply("user:admin", &command.CreateTask{
			ID:          "nas",
			Name:        "nas",
			Client:      "nas",
			Source:      fsm.Source{Paths: []string{"/mnt/nas"}},
			TaskOptions: options,
		})

		test(g)
	}, withPlans)
}

func (g *dividedGrid) view() *fsm.View { return g.AnyRunning().State.Now() }

func (g *dividedGrid) apply(by string, cmd fsm.Command) {
	g.t.Helper()
	if _, err := g.AnyRunning().Apply(g.t.Context(), by, cmd); err != nil {
		g.t.Fatal(err)
	}
}

// division returns the division of a run, an empty one if there is none yet.
func (g *dividedGrid) division(run string) *fsm.Division {
	if d, ok := g.view().Divisions.Get(run); ok {
		return d
	}
	return &fsm.Division{}
}

// startBackup starts the backup "big" and waits until some parts are done.
func (g *dividedGrid) startBackup(done int) {
	g.t.Helper()
	g.apply("user:admin", &command.CreateBackup{ID: "big", Task: "nas"})
	g.Await("parts are done", func() bool { return g.division("big").Done >= done })
}

// helper returns a reader of the backup other than its coordinator.
func (g *dividedGrid) helper() *gridNode { return g.nodes[g.division("big").Readers[1].Node] }

// awaitEnd waits until a run has ended with a status.
func (g *dividedGrid) awaitEnd(id string, want fsm.Status) *fsm.Run {
	g.t.Helper()

	var run *fsm.Run
	g.Await("the run has ended", func() bool {
		if run = g.view().BackupRun(id); run == nil {
			run = g.view().JobRun(id)
		}
		return run.Status.Ended()
	})

	rows := g.view().Parts.Len()
	if run.Status != want || rows != 0 {
		g.t.Fatalf("got %s (%s) with %d parts in the state, want %s with none", run.Status, run.Error, rows, want)
	}

	return run
}

// checkResults checks that the coordinator has got each part once, complete and with its data.
func (g *dividedGrid) checkResults() {
	g.t.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()

	seen := make(map[int]bool)
	for _, r := range g.results {
		want := fmt.Sprint("read ", r.Number)
		if r.Failure != "" || string(r.Data) != want || seen[r.Number] {
			g.t.Errorf("got the result %+v, want one result with the data %q", r, want)
		}
		seen[r.Number] = true
	}

	if len(seen) != g.parts {
		g.t.Errorf("got results of %d parts, want %d", len(seen), g.parts)
	}
}

// gridNode is a node's connection to the managers, and its engine.
type gridNode struct {
	backup.Engine // nil; for the methods that the tests don't need
	g             *dividedGrid
	id            string
	stop          func() // shuts the agent down

	cutOff       atomic.Bool
	losesAnswers atomic.Bool // every second answer to a report
	reports      atomic.Int64
	slowness     atomic.Int64 // additional part times that each part takes
	failure      atomic.Pointer[error]
}

func (g *dividedGrid) addNode(name, role string) *gridNode {
	n := &gridNode{g: g, id: g.AddNode(name, role)}
	log := hclog.NewNullLogger()

	a, err := agent.New(agent.Config{
		Node:    n.id,
		Dir:     g.t.TempDir(),
		Cluster: n,
		Roles:   []agent.Role{backup.New(backup.Config{Engine: n, Log: log})},
		Log:     log,
	})
	if err != nil {
		g.t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = a.Run(ctx) })

	n.stop = func() {
		cancel()
		running.Wait()
	}

	g.t.Cleanup(n.stop)
	return n
}

var errUnreachable = fsm.Errorf(fsm.Unavailable, "no manager answers")

// manager returns a running manager. It is a follower if possible, which learns of changes last.
func (n *gridNode) manager() *clustertest.Member {
	running := n.g.Running()
	return running[len(running)-1]
}

func (n *gridNode) Orders(ctx context.Context, node string, after uint64) (fsm.Orders, error) {
	if n.cutOff.Load() {
		return fsm.Orders{}, errUnreachable
	}

	orders, err := n.manager().Orders(ctx, node, after, 3*time.Second)
	for i := range orders.Items {
		orders.Items[i].Description = nil // the simulated engine has no storage for it
	}

	return orders, err
}

func (n *gridNode) Report(ctx context.Context, node string, cmd fsm.Command) error {
	if n.cutOff.Load() {
		return errUnreachable
	}

	_, err := n.manager().Apply(ctx, "node:"+node, cmd)
	if n.losesAnswers.Load() && n.reports.Add(1)%2 == 1 {
		return errUnreachable
	}

	return err
}

func (n *gridNode) Progress(_ context.Context, _ string, all []fsm.Progress) error {
	n.manager().SetProgress(all)
	return nil
}

func (n *gridNode) AnswerFolder(context.Context, string, fsm.FolderAnswer) error { return nil }

func (n *gridNode) Backup(
	ctx context.Context, _ backup.Repo, _ fsm.Source, o backup.BackupOptions, _ backup.Events,
) (backup.Snapshot, error) {
	return backup.Snapshot{ID: "snapshot", Files: 400, Bytes: 4000}, n.g.coordinate(ctx, o.Division)
}

func (n *gridNode) Restore(
	ctx context.Context, _ backup.Repo, _ backup.SnapshotID, _ string, t backup.Target, _ backup.Events,
) (backup.RestoreStats, error) {
	return backup.RestoreStats{}, n.g.coordinate(ctx, t.Division)
}

func (n *gridNode) Verify(
	ctx context.Context, _ backup.Repo, o backup.VerifyOptions, _ backup.Events,
) (backup.VerifyReport, error) {
	return backup.VerifyReport{}, n.g.coordinate(ctx, o.Division)
}

func (n *gridNode) BackupPart(
	ctx context.Context, _ backup.Repo, s fsm.Source, p backup.Part, o backup.BackupOptions, ev backup.Events,
) (backup.PartResult, error) {
	if got, want := fmt.Sprint(o.Run, o.Task, s.Paths), "bignas[/mnt/nas]"; got != want {
		n.g.t.Errorf("got a part of %s, want one of %s", got, want)
	}

	n.g.update(func() { n.g.maxReads = o.MaxReads })
	if _, err := o.Throttle.Take(ctx, 250); err != nil {
		return backup.PartResult{}, err
	}

	return n.read(ctx, p, ev)
}

func (n *gridNode) RestorePart(
	ctx context.Context, _ backup.Repo, id backup.SnapshotID, _ string, t backup.Target, p backup.Part,
	ev backup.Events,
) (backup.PartResult, error) {
	if id != "snapshot" || t.Dir != "/mnt/target" {
		n.g.t.Errorf("got a part of a restore of %s to %s, want snapshot and /mnt/target", id, t.Dir)
	}
	return n.read(ctx, p, ev)
}

func (n *gridNode) VerifyPart(
	ctx context.Context, _ backup.Repo, _ backup.VerifyOptions, p backup.Part, ev backup.Events,
) (backup.PartResult, error) {
	return n.read(ctx, p, ev)
}

func (g *dividedGrid) update(change func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	change()
}

// coordinate cuts a run into parts and collects their results.
func (g *dividedGrid) coordinate(ctx context.Context, d *backup.Division) error {
	if d == nil {
		return nil
	}

	g.update(func() { g.results = nil })
	d.Explain("it is large")

	parts := make([]backup.Part, g.parts)
	for i := range parts {
		parts[i] = backup.Part{Number: i + 1, Files: 10, Spec: fmt.Append(nil, i+1)}
	}

	if err := d.Parts.Add(ctx, parts...); err != nil {
		return err
	}

	for range parts {
		result, err := d.Parts.Next(ctx)
		if err != nil {
			return err
		}
		g.update(func() { g.results = append(g.results, result) })
	}

	return nil
}

// read does the work of a part.
func (n *gridNode) read(ctx context.Context, p backup.Part, ev backup.Events) (backup.PartResult, error) {
	if failure := n.failure.Load(); failure != nil {
		return backup.PartResult{}, *failure
	}

	g := n.g
	g.update(func() {
		g.reading++
		g.peak = max(g.peak, g.reading)
	})

	defer g.update(func() { g.reading-- })

	ev(backup.Event{Files: 1})
	select {
	case <-time.After(g.partTime * time.Duration(1+n.slowness.Load())):
		return backup.PartResult{Files: 10, Data: append([]byte("read "), p.Spec...)}, nil
	case <-ctx.Done():
		return backup.PartResult{}, backup.ErrCanceled
	}
}
