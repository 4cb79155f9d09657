package reportapi

import (
	"fmt"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Figures adds up what has happened in a period.
type Figures struct {
	// Scheduled times whose result is known
	Due int64 `json:"due"`

	// Backups that no schedule has started
	Manual int64 `json:"manual"`

	// Backups that have stored data and are neither incomplete nor suspicious
	Good int64 `json:"good"`

	// Good backups with warnings
	Warning int64 `json:"warning"`

	// Backups that lack files, and that nobody has accepted
	Incomplete int64 `json:"incomplete,omitempty"`

	// Backups that are far smaller than before, and that nobody has accepted
	Suspicious int64 `json:"suspicious"`

	Failed    int64 `json:"failed"`
	Cancelled int64 `json:"cancelled"`

	// Scheduled times without a backup
	Missed int64 `json:"missed"`

	// Mean duration of the backups that have stored data, in seconds
	Seconds int64 `json:"seconds"`

	// Bytes that backups have written to storage
	NewBytes int64 `json:"new_bytes"`

	// Size at the end of the period: of the backed-up files, or of all data on a storage
	Size int64 `json:"size"`

	// Change of the size in the period. A first size doesn't count
	Growth int64 `json:"growth"`

	DrillsPassed int64 `json:"drills_passed"`
	DrillsFailed int64 `json:"drills_failed"`
	Restores     int64 `json:"restores"`
	Downloads    int64 `json:"downloads"`

	// Passed drills that restored a whole backup and ran the task's check
	ChecksPassed int64 `json:"checks_passed,omitempty"`

	// Mean time that their restores took, in seconds
	CheckRestoreSeconds float64 `json:"check_restore_seconds,omitempty"`

	// Drills whose check could not run; they count neither as passed nor as failed
	ChecksNotRun int64 `json:"checks_not_run,omitempty"`

	// Those of the restores that have succeeded, and have skipped no file
	RestoresGood int64 `json:"restores_good,omitempty"`

	RestoresFailed int64 `json:"restores_failed,omitempty"`

	// Backups that people or the retention have deleted
	Deleted int64 `json:"deleted"`
}

func (f Figures) summary() string {
	return fmt.Sprintf("%s, %d incomplete, %d suspicious, %d failed, %d missed",
		fsm.Plural(f.Good, "good backup"), f.Incomplete, f.Suspicious, f.Failed, f.Missed)
}

// period has the sums of some days. Bytes is the size at its end.
type period struct {
	fsm.DayFigures
	growth int64
}

func (p *period) add(other period) {
	p.Add(other.DayFigures)
	p.growth += other.growth
}

// result names the worst that has happened to a backup.
func (p *period) result() string {
	switch {
	case p.Failed > 0:
		return "failed"
	case p.Suspicious > 0:
		return "suspicious"
	case p.Missed > 0:
		return "missed"
	case p.Incomplete > 0:
		return "incomplete"
	case p.Good() > 0:
		return "good"
	}

	return "none"
}

// sumDays adds up consecutive days.
func sumDays(days []period) (sum period) {
	for _, day := range days {
		sum.add(day)
		sum.Bytes = day.Bytes
	}

	return sum
}

func (p *period) show() Figures {
	return Figures{
		Due:          p.Due(),
		Manual:       p.Manual,
		Good:         p.Good() - p.Incomplete,
		Warning:      max(0, p.Warning-p.Incomplete),
		Suspicious:   p.Suspicious,
		Failed:       p.Failed,
		Cancelled:    p.Cancelled,
		Missed:       p.Missed,
		Seconds:      p.Seconds / max(1, p.Good()+p.Suspicious),
		NewBytes:     p.NewBytes,
		Size:         p.Bytes,
		Growth:       p.growth,
		DrillsPassed: p.DrillsPassed,
		DrillsFailed: p.DrillsFailed,
		Restores:     p.Restores,
		Downloads:    p.Downloads,
		Deleted:      p.Deleted,

		Incomplete:     p.Incomplete,
		RestoresGood:   p.RestoresGood,
		RestoresFailed: p.RestoresFailed,

		ChecksPassed:        p.ChecksPassed,
		CheckRestoreSeconds: float64(p.CheckRestoreMillis/max(1, p.ChecksPassed)) / 1000,
		ChecksNotRun:        p.ChecksNotRun,
	}
}

// subject is a task or storage, with its rows of the history in their order.
type subject struct {
	id, client string
	months     []*fsm.HistoryMonth
}

// subjectsOf returns the tasks or storages that have a history and that are wanted.
func subjectsOf(v *fsm.View, wanted func(client, id string) bool) map[string]*subject {
	all, unwanted := map[string]*subject{}, map[string]bool{}
	for h := range ownHistory(v) {
		id := h.Subject()
		if all[id] == nil && (unwanted[id] || !wanted(h.Client, id)) {
			unwanted[id] = true
			continue
		}

		if all[id] == nil {
			all[id] = &subject{id: id, client: h.Client}
		}
		all[id].months = append(all[id].months, h)
	}

	return all
}

// days returns the figures of some days. A day without a size has that of the day before, as long as the
// subject exists.
func (s *subject) days(v *fsm.View, from time.Time, count int) []period {
	out, size := make([]period, count), int64(0)
	for _, h := range s.months {
		first := int(h.Start().Sub(from) / fsm.Day)
		for i, day := range h.Days() {
			i += first
			if i >= 0 && i < count {
				out[i].DayFigures = day
			} else if i < 0 && day.Bytes > 0 {
				size = day.Bytes
			}
		}
	}

	exists := v.Tasks.Has(s.id) || v.Nodes.Has(s.id)
	for i := range out {
		switch day := &out[i]; {
		case day.Bytes > 0 && size > 0:
			day.growth, size = day.Bytes-size, day.Bytes
		case day.Bytes > 0:
			size = day.Bytes
		case exists:
			day.Bytes = size
		}
	}

	return out
}

// History has the figures of consecutive days.
type History struct {
	// Time zone of the days
	Zone string `json:"zone,omitempty"`

	// The oldest first
	Days []HistoryDay `json:"days"`

	Total Figures `json:"total"`

	// Time of the upgrade with which the history began. Of the days before, it has only the backups that were
	// still listed then
	CompleteSince *time.Time `json:"complete_since,omitempty"`
}

// HistoryDay has the figures of one day.
type HistoryDay struct {
	Day string `json:"day" example:"2026-01-31"`

	// The worst result of its backups: failed, suspicious, missed, incomplete, good or none
	Result string `json:"result,omitempty"`

	Figures
}

func getHistory(c *rest.Call) (out History, _ error) {
	count, err := numberParam(c, "days", 30, int(fsm.KeepHistory/fsm.Day))
	if err != nil {
		return out, err
	}

	selected, err := selectionOf(c)
	if err != nil {
		return out, err
	}

	wanted, err := wantedSubjects(c, selected)
	if err != nil {
		return out, err
	}

	out.Zone = c.View.Zone().Name
	from := c.View.Zone().Local(table.At(c.Now())).Truncate(fsm.Day).AddDate(0, 0, 1-count)
	days := make([]period, count)
	for _, s := range subjectsOf(c.View, wanted) {
		for i, day := range s.days(c.View, from, count) {
			if s.client == "" && c.Filter().HidesAnything() { // the results of a storage count hidden backups
				day.DayFigures = fsm.DayFigures{Bytes: day.Bytes}
			}
			days[i].add(day)
		}
	}

	if !c.Query.Has("storage") {
		selected.addServerDays(days, from)
	}

	for i, day := range days {
		date := from.AddDate(0, 0, i).Format(time.DateOnly)
		out.Days = append(out.Days, HistoryDay{date, day.result(), day.show()})
	}

	total := sumDays(days)
	out.Total, out.CompleteSince = total.show(), completeSince(c.View, from)

	return out, nil
}

// completeSince returns when the history began, if that was after a time.
func completeSince(v *fsm.View, from time.Time) *time.Time {
	if began := v.HistoryBegan(); began.Time().After(from) {
		return model.TimeOrNil(began)
	}
	return nil
}

func wantedSubjects(c *rest.Call, s selection) (func(client, id string) bool, error) {

	if !c.Query.Has("storage") {
		return func(client, id string) bool { return client != "" && s.has(client, id) }, nil
	}
	if len(s.clients)+len(s.tasks)+len(s.labels)+len(s.origins) > 0 {
		return nil, rest.Invalid("storage", "can't be combined with client, task, label or origin")
	}
	if err := c.Access.Need(fsm.NodesRead, "the history of a storage"); err != nil {
		return nil, err
	}

	n, ok := c.View.Nodes.Find(c.Query.Get("storage"))
	if !ok || !n.Has(fsm.RoleStorage) {
		return nil, rest.Unknown("storage", "storage", c.Query.Get("storage"))
	}

	return func(_, id string) bool { return id == n.ID }, nil
}
