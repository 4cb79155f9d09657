package machine

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/command/partcmd"
	"bcm/fsm/division"
	"bcm/fsm/grid"
	"bcm/fsm/options"
)

// dividedEnv is a test environment with the backup managers d1 to d3, and the task "nas" for them.
type dividedEnv struct {
	*testEnv
	run string // id of the run that the methods are about
}

// addNAS adds the nodes, the client and the task of a divided environment.
func addNAS(l *testEnv, taskOptions fsm.TaskOptions) *dividedEnv {
	l.t.Helper()
	for _, id := range []string{"d1", "d2", "d3"} {
		l.join(id, grid.RoleBackupManager)
	}

	l.join("ds", grid.RoleStorage)
	l.mustApply("user:root",
		&catalogcmd.CreateClient{
			ID:         "c-nas",
			Name:       "nas",
			Repository: catalog.NewRepository{ID: "r-nas", Password: []byte("sealed")},
		},
		&catalogcmd.CreateTask{
			ID:          "nas",
			Name:        "nas",
			Client:      "c-nas",
			Source:      fsm.Source{Paths: []string{"/mnt/nas"}},
			Nodes:       []string{"d1", "d2", "d3"},
			TaskOptions: taskOptions,
		},
	)

	l.mustApply("plan:assign", &catalogcmd.PutAssignment{
		Client:   "c-nas",
		Managers: []string{"d1"},
		Storages: []string{"ds"},
	})

	return &dividedEnv{l, "divided"}
}

// newDividedEnv returns an environment in which d1 runs a backup that has queued three parts.
func newDividedEnv(t *testing.T, taskOptions fsm.TaskOptions) *dividedEnv {
	l := populatedEnv(t)
	l.upgrade()

	e := addNAS(l, taskOptions)
	e.startBackup()
	e.mustApply("node:d1", e.add(1, 2, 3))

	return e
}

func (e *dividedEnv) startBackup() {
	e.t.Helper()
	e.mustApply("user:root", &catalogcmd.CreateBackup{ID: e.run, Task: "nas"})
	e.mustApply("plan:place", &catalogcmd.AssignBackup{
		ID:       e.run,
		From:     fsm.Queued,
		Node:     "d1",
		Storages: []string{"ds"},
	})

	e.mustApply("node:d1", &catalogcmd.StartBackup{ID: e.run, Attempt: 1})
}

func (e *dividedEnv) finishBackup() {
	e.t.Helper()
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + e.run}
	e.mustApply("node:d1", &catalogcmd.FinishBackup{ID: e.run, Attempt: 1, Outcome: outcome})
}

// startVerification lets d1 verify the backup, and makes that the run of the environment.
func (e *dividedEnv) startVerification() {
	e.t.Helper()
	e.mustApply("user:root", &jobcmd.CreateJob{
		ID:      "divided-job",
		Kind:    catalog.VerifyJob,
		Backup:  e.run,
		Readers: options.AutoReaders,
	})

	e.run = "divided-job"
	e.mustApply("plan:place", &jobcmd.AssignJob{ID: e.run, From: fsm.Queued, Node: "d1"})
}

func (e *dividedEnv) division() *division.Division {
	e.t.Helper()
	d, ok := e.view().Divisions.Get(e.run)
	if !ok {
		e.t.Fatalf("got no division of run %s, want one", e.run)
	}

	return d
}

func (e *dividedEnv) part(number int) *division.Part {
	e.t.Helper()
	p, ok := e.view().Parts.Get(division.PartID(e.run, number))
	if !ok {
		e.t.Fatalf("got no part %d, want one", number)
	}

	return p
}

func (e *dividedEnv) coordinator() partcmd.Coordinator {
	return partcmd.Coordinator{Run: e.run, Attempt: 1, Session: "first"}
}

// add returns the command that adds parts.
func (e *dividedEnv) add(numbers ...int) *partcmd.AddParts {
	cmd := &partcmd.AddParts{Coordinator: e.coordinator(), Epoch: e.view().Epoch(), Storage: "ds"}
	for _, number := range numbers {
		cmd.Parts = append(cmd.Parts, division.Work{
			Number: number,
			Name:   fmt.Sprint("folder-", number),
			Files:  10,
			Bytes:  100,
			Spec:   []byte("spec"),
		})
	}

	return cmd
}

func (e *dividedEnv) seen(number int) partcmd.SeenPart {
	return partcmd.SeenPart{
		Run:     e.run,
		Session: e.division().Session,
		Number:  number,
		Try:     e.part(number).Try,
	}
}

func (e *dividedEnv) assign(number int, node string) {
	e.t.Helper()
	e.mustApply("plan:divide", &partcmd.AssignPart{SeenPart: e.seen(number), Node: node})
}

func (e *dividedEnv) readerOrder(node string) partcmd.ReaderOrder {
	d := e.division()
	return partcmd.ReaderOrder{ID: d.ReaderID(node), Attempt: d.Reader(node).Attempt}
}

// finish lets the reader of a part report its end, and returns the report.
func (e *dividedEnv) finish(number int, end division.End) *partcmd.FinishPart {
	e.t.Helper()
	p := e.part(number)
	cmd := &partcmd.FinishPart{
		ReaderOrder: e.readerOrder(p.Node),
		Number:      number,
		Try:         p.Try,
		Result: division.Result{
			End:     end,
			Failure: "it was " + string(end),
			Amount:  division.Amount{Files: 10, Bytes: 100, NewBytes: 40},
			Took:    time.Duration(number) * time.Second,
			Data:    []byte("data"),
		},
	}

	e.mustApply("node:"+p.Node, cmd)
	return cmd
}

func init() {
	addGoldenStep("divided runs", func(l *testEnv) {
		e := addNAS(l, fsm.TaskOptions{Readers: 2})
		change := fsm.TaskOptionsChange{Readers: ptr(options.Readers(3)), MaxReads: ptr(12)}
		e.mustApply("user:root", &catalogcmd.UpdateTask{ID: "nas", TaskOptionsChange: change})

		e.startBackup()
		e.mustApply("node:d1", &partcmd.ExplainDivision{Coordinator: e.coordinator(), Text: "large"}, e.add(1, 2, 3, 4))

		e.assign(1, "d1")
		e.assign(2, "d2")
		e.assign(3, "d3")
		e.assign(4, "d1")
		e.mustApply("node:d2", &partcmd.StartReader{ReaderOrder: e.readerOrder("d2")})
		e.mustApply("plan:divide", &partcmd.RecallPart{SeenPart: e.seen(4)})

		e.finish(4, division.Returned)
		e.finish(1, division.Complete)
		e.finish(3, division.OtherFiles)
		e.mustApply("node:d2", &partcmd.StallReader{ReaderOrder: e.readerOrder("d2"), Cause: "/srv does not respond"})
		e.mustApply("plan:divide",
			&partcmd.EndReader{ReaderOrder: e.readerOrder("d2"), Fault: "node d2 is offline"},
			&partcmd.FailPart{SeenPart: e.seen(3), Reason: "no node can take it"},
		)

		e.mustApply("node:d1",
			&partcmd.StopParts{Coordinator: e.coordinator(), Numbers: []int{2}},
			&partcmd.CollectParts{Coordinator: e.coordinator(), Numbers: []int{1}},
		)

		e.finishBackup()

		e.startVerification()
		e.mustApply("node:d1", e.add(1, 2))
		e.assign(1, "d2")
	})
}
