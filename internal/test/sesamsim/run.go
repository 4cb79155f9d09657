package sesamsim

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// Runs configures the simulation of backups. It is also the JSON of the control endpoint.
type Runs struct {
	QueueTime api.Duration `json:"queue_time"`
	RunTime   api.Duration `json:"run_time"`
	// FinalStateWeights has the weights of the final states: {"SUCCESSFUL": 9, "ERROR": 1}. If it
	// is empty, all backups succeed.
	FinalStateWeights map[string]int `json:"ends"`
	// NextFinalStates has the final states of the next backups, which take precedence over the
	// weights.
	NextFinalStates []string `json:"next"`
}

// Validate returns an error for an unknown final state, and for a weight or a time out of range.
func (r *Runs) Validate() error {
	ends := slices.Concat(slices.Collect(maps.Keys(r.FinalStateWeights)), r.NextFinalStates)
	for _, e := range ends {
		state, known := longState(e)
		if !known || !isFinal(state) {
			return fmt.Errorf("%q is not a final state; use SUCCESSFUL, INFO, ERROR, CANCELLED or a letter", e)
		}
	}

	for _, weight := range r.FinalStateWeights {
		if weight < 0 || weight > 1_000_000 {
			return errors.New("the weight of a final state must be between 0 and 1000000")
		}
	}

	if r.QueueTime < 0 || r.RunTime < 0 {
		return errors.New("the times of a backup must not be negative")
	}

	return nil
}

// runner advances backups from queued to active to finished. It does so when a request arrives
// and a step was due before, so that the stored state always matches what a client sees.
type runner struct {
	random   func(n int) int // returns a random number below n
	nextStep atomic.Int64    // time of the next step in ms; 0: none

	mu   sync.Mutex
	opts Runs
}

func (n *runner) set(opts Runs) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.opts = opts
}

func (n *runner) get() Runs {
	n.mu.Lock()
	defer n.mu.Unlock()
	opts := n.opts
	opts.NextFinalStates = slices.Clone(opts.NextFinalStates)
	return opts
}

// nextFinalState chooses the final state of the next backup.
func (n *runner) nextFinalState() string {
	n.mu.Lock()
	defer n.mu.Unlock()

	if len(n.opts.NextFinalStates) > 0 {
		e := n.opts.NextFinalStates[0]
		n.opts.NextFinalStates = n.opts.NextFinalStates[1:]
		return e
	}

	sum := 0
	for _, weight := range n.opts.FinalStateWeights {
		sum += weight
	}

	if sum == 0 {
		return "SUCCESSFUL"
	}

	at := n.random(sum)
	for _, e := range slices.Sorted(maps.Keys(n.opts.FinalStateWeights)) {
		if at -= n.opts.FinalStateWeights[e]; at < 0 {
			return e
		}
	}

	return "SUCCESSFUL"
}

// setTaskState stores the latest state in the task.
func setTaskState(t *table.Tx, task, state string) {
	r := t.Get("tasks", task)
	if r == nil {
		return
	}

	r = r.Clone()
	r["resultsSts"] = state
	t.Put(t.Schema("tasks"), r)
}

// scheduleStep schedules a step at the given time.
func (n *runner) scheduleStep(at int64) {
	for {
		due := n.nextStep.Load()
		if due != 0 && due <= at {
			return
		}
		if n.nextStep.CompareAndSwap(due, at) {
			return
		}
	}
}

// advance carries out all steps that are due.
func (s *Results) advance(db *table.DB, now time.Time) error {
	due := s.runner.nextStep.Load()
	if due == 0 || now.UnixMilli() < due {
		return nil
	}

	return db.Change(now, func(t *table.Tx) error {
		s.runner.nextStep.Store(0) // under the lock of the data, so that no new backup loses its step
		for _, r := range t.All("backups") {
			if r["endAt"] != nil {
				s.step(t, r)
			}
		}

		return nil
	})
}

// step advances one backup.
func (s *Results) step(t *table.Tx, r table.Row) {
	d := t.Schema("backups")
	now, state := t.Now.UnixMilli(), r.Text("state")
	switch {
	case now >= r.Int("endAt"):
		end := r.Text("endState")
		finish(t, d, r, end, r.Int("endAt"), cmp.Or(r.Text("obstacle"), finalMessage(end)))

		if !s.config.Guesses.OnlyBackups {
			addSideResults(t, t.Get(d.Name, r.Text("savesetId")))
		}
	case now >= r.Int("activeAt"):
		if state != "ACTIVE" {
			r = r.Clone()
			r["state"] = "ACTIVE"
			r["resultsSts"] = "a"
			r["mtime"] = now
			t.Put(d, r)
			setTaskState(t, r.Text("task"), "ACTIVE")
		}

		s.runner.scheduleStep(r.Int("endAt"))
	default:
		s.runner.scheduleStep(r.Int("activeAt"))
	}
}

// finish ends a backup. A failed or cancelled one has half of its data.
func finish(t *table.Tx, d *table.Schema, r table.Row, state string, at int64, message string) {
	r = r.Clone()
	size := r.Int("volume")
	if state == "ERROR" || state == "CANCELLED" {
		size /= 2
	}

	seconds := max(1, (at-r.Int("activeAt"))/1000)
	r["state"] = state
	r["resultsSts"] = shortState(state)
	r["msg"] = message
	r["stopTime"] = at
	r["mtime"] = t.Now.UnixMilli()
	r["dataSize"] = size
	r["blocks"], r["throughput"] = size/1024, size/1024/seconds
	clearPlannedTimes(r)
	t.Put(d, r)
	setTaskState(t, r.Text("task"), state)
}

// clearPlannedTimes removes the planned times and final state from the row of a backup that ends.
func clearPlannedTimes(r table.Row) {
	for _, name := range []string{"activeAt", "endAt", "endState"} {
		r[name] = nil
	}
}

// finalMessage returns the message of a backup that ends in a state.
func finalMessage(state string) string {
	messages := map[string]string{
		"SUCCESSFUL": "backup successful",
		"INFO":       "backup successful with warnings: 3 files were skipped",
		"ERROR":      "backup failed: the client closed the connection",
		"CANCELLED":  "backup cancelled by a user",
	}

	return messages[state]
}

// cancelRunning cancels the backups that were running when the server stopped.
func cancelRunning(t *table.Tx) {
	d := t.Schema("backups")
	for _, r := range t.All("backups") {
		if r["endAt"] != nil {
			finish(t, d, r, "CANCELLED", t.Now.UnixMilli(), "cancelled: the server was restarted")
		}
	}
}
