package machine

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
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
		l.join(id, fsm.RoleBackupManager)
	}

	l.join("ds", fsm.RoleStorage)
	l.mustApply("user:root",
		&command.CreateClient{
			ID:         "c-nas",
			Name:       "nas",
			Repository: fsm.NewRepository{ID: "r-nas", Password: []byte("sealed")},
		},
		&command.CreateTask{
			ID:          "nas",
			Name:        "nas",
			Client:      "c-nas",
			Source:      fsm.Source{Paths: []string{"/mnt/nas"}},
			Nodes:       []string{"d1", "d2", "d3"},
			TaskOptions: taskOptions,
		},
	)

	l.mustApply("plan:assign", &command.PutAssignment{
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
	e.mustApply("user:root", &command.CreateBackup{ID: e.run, Task: "nas"})
	e.mustApply("plan:place", &command.AssignBackup{
		ID:       e.run,
		From:     fsm.Queued,
		Node:     "d1",
		Storages: []string{"ds"},
	})

	e.mustApply("node:d1", &command.StartBackup{ID: e.run, Attempt: 1})
}

func (e *dividedEnv) finishBackup() {
	e.t.Helper()
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + e.run}
	e.mustApply("node:d1", &command.FinishBackup{ID: e.run, Attempt: 1, Outcome: outcome})
}

// startVerification lets d1 verify the backup, and makes that the run of the environment.
func (e *dividedEnv) startVerification() {
	e.t.Helper()
	e.mustApply("user:root", &command.CreateJob{
		ID:      "divided-job",
		Kind:    fsm.VerifyJob,
		Backup:  e.run,
		Readers: fsm.AutoReaders,
	})

	e.run = "divided-job"
	e.mustApply("plan:place", &command.AssignJob{ID: e.run, From: fsm.Queued, Node: "d1"})
}

func (e *dividedEnv) division() *fsm.Division {
	e.t.Helper()
	d, ok := e.view().Divisions.Get(e.run)
	if !ok {
		e.t.Fatalf("got no division of run %s, want one", e.run)
	}

	return d
}

func (e *dividedEnv) part(number int) *fsm.Part {
	e.t.Helper()
	p, ok := e.view().Parts.Get(fsm.PartID(e.run, number))
	if !ok {
		e.t.Fatalf("got no part %d, want one", number)
	}

	return p
}

func (e *dividedEnv) coordinator() command.Coordinator {
	return command.Coordinator{Run: e.run, Attempt: 1, Session: "first"}
}

// add returns the command that adds parts.
func (e *dividedEnv) add(numbers ...int) *command.AddParts {
	cmd := &command.AddParts{Coordinator: e.coordinator(), Epoch: e.view().Epoch(), Storage: "ds"}
	for _, number := range numbers {
		cmd.Parts = append(cmd.Parts, fsm.PartWork{
			Number: number,
			Name:   fmt.Sprint("folder-", number),
			Files:  10,
			Bytes:  100,
			Spec:   []byte("spec"),
		})
	}

	return cmd
}

func (e *dividedEnv) seen(number int) command.SeenPart {
	return command.SeenPart{
		Run:     e.run,
		Session: e.division().Session,
		Number:  number,
		Try:     e.part(number).Try,
	}
}

func (e *dividedEnv) assign(number int, node string) {
	e.t.Helper()
	e.mustApply("plan:divide", &command.AssignPart{SeenPart: e.seen(number), Node: node})
}

func (e *dividedEnv) readerOrder(node string) command.ReaderOrder {
	d := e.division()
	return command.ReaderOrder{ID: d.ReaderID(node), Attempt: d.Reader(node).Attempt}
}

// finish lets the reader of a part report its end, and returns the report.
func (e *dividedEnv) finish(number int, end fsm.PartEnd) *command.FinishPart {
	e.t.Helper()
	p := e.part(number)
	cmd := &command.FinishPart{
		ReaderOrder: e.readerOrder(p.Node),
		Number:      number,
		Try:         p.Try,
		Result: fsm.PartResult{
			End:     end,
			Failure: "it was " + string(end),
			Amount:  fsm.Amount{Files: 10, Bytes: 100, NewBytes: 40},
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
		change := fsm.TaskOptionsChange{Readers: ptr(fsm.Readers(3)), MaxReads: ptr(12)}
		e.mustApply("user:root", &command.UpdateTask{ID: "nas", TaskOptionsChange: change})

		e.startBackup()
		e.mustApply("node:d1", &command.ExplainDivision{Coordinator: e.coordinator(), Text: "large"}, e.add(1, 2, 3, 4))

		e.assign(1, "d1")
		e.assign(2, "d2")
		e.assign(3, "d3")
		e.assign(4, "d1")
		e.mustApply("node:d2", &command.StartReader{ReaderOrder: e.readerOrder("d2")})
		e.mustApply("plan:divide", &command.RecallPart{SeenPart: e.seen(4)})

		e.finish(4, fsm.EndReturned)
		e.finish(1, fsm.EndComplete)
		e.finish(3, fsm.EndOtherFiles)
		e.mustApply("node:d2", &command.StallReader{ReaderOrder: e.readerOrder("d2"), Cause: "/srv does not respond"})
		e.mustApply("plan:divide",
			&command.EndReader{ReaderOrder: e.readerOrder("d2"), Fault: "node d2 is offline"},
			&command.FailPart{SeenPart: e.seen(3), Reason: "no node can take it"},
		)

		e.mustApply("node:d1",
			&command.StopParts{Coordinator: e.coordinator(), Numbers: []int{2}},
			&command.CollectParts{Coordinator: e.coordinator(), Numbers: []int{1}},
		)

		e.finishBackup()

		e.startVerification()
		e.mustApply("node:d1", e.add(1, 2))
		e.assign(1, "d2")
	})
}
