package command

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// ObserveRuns reports the summaries and months that have changed on a server. It comes from the node that monitors
// the server.
type ObserveRuns struct {
	Server string            `cbor:"server"`
	Tasks  []TaskRuns        `cbor:"tasks,omitempty"`
	Months []fsm.ClientMonth `cbor:"months,omitempty"`

	// Complete ends the reports about a read of all results, which began Age ago.
	Complete bool          `cbor:"complete,omitempty"`
	Age      time.Duration `cbor:"age,omitempty"`
}

// TaskRuns is the summary of one task.
type TaskRuns struct {
	Task string         `cbor:"task"` // name
	Runs fsm.RunSummary `cbor:"runs"`
}

// Apply skips tasks and clients that the server is not known to have.
func (c *ObserveRuns) Apply(tx *fsm.Tx) (string, error) {
	_, old, err := findMonitoredServer(tx, c.Server)
	if err != nil {
		return "", err
	}

	for _, t := range c.Tasks {
		if task, ok := tx.RemoteObject(old.ID, fsm.ServerTask, t.Task); ok {
			storeRuns(tx, *task, t.Runs, old.Accepted[t.Task])
		}
	}

	for _, m := range c.Months {
		if _, ok := tx.RemoteObject(old.ID, fsm.ServerClient, m.Client); ok {
			tx.RecordClientMonth(old.ID, m)
		}
	}

	if c.Complete {
		s := *old
		s.ResultsAt = tx.At.Add(-max(0, c.Age))
		if s.FirstResultsAt == 0 {
			s.FirstResultsAt = tx.At
		}

		fsm.Put(tx, tx.Servers, &s)
	}

	return old.ID, nil
}

func storeRuns(tx *fsm.Tx, task fsm.RemoteObject, runs fsm.RunSummary, accepted table.Time) {
	runs.Failure.Message = fsm.Truncate(runs.Failure.Message, fsm.MaxMessage)
	if task.Runs != nil {
		mergeStoredSummary(&runs, task.Runs, accepted)
		earlier := task.Runs.Chain
		if !tx.AwaitsFormat(17) {
			earlier = earlier.WithoutReplaced(runs.Chain)
		}

		runs.Chain = runs.Chain.After(earlier)

		before := fsm.ValueOf(task.Runs.Chain)
		hasLostFull := runs.Chain != nil && runs.Chain.StartAt == 0 && before.StartAt != 0
		hasNewGap := fsm.ValueOf(runs.Chain).MissingAt > before.MissingAt
		if runs.GoodAt < task.Runs.GoodAt || hasLostFull || hasNewGap {
			task.AlteredAt = tx.At
		}
	}

	compareWithOldServer(tx, &task, &runs.Full)
	if !bytes.Equal(table.MustEncode(&runs), table.MustEncode(task.Runs)) {
		task.Runs = &runs
		fsm.Put(tx, tx.RemoteObjects, &task)
	}
}

// mergeStoredSummary makes up for the old results that servers delete. It keeps the first run's time, failures that
// nothing has mended, the usual size, and the last two months.
func mergeStoredSummary(runs, old *fsm.RunSummary, accepted table.Time) {
	if old.FirstAt != 0 && (runs.FirstAt == 0 || old.FirstAt < runs.FirstAt) {
		runs.FirstAt = old.FirstAt
	}

	lastIsGood := runs.Last == fsm.Succeeded || runs.Last == fsm.Warning
	mended := runs.Failure.Status == "" && (lastIsGood && runs.LastAt >= old.Failure.At || runs.GoodAt > old.GoodAt)
	if !mended && runs.Failure.At == 0 && old.Failure.Status != "" {
		runs.Failure = old.Failure
	}

	if runs.Chain != nil {
		runs.Chain = withOpenFailures(*runs.Chain, old.Chain)
	}

	if runs.Full.At != 0 && runs.Full.At >= old.Full.At && runs.Full.ShrunkAt == 0 && old.Full.At != 0 {
		runs.Full = runs.Full.After(old.Full, accepted)
	}

	months := slices.Concat(runs.Months, old.Months)
	slices.SortStableFunc(months, func(a, b fsm.MonthRuns) int {
		return cmp.Or(cmp.Compare(a.Month, b.Month), cmp.Compare(b.Runs, a.Runs))
	})

	months = slices.CompactFunc(months, func(a, b fsm.MonthRuns) bool { return a.Month == b.Month })
	runs.Months = slices.Clone(months[max(0, len(months)-2):])
}

// withOpenFailures adds the failures of an earlier chain, which may be nil, unless later runs have replaced them.
func withOpenFailures(chain fsm.Chain, old *fsm.Chain) *fsm.Chain {
	for _, level := range fsm.OwnDeadlineLevels {
		runs := chain.Of(level)
		failure, wasOpen := old.OpenFailure(level)
		if wasOpen && failure.At > max(runs.Failure.At, chain.CoveredAt(level)) {
			runs.Failure = failure
			chain.Set(runs)
		}
	}

	return &chain
}
