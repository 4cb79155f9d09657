package fsm

import (
	"time"

	"bcm/fsm/table"
)

// A SEP sesam server may have millions of results. Its monitoring node folds them into a summary for each task,
// and into the days of each client's history.

// MaxResultsAge is the age at which the last read of a server's results is no evidence any more.
const MaxResultsAge = 2 * time.Hour

// RecentSuccess is for how long a success shows that something starts a task. It covers monthly backups.
const RecentSuccess = 35 * Day

// RunSummary is what the results of a server say about one task. Subtasks, copies and deleted savesets don't count.
// The time of an ended run is that of its end.
type RunSummary struct {
	FirstAt         table.Time `cbor:"first,omitempty"      since:"15"` // the oldest run, also a deleted one
	GoodAt          table.Time `cbor:"good,omitempty"       since:"15"` // the newest success, also a suspicious one
	LastAt          table.Time `cbor:"last,omitempty"       since:"15"` // the newest ended run
	Last            Status     `cbor:"status,omitempty"     since:"15"`
	UnfinishedSince table.Time `cbor:"unfinished,omitempty" since:"15"` // only of runs after the newest success
	FutureAt        table.Time `cbor:"future,omitempty"     since:"15"` // a success that is ignored for its date

	Failure RunFailure  `cbor:"failure,omitzero" since:"15"`
	Full    FullRun     `cbor:"full,omitzero"    since:"15"`
	Months  []MonthRuns `cbor:"months,omitempty" since:"15"` // the last two that have runs

	Chain *Chain `cbor:"chain,omitempty" since:"16"` // nil if an older node has read the results

	// Interval is the usual time between the successes that name no schedule, or 0. Programs such as Oracle's RMAN
	// start their tasks themselves.
	Interval time.Duration `cbor:"interval,omitempty" since:"17"`
}

// RunFailure is the newest run that has failed, or ended in an unknown state, unless a success has followed.
type RunFailure struct {
	Status  Status     `cbor:"status"            since:"15"`
	At      table.Time `cbor:"at,omitempty"      since:"15"` // 0 if it was before the first read, and has no result
	Message string     `cbor:"message,omitempty" since:"15"`
}

// FullRun is the newest successful full backup with a known size.
type FullRun struct {
	At      table.Time `cbor:"at"      since:"15"`
	Saveset string     `cbor:"saveset" since:"15"`
	Bytes   int64      `cbor:"bytes"   since:"15"`

	// ShrunkAt is the first of the suspiciously small backups up to this one, and UsualBytes the size before.
	ShrunkAt   table.Time `cbor:"shrunk,omitempty" since:"15"`
	UsualBytes int64      `cbor:"usual,omitempty"  since:"15"`
}

// IsSuspicious reports whether the backup has shrunk. accepted is the task's value of [SesamServer.Accepted].
func (f FullRun) IsSuspicious(accepted table.Time) bool { return f.ShrunkAt != 0 && f.At > accepted }

// Usual returns the size of the last full backup that is not suspicious, or 0 if there is none.
func (f FullRun) Usual(accepted table.Time) int64 {
	if f.IsSuspicious(accepted) {
		return f.UsualBytes
	}
	return f.Bytes
}

// After returns f, compared with the full backup before it, which may be the zero value.
func (f FullRun) After(before FullRun, accepted table.Time) FullRun {
	usual, since := before.Bytes, f.At
	if before.IsSuspicious(accepted) {
		usual, since = before.UsualBytes, before.ShrunkAt
	}

	mayBeEmpty := before.At != 0 && before.Bytes == 0 && !before.IsSuspicious(accepted)
	if !mayBeEmpty && DumpAnomaly(&Stats{Bytes: f.Bytes}, &Stats{Bytes: usual}) != "" {
		f.ShrunkAt, f.UsualBytes = since, usual
	}

	return f
}

// MonthRuns counts the ended runs of a task in a month of the grid's [Zone].
type MonthRuns struct {
	Month string `cbor:"month"          since:"15"` // see [MonthLayout]
	Runs  int32  `cbor:"runs"           since:"15"`
	Good  int32  `cbor:"good,omitempty" since:"15"`

	Warning int32 `cbor:"warning,omitempty" since:"15"` // of the good ones
}

// ClientMonth is a month of the history of a server's client.
type ClientMonth struct {
	Client string `cbor:"client" since:"15"` // name
	Month  string `cbor:"month"  since:"15"` // see [MonthLayout]
	Packed []byte `cbor:"packed" since:"15"` // see [HistoryMonth.Days]
}

// NewClientMonth packs the days of a month, from the first on.
func NewClientMonth(client, month string, days []DayFigures) ClientMonth {
	return ClientMonth{client, month, packDays(days)}
}

// RecordClientMonth sets the days of a server's client. A day never loses runs, because servers forget old results.
func (tx *Tx) RecordClientMonth(server string, m ClientMonth) {
	client := RemoteObjectID(server, ServerClient, m.Client)
	row := &HistoryMonth{ID: m.Month + "/" + client, Client: client, Packed: m.Packed}
	days := row.Days()

	start, err := time.Parse(MonthLayout, m.Month)
	if err != nil || len(days) > start.AddDate(0, 1, -1).Day() {
		return
	}

	old, existed := tx.History.Get(row.ID)
	if existed {
		for i, known := range old.Days() {
			if i == len(days) {
				days = append(days, known)
			} else if known.Due() > days[i].Due() {
				days[i] = known
			}
		}
	}

	row.Packed = packDays(days)
	if !existed || string(old.Packed) != string(row.Packed) {
		Put(tx, tx.History, row)
		tx.dropOldHistory()
	}
}

// MoveClientMonths gives the history of a server's client to another id, or drops it if that is "".
func (tx *Tx) MoveClientMonths(from, to string) {
	const months = int(KeepHistory/(28*Day)) + 2

	now := tx.At.Time().UTC()
	for back := -1; back < months; back++ { // the grid's zone may be in the next month
		month := now.AddDate(0, -back, 1-now.Day()).Format(MonthLayout)
		old, ok := tx.History.Get(month + "/" + from)
		if !ok {
			continue
		}

		if Drop(tx, tx.History, old.ID); to != "" {
			Put(tx, tx.History, &HistoryMonth{ID: month + "/" + to, Client: to, Packed: old.Packed})
		}
	}
}
