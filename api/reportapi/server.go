package reportapi

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
)

// allTasks is the name of the only task that a report lists under a client of a SEP sesam server.
const allTasks = "(all tasks)"

// ServerTask has the results of a task of a SEP sesam server.
type ServerTask struct {
	Server string `json:"server"`
	Client string `json:"client"`
	Name   string `json:"name"`
	Good   int64  `json:"good"`

	// Good backups with warnings
	Warning int64 `json:"warning"`

	// Failed or cancelled backups
	Failed int64 `json:"failed"`

	// Status of its protection today
	Status string `json:"status,omitempty"`
}

// historyRows yields the rows of a month whose subjects begin with a prefix.
func historyRows(v *fsm.View, month, prefix string) iter.Seq[*fsm.HistoryMonth] {
	prefix = month + "/" + prefix

	return func(yield func(*fsm.HistoryMonth) bool) {
		for h := range v.History.After(prefix) {
			if !strings.HasPrefix(h.ID, prefix) || !yield(h) {
				return
			}
		}
	}
}

// ownHistory yields the rows of the cluster's own subjects. It jumps over those of servers, which may be far more.
func ownHistory(v *fsm.View) iter.Seq[*fsm.HistoryMonth] {
	return func(yield func(*fsm.HistoryMonth) bool) {
		for after, more := "", true; more; {
			more = false
			for h := range v.History.After(after) {
				if block := model.ServerOf(h.ID); block != "" { // the month and the server
					after, more = block+".\xff", true
					break
				}
				if !yield(h) {
					return
				}
			}
		}
	}
}

// addMonths adds the figures of each month that some days from a date on touch.
func addMonths(days []period, from time.Time, figures func(month string) []fsm.DayFigures) {
	end := from.AddDate(0, 0, len(days))
	for start := from.AddDate(0, 0, 1-from.Day()); start.Before(end); start = start.AddDate(0, 1, 0) {
		for i, day := range figures(start.Format(fsm.MonthLayout)) {
			i += int(start.Sub(from) / fsm.Day)
			if i >= 0 && i < len(days) && day != (fsm.DayFigures{}) {
				days[i].Add(day)
			}
		}
	}
}

func addClientDays(v *fsm.View, days []period, from time.Time, client string) {
	addMonths(days, from, func(month string) []fsm.DayFigures {
		h, _ := v.History.Get(month + "/" + client)
		return new(fsm.ValueOf(h)).Days()
	})
}

// addServerDays adds the days of the selected clients of all servers.
func (s selection) addServerDays(days []period, from time.Time) {
	v := s.view
	for server := range v.Servers.All() {
		if !s.hasServer(server.ID) {
			continue
		}

		if len(s.clients) == 0 && !s.hides && !s.hasDenialsOn(server.ID) {
			addMonths(days, from, func(month string) []fsm.DayFigures {
				key := model.CacheKey{Server: server.ID, Part: month}
				return model.Cached(v, key, historyRows(v, month, server.ID+"."), struct{}{}, sumMonths)
			})

			continue
		}

		partlyHidden := s.clientsWithHiddenTasks(server.ID)
		for m := range v.RemoteObjects.By("place", fsm.ServerKindKey(server.ID, fsm.ServerClient)) {
			if isNamed(s.clients, m.ID) && !partlyHidden[m.Name] && s.sees(m) {
				addClientDays(v, days, from, m.ID)
			}
		}
	}
}

func sumMonths(rows []*fsm.HistoryMonth) []fsm.DayFigures {
	const longestMonth = 31
	sums := make([]fsm.DayFigures, longestMonth)
	for _, h := range rows {
		for i, day := range h.Days() {
			sums[i].Add(day)
		}
	}

	return sums
}

// hasServer reports whether the selection may include clients of a server. These have no labels.
func (s selection) hasServer(id string) bool {
	isThere := func(client string) bool { return model.ServerOf(client) == id }

	return len(s.tasks)+len(s.labels) == 0 && isNamed(s.origins, id) &&
		(len(s.clients) == 0 || slices.ContainsFunc(s.clients, isThere))
}

// clientsWithHiddenTasks returns the names of a server's clients whose history counts a task that an access list
// hides from the user.
func (s selection) clientsWithHiddenTasks(server string) map[string]bool {
	names := map[string]bool{}
	if s.hasDenialsOn(server) {
		for m := range model.ObjectsOf(s.view, server, fsm.ServerTask) {
			names[m.Parent] = names[m.Parent] || !s.sees(m)
		}
		return names
	}

	for list := range s.view.ACLs.All() {
		if !s.hides || list.Noun != s.view.Tasks.Name() {
			continue
		}

		for _, id := range list.OnServers {
			m, ok := s.view.RemoteObjects.Get(id)
			if ok && m.Server == server && !s.sees(m) {
				names[m.Parent] = true
			}
		}
	}

	return names
}

// addServerClients adds the selected clients of servers and their tasks, and returns the sum of their figures.
func (r *Report) addServerClients(s selection, m month, judged []health.JudgedClient) (total period) {
	partlyHidden := map[string]map[string]bool{}
	for server := range s.view.Servers.All() {
		partlyHidden[server.ID] = s.clientsWithHiddenTasks(server.ID)
	}

	for _, c := range judged {
		if c.Remote == nil || firstDay(m, &c) >= m.days() {
			continue
		}

		selected := s.hasServer(c.Remote.Server) && isNamed(s.clients, c.Client.ID)
		own, hasNamesake := s.view.Clients.Named(c.Client.Name)
		if selected || hasNamesake && len(s.origins) == 0 && s.has(own.ID, own.ID) {
			r.addServerTasks(s.view, m, &c)
		}

		if selected {
			client, sum := describeServerClient(s.view, m, &c, !partlyHidden[c.Remote.Server][c.Client.Name])
			r.Clients = append(r.Clients, client)
			total.add(sum)
		}
	}

	slices.SortStableFunc(r.ServerTasks, func(a, b ServerTask) int { return cmp.Compare(a.Server, b.Server) })
	return total
}

// firstDay returns the day on which a server's client is first known to have existed; see [month.dayOf].
func firstDay(m month, c *health.JudgedClient) int {
	since := cmp.Or(health.KnownSince(c.Remote), m.now)
	for i := range c.Tasks {
		since = min(since, health.KnownSince(c.Tasks[i].Remote))
	}

	return m.dayOf(since)
}

// addServerTasks lists the tasks of a client. Their summaries count only this month and the last.
func (r *Report) addServerTasks(v *fsm.View, m month, c *health.JudgedClient) {
	if !m.zone.Local(m.now).Before(m.start.AddDate(0, 2, 0)) {
		return
	}

	for _, t := range c.Tasks {
		if t.Remote.Runs == nil || m.dayOf(health.KnownSince(t.Remote)) >= m.days() {
			continue
		}

		row := ServerTask{
			Server: c.Origin(v),
			Client: c.Client.Name,
			Name:   t.Name,
			Status: string(t.Status),
		}
		for _, runs := range t.Remote.Runs.Months {
			if runs.Month == r.Month {
				row.Good = int64(runs.Good)
				row.Warning = int64(runs.Warning)
				row.Failed = int64(runs.Runs - runs.Good)
			}
		}

		r.ServerTasks = append(r.ServerTasks, row)
	}
}

func describeServerClient(v *fsm.View, m month, c *health.JudgedClient, withDays bool) (ReportClient, period) {
	out := ReportClient{
		Name:     c.Client.Name,
		Origin:   c.Origin(v),
		Status:   string(c.Status),
		Reason:   c.Reason,
		Storages: []string{},
		Tasks:    []ReportTask{},
	}
	if !withDays {
		return out, period{}
	}

	const before = 31 // a gap may have begun in the month before
	days := make([]period, before+m.days())
	addClientDays(v, days, m.start.AddDate(0, 0, -before), c.Client.ID)
	for _, day := range days[before:] {
		out.Days = append(out.Days, day.result())
	}

	sum := sumDays(days[before:])
	out.Total = sum.show()
	if len(c.Tasks) == 0 && sum == (period{}) {
		return out, sum
	}

	// Days before the first record and after the last read are unknown, and so no gap.
	server, _ := v.Servers.Get(c.Remote.Server)
	row, gap := ReportTask{Name: allTasks, Figures: out.Total}, 0
	for i := max(-before, firstDay(m, c)+1); i < min(m.days(), m.dayOf(server.ResultsAt)); i++ {
		gap++
		if days[before+i].Good() > 0 || c.Client.Retired {
			gap = 0
		}
		if i >= 0 {
			row.LongestGap = max(row.LongestGap, gap)
		}
	}

	out.Tasks = append(out.Tasks, row)
	return out, sum
}
