package fsm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"bcm/fsm/table"
)

// RecordDay changes the figures of a day for a task of a client. task is "" for work without a task.
func (tx *Tx) RecordDay(client, task string, at table.Time, change func(*DayFigures)) {
	tx.changeDay(client, cmp.Or(task, client), at, change)
}

// RecordUsedSpace records the space that a storage uses now.
func (tx *Tx) RecordUsedSpace(storage string, bytes int64) {
	tx.changeDay("", storage, tx.At, func(d *DayFigures) { d.Bytes = bytes })
}

func (tx *Tx) changeDay(client, subject string, at table.Time, change func(*DayFigures)) {
	if tx.ReplaysBefore(10) {
		return
	}

	at = table.At(tx.Zone().Local(at))
	row := &HistoryMonth{ID: historyID(at, subject), Client: client}
	old, existed := tx.History.Get(row.ID)
	if existed {
		row.Packed, row.Labels = old.Packed, old.Labels
	}

	days, day := row.Days(), at.Time().Day()-1
	days = append(days, make([]DayFigures, max(0, day+1-len(days)))...)

	before := days[day]
	if change(&days[day]); days[day] == before {
		return
	}

	row.Packed = packDays(days)
	Put(tx, tx.History, row)
	if !existed {
		tx.dropOldHistory()
	}
}

// dropOldHistory drops a few rows that are too old, more than have just been added.
func (tx *Tx) dropOldHistory() {
	for range 4 {
		oldest := tx.History.First()
		if oldest == nil || table.At(oldest.Start().AddDate(0, 1, 0)).Add(KeepHistory) > tx.SureTime() {
			return
		}

		Drop(tx, tx.History, oldest.ID)
	}
}

// RecordResult brings the history up to date after a backup has changed. A result can change later, when a
// node reports late or a person accepts it. old is nil if the history doesn't have the backup yet.
func (tx *Tx) RecordResult(old, b *Backup) {
	was, is := tx.figuresOf(old), tx.figuresOf(b)
	if was == is && (is == DayFigures{} || old.FinishedAt == b.FinishedAt) {
		return
	}

	if was != (DayFigures{}) {
		tx.addResult(old, -1, was)
	}
	if is != (DayFigures{}) {
		tx.addResult(b, 1, is)
	}
}

// addResult adds the figures of a backup to its task and its storage, or subtracts them.
func (tx *Tx) addResult(b *Backup, factor int64, figures DayFigures) {
	tx.RecordDay(b.Client, b.Task, b.FinishedAt, func(d *DayFigures) {
		d.addTimes(factor, figures)
		if factor > 0 && figures.Good()+figures.Suspicious > 0 {
			d.Bytes = b.Stats.Bytes
		}
	})

	if len(b.Storages) > 0 {
		tx.changeDay("", b.Storages[0], b.FinishedAt, func(d *DayFigures) { d.addTimes(factor, figures) })
	}
}

// figuresOf returns what a backup adds to the day on which it has ended.
func (t *Tables) figuresOf(b *Backup) (d DayFigures) {
	if b == nil || b.FinishedAt == 0 || !b.IsOfPresent() {
		return d
	}

	switch result := b.Result(); {
	case result == Failed:
		d.Failed = 1
	case result == Cancelled:
		d.Cancelled = 1
	case result != Succeeded && result != Warning:
		return d
	case b.Anomaly != "":
		d.Suspicious = 1
	case result == Warning:
		d.Warning = 1
	default:
		d.Succeeded = 1
	}

	d.NewBytes = b.Stats.NewBytes
	_, open := b.Omissions.Split()
	if len(open) > 0 || len(b.Omissions) > 0 && t.AwaitsFormat(17) {
		d.Incomplete = d.Good()
	}
	if b.Slot == 0 {
		d.Manual = 1
	}
	if d.Good()+d.Suspicious > 0 && b.StartedAt != 0 {
		d.Seconds = int64(b.FinishedAt.Sub(b.StartedAt).Round(time.Second) / time.Second)
	}

	return d
}

// RecountAccepted takes the backups whose omissions were all accepted out of the incomplete ones, which they were
// before format 17.
func (tx *Tx) RecountAccepted() {
	for b := range tx.Backups.All() {
		_, open := b.Omissions.Split()
		figures := tx.figuresOf(b)
		if len(b.Omissions) > 0 && len(open) == 0 && figures.Good() > 0 {
			tx.addResult(b, -1, DayFigures{Incomplete: 1})
		}
	}
}

// HistoryBegan returns since when the history is complete, 0 if it has been so from the beginning. Of the
// time before, it has the backups whose rows still existed then.
func (t *Tables) HistoryBegan() table.Time {
	if s, ok := t.Settings.Get(historyBeganSetting); ok {
		return s.CreatedAt
	}
	return 0
}

const historyBeganSetting = "history.began"

// BackfillHistory begins the history with the backups that the state has.
func (tx *Tx) BackfillHistory() {
	if tx.Backups.Len() == 0 {
		return
	}

	Put(tx, tx.Settings, &Setting{ID: historyBeganSetting, Value: []byte{}})

	// Writing each row once is many times faster than recording each backup.
	rows, days := map[string]*HistoryMonth{}, map[string][]DayFigures{}
	for _, b := range tx.Backups.Walk(table.CreatedIndex, false, nil) {
		figures := tx.figuresOf(b)
		if figures == (DayFigures{}) || b.FinishedAt.Add(KeepHistory) < tx.At {
			continue
		}

		id, day := historyID(b.FinishedAt, cmp.Or(b.Task, b.Client)), b.FinishedAt.Time().Day()-1
		if rows[id] == nil {
			rows[id] = &HistoryMonth{ID: id, Client: b.Client}
		}

		days[id] = append(days[id], make([]DayFigures, max(0, day+1-len(days[id])))...)
		if days[id][day].Add(figures); figures.Good()+figures.Suspicious > 0 {
			days[id][day].Bytes = b.Stats.Bytes
		}
	}

	for _, id := range slices.Sorted(maps.Keys(rows)) {
		rows[id].Packed = packDays(days[id])
		Put(tx, tx.History, rows[id])
	}
}

// dropFutureHistory forgets the days after today, which a clock that was ahead has recorded.
func (tx *Tx) dropFutureHistory() {
	today := tx.Zone().Local(tx.At)
	for _, h := range slices.Collect(tx.History.After(today.Format(MonthLayout))) {
		days := h.Days()
		switch {
		case h.Start().After(today):
			Drop(tx, tx.History, h.ID)
		case len(days) > today.Day():
			Put(tx, tx.History, &HistoryMonth{Meta: h.Meta, Client: h.Client, Packed: packDays(days[:today.Day()])})
		}
	}
}
