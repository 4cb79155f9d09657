package agent

import (
	"context"
	"encoding/json"
	"os"
	"sync"
	"sync/atomic"

	"bcm/fsm"
	"bcm/fsm/command"
)

// witnessFile is in the storage's directory, because the node's own one may go back together with the manager's.
const witnessFile = "witness"

// witness remembers the newest state of the cluster that a storage has seen, so that the cluster can
// notice that its state went back. Only storages do this, because they are few and hold the data.
type witness struct {
	agent       *Agent
	seen        fsm.Witness
	hasAnswer   bool // since the start of the agent
	reporting   sync.WaitGroup
	openReports atomic.Int32

	dir      *os.Root // nil without a directory; it writes nothing below the mount point of a disk that has gone
	saved    fsm.Witness
	isSaving atomic.Bool
}

// savedWitness is the content of the file.
type savedWitness struct {
	Node string // a disk may pass to another grid
	Seen fsm.Witness
}

// openWitness returns what an earlier process has seen. Without a readable file, the storage has seen nothing; the
// primary then still compares each old copy before its deletion.
func openWitness(a *Agent) *witness {
	w := &witness{agent: a}
	if w.dir, _ = os.OpenRoot(a.cfg.StorageDir); w.dir == nil {
		return w
	}

	var file savedWitness
	data, _ := w.dir.ReadFile(witnessFile)
	if json.Unmarshal(data, &file) == nil && file.Node == a.cfg.Node {
		w.seen, w.saved = file.Seen, file.Seen
	}

	return w
}

func (w *witness) close() {
	w.reporting.Wait()
	if w.dir != nil {
		_ = w.dir.Close() // its files are closed already
	}
}

func (w *witness) active() bool { return w.agent.roles[fsm.RoleStorage] != nil }

// observe takes note of an answer. It has the cluster check the earlier one if the managers or this node were away
// in between, or if this one is older.
func (w *witness) observe(ctx context.Context, orders *fsm.Orders, wereAway bool) {
	before, now := w.seen, orders.Witness
	hasGap := wereAway || !w.hasAnswer
	w.seen, w.hasAnswer = now, true

	older := now.Epoch < before.Epoch || now.Epoch == before.Epoch && now.Event < before.Event
	if w.active() && before.Event != "" && before != now && (older || hasGap) {
		w.report(ctx, before)
	}

	w.save()
}

func (w *witness) report(ctx context.Context, seen fsm.Witness) {
	w.openReports.Add(1)
	w.reporting.Go(func() {
		defer w.openReports.Add(-1)

		messenger := newOrderMessenger(w.agent.cfg.Cluster, w.agent.cfg.Node, fsm.Order{})
		if err := messenger.Report(ctx, &command.ReportRewind{Seen: seen}); err != nil {
			w.agent.log.Debug("could not report the newest state that this node has seen", "error", err)
		}
	})
}

// save replaces the file, once the cluster has heard of its content. It works in the background, so that a hanging
// disk can't stop the heartbeats.
func (w *witness) save() {
	isDue := w.dir != nil && w.seen != w.saved && w.openReports.Load() == 0
	if !isDue || w.isSaving.Swap(true) {
		return
	}

	w.saved = w.seen
	data, _ := json.Marshal(savedWitness{Node: w.agent.cfg.Node, Seen: w.seen}) // it has only numbers and texts

	go func() {
		defer w.isSaving.Store(false)

		err := w.dir.WriteFile(witnessFile+".new", data, 0o600)
		if err == nil {
			err = w.dir.Rename(witnessFile+".new", witnessFile)
		}
		if err != nil {
			w.agent.log.Debug("could not save the newest state that this node has seen", "error", err)
		}
	}()
}
