package fsm

import (
	"maps"
	"time"

	"bcm/fsm/table"
)

// Values of [Tables.StoppedUntil].
const (
	NotStopped     = 1
	stoppedForGood = 1 << 33
)

// StoppedUntil returns until when a task is disabled, or its schedule disabled or paused, in seconds since 1970.
func (t *Tables) StoppedUntil(task *Task) int64 {
	s, _ := t.Schedules.Get(task.Schedule)
	return stoppedUntil(task, s)
}

func stoppedUntil(t *Task, s *Schedule) int64 {
	switch {
	case !t.Enabled, s != nil && (!s.Enabled || s.Paused && s.PausedUntil == 0):
		return stoppedForGood
	case s != nil && s.Paused:
		return s.PausedUntil.Time().Unix()
	}

	return NotStopped
}

// RecordStop records that a task has stopped or goes on, if its value of [Tables.StoppedUntil] has changed.
func (tx *Tx) RecordStop(t *Task, before int64) {
	now := tx.StoppedUntil(t)
	if now != before && !tx.ReplaysBefore(14) {
		tx.RecordDay(t.Client, t.ID, tx.At, func(d *DayFigures) { d.StoppedUntil = now })
	}
}

// RecordStops is [Tx.RecordStop] for the tasks of a schedule that has just changed.
func (tx *Tx) RecordStops(old *Schedule) {
	for t := range tx.Tasks.By("schedule", old.ID) {
		tx.RecordStop(t, stoppedUntil(t, old))
	}
}

// RecordLabels keeps the labels that a client or task had at the end of last month, when they first change.
func (tx *Tx) RecordLabels(client string, subject *table.Meta, old, now map[string]string) {
	if maps.Equal(old, now) || tx.ReplaysBefore(14) {
		return
	}

	zone := tx.Zone()
	today := zone.Local(tx.At)
	first := time.Date(today.Year(), today.Month(), 1, 0, 0, 0, 0, time.UTC)
	if !zone.Local(subject.CreatedAt).Before(first) {
		return
	}

	id := historyID(table.At(first.Add(-Day)), subject.ID)
	known, _ := tx.History.Get(id)
	if row := ValueOf(known); row.Labels == nil {
		row.ID, row.Client = id, client
		row.Labels = &map[string]string{}
		maps.Copy(*row.Labels, old)
		Put(tx, tx.History, &row)
	}
}

// LabelsIn returns the labels that a client or task had at the end of a month, given its present ones.
func (v *View) LabelsIn(month time.Time, id string, present map[string]string) map[string]string {
	for ; month.Before(v.At.Time()); month = month.AddDate(0, 1, 0) {
		if row, _ := v.History.Get(historyID(table.At(month), id)); ValueOf(row).Labels != nil {
			return *row.Labels
		}
	}

	return present
}
