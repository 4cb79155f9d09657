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
func (env *Divided) Order(node string, kind fsm.OrderKind) *fsm.Order {
	all := dispatch.Orders(env.View(), node).Items
	if i := slices.IndexFunc(all, func(o fsm.Order) bool { return o.Kind == kind }); i >= 0 {
		return &all[i]
	}

	return nil
}

// Permissions returns what a node may do in the repository on its storage.
func (env *Divided) Permissions(node string) string {
	for _, g := range env.Order("ds", fsm.StoreOrder).Grants {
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
func AddNAS(env *Env, taskOptions fsm.TaskOptions) *Divided {
	env.T.Helper()
	for _, id := range []string{"d1", "d2", "d3"} {
		env.Join(id, fsm.RoleBackupManager)
	}

	env.Join("ds", fsm.RoleStorage)
	env.MustApply("user:root",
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

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c-nas",
		Managers: []string{"d1"},
		Storages: []string{"ds"},
	})

	return &Divided{env, "divided"}
}

// StartBackup starts the backup of the task "nas".
func (env *Divided) StartBackup() {
	env.T.Helper()
	env.MustApply("user:root", &command.CreateBackup{ID: env.Run, Task: "nas"})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       env.Run,
		From:     fsm.Queued,
		Node:     "d1",
		Storages: []string{"ds"},
	})

	env.MustApply("node:d1", &command.StartBackup{ID: env.Run, Attempt: 1})
}

// FinishBackup ends that backup successfully.
func (env *Divided) FinishBackup() {
	env.T.Helper()
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + env.Run}
	env.MustApply("node:d1", &command.FinishBackup{ID: env.Run, Attempt: 1, Outcome: outcome})
}

// StartVerification lets d1 verify the backup, and makes that the run of the environment.
func (env *Divided) StartVerification() {
	env.T.Helper()
	env.MustApply("user:root", &command.CreateJob{
		ID:      "divided-job",
		Kind:    fsm.VerifyJob,
		Backup:  env.Run,
		Readers: fsm.AutoReaders,
	})

	env.Run = "divided-job"
	env.MustApply("plan:place", &command.AssignJob{ID: env.Run, From: fsm.Queued, Node: "d1"})
}

// Division returns the division of the run.
func (env *Divided) Division() *fsm.Division {
	env.T.Helper()
	d, ok := env.View().Divisions.Get(env.Run)
	if !ok {
		env.T.Fatalf("got no division of run %s, want one", env.Run)
	}

	return d
}

// Part returns a part of the run.
func (env *Divided) Part(number int) *fsm.Part {
	env.T.Helper()
	p, ok := env.View().Parts.Get(fsm.PartID(env.Run, number))
	if !ok {
		env.T.Fatalf("got no part %d, want one", number)
	}

	return p
}

// Coordinator returns what identifies the coordinator in its commands.
func (env *Divided) Coordinator() command.Coordinator {
	return command.Coordinator{Run: env.Run, Attempt: 1, Session: "first"}
}

// Add returns the command that adds parts.
func (env *Divided) Add(numbers ...int) *command.AddParts {
	cmd := &command.AddParts{Coordinator: env.Coordinator(), Epoch: env.View().Epoch(), Storage: "ds"}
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
func (env *Divided) Seen(number int) command.SeenPart {
	return command.SeenPart{
		Run:     env.Run,
		Session: env.Division().Session,
		Number:  number,
		Try:     env.Part(number).Try,
	}
}

// Assign gives a part to a reader.
func (env *Divided) Assign(number int, node string) {
	env.T.Helper()
	env.MustApply("plan:divide", &command.AssignPart{SeenPart: env.Seen(number), Node: node})
}

// ReaderOrder returns what identifies a reader in its commands.
func (env *Divided) ReaderOrder(node string) command.ReaderOrder {
	d := env.Division()
	return command.ReaderOrder{ID: d.ReaderID(node), Attempt: d.Reader(node).Attempt}
}

// Finish lets the reader of a part report its end, and returns the report.
func (env *Divided) Finish(number int, end fsm.PartEnd) *command.FinishPart {
	env.T.Helper()
	p := env.Part(number)
	cmd := &command.FinishPart{
		ReaderOrder: env.ReaderOrder(p.Node),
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

	env.MustApply("node:"+p.Node, cmd)
	return cmd
}
