package benchgrid

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// Size is the number of objects in a grid's state.
type Size struct{ Clients, Tasks, Backups int }

// Grow fills the grid's state with objects. The new state is created separately and installed
// in the managers' directories while they are stopped.
func (g *Grid) Grow(ctx context.Context, s Size) error {
	snapshot, err := g.Managers[0].Download(ctx, "/v1/cluster/snapshot", nil)
	if err != nil {
		return err
	}

	state := machine.New(hclog.NewNullLogger())
	if err := state.Restore(io.NopCloser(bytes.NewReader(snapshot))); err != nil {
		return err
	}

	w := &stateBuilder{
		ctx:   ctx,
		state: state,
		index: state.Now().Index + 1_000_000, // after all entries of the managers' logs
	}

	initial := s
	initial.Backups = min(s.Tasks, s.Backups)
	w.grow(initial)

	if w.err != nil {
		return w.err
	}
	if err := g.killAll(ctx); err != nil {
		return err
	}
	if err := g.installState(state.Now(), s.Backups/max(initial.Backups, 1)); err != nil {
		return err
	}

	return g.startAll()
}

// installState writes a state to the directories of stopped managers, with each backup repeated the
// given number of times.
func (g *Grid) installState(v *fsm.View, times int) (err error) {
	var all raft.Configuration
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.ID)})
	}

	_, names := raft.NewInmemTransport("")
	defer func() { err = cmp.Or(err, names.Close()) }()

	var sinks []raft.SnapshotSink
	var outs []io.Writer
	for _, m := range g.Managers {
		store, err := raft.NewFileSnapshotStoreWithLogger(m.Dir, 2, hclog.NewNullLogger())
		if err != nil {
			return err
		}

		sink, err := store.Create(raft.SnapshotVersionMax, v.Index, 1, all, v.Index, names)
		if err != nil {
			return err
		}

		sinks, outs = append(sinks, sink), append(outs, sink)
	}

	if err := writeMultipliedSnapshot(v, io.MultiWriter(outs...), times); err != nil {
		return err
	}

	for _, sink := range sinks {
		err = cmp.Or(err, sink.Close())
	}

	return err
}

// stateBuilder changes a state by commands, with many commands per log entry.
type stateBuilder struct {
	ctx     context.Context
	state   *machine.FSM
	index   uint64
	pending []fsm.Entry
	err     error
}

func (w *stateBuilder) enqueue(actor string, cmd fsm.Command) {
	e, err := machine.NewEntry(w.ctx, actor, cmd)
	if err != nil {
		w.err = err
		return
	}

	e.At = table.At(time.Now())
	w.pending = append(w.pending, e)
	if len(w.pending) >= 4096 {
		w.flush()
	}
}

func (w *stateBuilder) flush() {
	if w.err != nil || len(w.pending) == 0 {
		return
	}

	w.index++
	answers, err := w.state.Replay(w.index, w.pending...)
	if w.err = err; err != nil {
		return
	}

	for i := range answers {
		if _, err := answers.At(i); err != nil {
			w.err = fmt.Errorf("%s: %w", w.pending[i].Kind, err)
			return
		}
	}

	w.pending = nil
}

func (w *stateBuilder) grow(s Size) {
	for i := 0; i < s.Clients && w.err == nil; i++ {
		name := fmt.Sprintf("c%07d", i)
		w.enqueue("user:admin", &command.CreateClient{
			ID:         name,
			Name:       name,
			Address:    name + ".example.org",
			Repository: fsm.NewRepository{ID: "r-" + name, Password: []byte("sealed")},
		})

		if i < s.Tasks {
			w.enqueue("user:admin", &command.CreateTask{
				ID:     "t-" + name,
				Name:   "t-" + name,
				Client: name,
				Source: fsm.Source{Paths: []string{"/srv"}},
			})
		}
	}

	w.flush()
	commands, _ := plan.Assign(w.state.Now(), time.Now())
	for _, cmd := range commands {
		w.enqueue("plan:assign", cmd)
	}

	w.flush()
	v := w.state.Now()
	for i := 0; i < s.Backups && w.err == nil; i++ {
		client, id := fmt.Sprintf("c%07d", i%s.Tasks), pki.NewID()
		at, ok := v.Assignments.Get(client)
		if !ok || len(at.Managers) == 0 || len(at.Storages) == 0 {
			w.err = fmt.Errorf("no node is assigned to %s", client)
			return
		}

		node := at.Managers[0]
		w.enqueue("user:admin", &command.CreateBackup{ID: id, Task: "t-" + client})
		w.enqueue("plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     node,
			Storages: at.Storages[:1],
		})

		w.enqueue("node:"+node, &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{
				Status:   fsm.Succeeded,
				Snapshot: id,
				Proved:   true,
				Stats:    fsm.Stats{Files: 1000, Bytes: 1 << 30},
			},
		})
	}

	w.flush()
}
