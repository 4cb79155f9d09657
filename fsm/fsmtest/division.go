package fsmtest

import (
	"fmt"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// Order returns the order of a kind that a node has, nil if it has none.
func (e *Divided) Order(node string, kind fsm.OrderKind) *fsm.Order {
	all := dispatch.Orders(e.View(), node).Items
	if i := slices.IndexFunc(all, func(o fsm.Order) bool { return o.Kind == kind }); i >= 0 {
		return &all[i]
	}

	return nil
}

// Permissions returns what a node may do in the repository on its storage.
func (e *Divided) Permissions(node string) string {
	for _, g := range e.Order("ds", fsm.StoreOrder).Grants {
		if g.Peer == node {
			return fmt.Sprint(g.May)
		}
	}

	return "[]"
}

// Divided is a test environment with the backup managers d1 to d3, and the task "nas" for them.
type Divided struct {
	*Env
	Run string // id of the run that the methods are about
}

// AddNAS adds the nodes, the client and the task of a divided environment.
func AddNAS(l *Env, taskOptions fsm.TaskOptions) *Divided {
	l.T.Helper()
	for _, id := range []string{"d1", "d2", "d3"} {
		l.Join(id, fsm.RoleBackupManager)
	}

	l.Join("ds", fsm.RoleStorage)
	l.MustApply("user:root",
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

	l.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c-nas",
		Managers: []string{"d1"},
		Storages: []string{"ds"},
	})

	return &Divided{l, "divided"}
}

// StartBackup starts the backup of the task "nas".
func (e *Divided) StartBackup() {
	e.T.Helper()
	e.MustApply("user:root", &command.CreateBackup{ID: e.Run, Task: "nas"})
	e.MustApply("plan:place", &command.AssignBackup{
		ID:       e.Run,
		From:     fsm.Queued,
		Node:     "d1",
		Storages: []string{"ds"},
	})

	e.MustApply("node:d1", &command.StartBackup{ID: e.Run, Attempt: 1})
}

// FinishBackup ends that backup successfully.
func (e *Divided) FinishBackup() {
	e.T.Helper()
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + e.Run}
	e.MustApply("node:d1", &command.FinishBackup{ID: e.Run, Attempt: 1, Outcome: outcome})
}

// StartVerification lets d1 verify the backup, and makes that the run of the environment.
func (e *Divided) StartVerification() {
	e.T.Helper()
	e.MustApply("user:root", &command.CreateJob{
		ID:      "divided-job",
		Kind:    fsm.VerifyJob,
		Backup:  e.Run,
		Readers: fsm.AutoReaders,
	})

	e.Run = "divided-job"
	e.MustApply("plan:place", &command.AssignJob{ID: e.Run, From: fsm.Queued, Node: "d1"})
}

// Division returns the division of the run.
func (e *Divided) Division() *fsm.Division {
	e.T.Helper()
	d, ok := e.View().Divisions.Get(e.Run)
	if !ok {
		e.T.Fatalf("got no division of run %s, want one", e.Run)
	}

	return d
}

// Part returns a part of the run.
func (e *Divided) Part(number int) *fsm.Part {
	e.T.Helper()
	p, ok := e.View().Parts.Get(fsm.PartID(e.Run, number))
	if !ok {
		e.T.Fatalf("got no part %d, want one", number)
	}

	return p
}

// Coordinator returns what identifies the coordinator in its commands.
func (e *Divided) Coordinator() command.Coordinator {
	return command.Coordinator{Run: e.Run, Attempt: 1, Session: "first"}
}

// Add returns the command that adds parts.
func (e *Divided) Add(numbers ...int) *command.AddParts {
	cmd := &command.AddParts{Coordinator: e.Coordinator(), Epoch: e.View().Epoch(), Storage: "ds"}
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

// Seen returns what identifies the current try of a part in commands.
func (e *Divided) Seen(number int) command.SeenPart {
	return command.SeenPart{
		Run:     e.Run,
		Session: e.Division().Session,
		Number:  number,
		Try:     e.Part(number).Try,
	}
}

// Assign gives a part to a reader.
func (e *Divided) Assign(number int, node string) {
	e.T.Helper()
	e.MustApply("plan:divide", &command.AssignPart{SeenPart: e.Seen(number), Node: node})
}

// ReaderOrder returns what identifies a reader in its commands.
func (e *Divided) ReaderOrder(node string) command.ReaderOrder {
	d := e.Division()
	return command.ReaderOrder{ID: d.ReaderID(node), Attempt: d.Reader(node).Attempt}
}

// Finish lets the reader of a part report its end, and returns the report.
func (e *Divided) Finish(number int, end fsm.PartEnd) *command.FinishPart {
	e.T.Helper()
	p := e.Part(number)
	cmd := &command.FinishPart{
		ReaderOrder: e.ReaderOrder(p.Node),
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

	e.MustApply("node:"+p.Node, cmd)
	return cmd
}
