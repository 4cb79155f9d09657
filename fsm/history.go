package fsm

import (
	"encoding/binary"
	"slices"
	"time"

	"bcm/fsm/table"
)

// The rows of backups and jobs are dropped after some months, and the audit trail keeps the actions of nodes
// for less. So the history has sums for each day of the [Zone]. A row has one month of one task or storage.

// KeepHistory is how long the history is kept after the end of a month.
const KeepHistory = 400 * Day

// MonthLayout is the form in which a month is written.
const MonthLayout = "2006-01"

// DayFigures says what has happened on one day.
type DayFigures struct {
	// The backups that have ended, by their result. A suspicious one counts as Warning once it is accepted.
	Succeeded, Warning, Suspicious, Failed, Cancelled int64

	Manual int64 // those of them that no schedule has started
	Missed int64 // scheduled times without a backup

	Seconds  int64 // that the backups with stored data took
	NewBytes int64
	// Bytes is no sum, but the last size of the day: that of a task's source, or the space used on a storage.
	// It is 0 if none is known.
	Bytes int64

	Deleted, Restores, Downloads, DrillsPassed, DrillsFailed int64

	Incomplete                   int64 // those of the good backups that lack files, until a person accepts that
	RestoresGood, RestoresFailed int64

	ChecksPassed, ChecksNotRun int64
	CheckRestoreMillis         int64 // that the restores for the passed checks took

	// StoppedUntil is no sum, but the last value of [Tables.StoppedUntil] if that has changed on the day, or else 0.
	StoppedUntil int64
}

// fields returns all fields, in the order in which they are stored. Those that differ on most days come first.
func (d *DayFigures) fields() []*int64 {
	return []*int64{
		&d.Bytes, &d.NewBytes, &d.Seconds, &d.Succeeded, &d.Deleted, &d.DrillsPassed, &d.Warning,
		&d.Failed, &d.Manual, &d.Missed, &d.Suspicious, &d.Cancelled, &d.Restores, &d.Downloads, &d.DrillsFailed,
		&d.Incomplete, &d.RestoresGood, &d.RestoresFailed, &d.StoppedUntil,
		&d.ChecksPassed, &d.ChecksNotRun, &d.CheckRestoreMillis,
	}
}

// Add adds other figures, including their size.
func (d *DayFigures) Add(other DayFigures) { d.addTimes(1, other) }

func (d *DayFigures) addTimes(factor int64, other DayFigures) {
	from := other.fields()
	for i, to := range d.fields() {
		*to = max(0, *to+factor**from[i])
	}
}

// Good returns the number of backups that have stored data and are not suspicious.
func (d *DayFigures) Good() int64 { return d.Succeeded + d.Warning }

// Due returns the number of scheduled times whose result is known.
func (d *DayFigures) Due() int64 {
	return d.Good() + d.Suspicious + d.Failed + d.Cancelled - d.Manual + d.Missed
}

// HistoryMonth has the figures of one month.
type HistoryMonth struct {
	table.Meta        // ID is the month and the id of the subject, with a slash between them
	Client     string `cbor:"client,omitempty"` // id; "" for a storage
	Packed     []byte `cbor:"packed"`           // see [HistoryMonth.Days]

	// Labels has those of the client or task at the end of the month, if they have changed in the next one.
	Labels *map[string]string `cbor:"labels,omitempty" since:"14"`
}

// HistorySchema describes the table.
var HistorySchema = table.Define(table.Schema[HistoryMonth]{
	Name:   "history",
	Meta:   func(h *HistoryMonth) *table.Meta { return &h.Meta },
	Since:  10,
	Intern: func(h *HistoryMonth, p *table.Interner) { p.Text(&h.Client) },
})

// NewTable returns an empty table for these rows.
func (*HistoryMonth) NewTable() table.Any { return table.New(HistorySchema) }

// Start returns the beginning of the month.
func (h *HistoryMonth) Start() time.Time {
	start, _ := time.Parse(MonthLayout, h.ID[:len(MonthLayout)]) // historyID has written it
	return start
}

// Subject returns the id of the task or storage, or of the client for backups without a task.
func (h *HistoryMonth) Subject() string { return h.ID[len(MonthLayout)+1:] }

func historyID(at table.Time, subject string) string {
	return at.Time().Format(MonthLayout) + "/" + subject
}

// Days returns the figures of the days, from the first of the month to the last one that has any. Each day is
// stored as a bit mask of the fields that differ from the day before, followed by these differences.
func (h *HistoryMonth) Days() (days []DayFigures) {
	var day DayFigures
	for rest := h.Packed; len(rest) > 0; days = append(days, day) {
		mask, n := binary.Uvarint(rest)
		rest = rest[max(n, 1):]

		for i, field := range day.fields() {
			if mask&(1<<i) != 0 {
				difference, n := binary.Varint(rest)
				*field, rest = *field+difference, rest[max(n, 0):]
			}
		}
	}

	return days
}

func packDays(days []DayFigures) (packed []byte) {
	var before DayFigures
	var differences []byte

	for _, day := range days {
		mask, last := uint64(0), before.fields()
		differences = differences[:0]
		for i, field := range day.fields() {
			if *field != *last[i] {
				mask, differences = mask|1<<i, binary.AppendVarint(differences, *field-*last[i])
			}
		}

		before, packed = day, append(binary.AppendUvarint(packed, mask), differences...)
	}

	return slices.Clone(packed) // without spare capacity
}
