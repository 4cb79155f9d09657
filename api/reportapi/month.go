package reportapi

import (
	"cmp"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// month is the period of a report.
type month struct {
	start time.Time // see [fsm.Zone.Local]
	zone  fsm.Zone
	now   table.Time
}

func (m month) days() int { return m.start.AddDate(0, 1, -1).Day() }

// dayOf returns the day of a time, counted from 0 at the first of the month.
func (m month) dayOf(at table.Time) int {
	return int(m.zone.Local(at).Truncate(fsm.Day).Sub(m.start) / fsm.Day)
}

func (m month) has(at table.Time) bool { return m.dayOf(at) >= 0 && m.dayOf(at) < m.days() }

// taskMonth is the month of one task.
type taskMonth struct {
	period
	days               []period
	longestGap, paused int // days
}

// results returns the worst result of some tasks for each day.
func (m month) results(tasks map[string]taskMonth) (results []string) {
	for i := range m.days() {
		var day period
		for _, task := range tasks {
			day.add(task.days[i])
		}

		results = append(results, day.result())
	}

	return results
}

// sumsByClient returns the figures by the ids of clients and of their tasks. It has all that existed in the
// month, even without any backup.
func (s selection) sumsByClient(m month) map[string]map[string]taskMonth {
	v, sums := s.view, map[string]map[string]taskMonth{}
	for c := range v.Clients.All() {
		if m.dayOf(c.CreatedAt) < m.days() && s.has(c.ID, c.ID) {
			sums[c.ID] = map[string]taskMonth{}
		}
	}

	subjects := subjectsOf(v, func(client, id string) bool { return client != "" && s.has(client, id) })
	for t := range v.Tasks.All() {
		if subjects[t.ID] == nil && s.has(t.Client, t.ID) {
			subjects[t.ID] = &subject{id: t.ID, client: t.Client}
		}
	}

	for id, one := range subjects {
		days := one.days(v, m.start, m.days())
		sum := taskMonth{period: sumDays(days), days: days}
		t, exists := v.Tasks.Get(id)
		if sum.period == (period{}) && (!exists || m.dayOf(t.CreatedAt) >= m.days()) {
			continue
		}

		if id != one.client {
			sum.longestGap, sum.paused = m.idleDays(v, one)
		}
		if sums[one.client] == nil {
			sums[one.client] = map[string]taskMonth{}
		}

		sums[one.client][id] = sum
	}

	return sums
}

// idleDays returns the most days in a row without a good backup, and the paused days of the month. Only whole days
// of a task's life count. The life of a removed one goes from its first to its last record.
func (m month) idleDays(v *fsm.View, s *subject) (longestGap, paused int) {
	const before = int(fsm.KeepHistory / fsm.Day)
	days := s.days(v, m.start.AddDate(0, 0, -before), before+m.days())
	hasRecord := func(p period) bool { return p != period{} }
	first, end := slices.IndexFunc(days, hasRecord), min(len(days), before+m.dayOf(m.now))
	stoppedUntil := int64(fsm.NotStopped)

	t, exists := v.Tasks.Get(s.id)
	if exists {
		first = before + m.dayOf(max(t.CreatedAt, v.HistoryBegan(), m.now.Add(-fsm.KeepHistory)))
		if len(s.months) == 0 { // it may have been stopped before the history begins
			stoppedUntil = v.StoppedUntil(t)
		}
	}

	for !exists && end > 0 && !hasRecord(days[end-1]) {
		end--
	}

	gap := 0
	for i := max(first, 0); i < end; i++ {
		stoppedUntil = cmp.Or(days[i].StoppedUntil, stoppedUntil)
		gap++
		if days[i].Good() > 0 || i == first {
			gap = 0
		}
		if i < before {
			continue
		}

		longestGap = max(longestGap, gap)
		if m.dayOf(table.At(time.Unix(stoppedUntil, 0))) > i-before {
			paused++
		}
	}

	return longestGap, paused
}
