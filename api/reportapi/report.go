package reportapi

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/api/taskapi"
	"bcm/fsm"
	"bcm/fsm/spec"
	"bcm/fsm/table"
)

// Report says what was backed up in a month, and who has used the backups. Settings, protection and copies are
// those at the time of the report.
type Report struct {
	Month     string    `json:"month" example:"2026-01"`
	CreatedAt time.Time `json:"created_at"`

	// Address of the console, or else the id of the cluster
	Grid string `json:"grid,omitempty"`

	// Time zone of the days
	Zone string `json:"zone,omitempty"`

	// The clients and labels that were asked for
	Filter string `json:"filter,omitempty"`

	// The month in one line
	Summary string `json:"summary,omitempty"`

	// A line for each task or client with bad news, the worst first
	Problems []string `json:"problems,omitempty"`

	// Sentences about the limits of the report
	Notes []string `json:"notes,omitempty"`

	// The tasks of SEP sesam servers, in this month and the last. A filter also selects them by a client of the
	// cluster with the same name
	ServerTasks []ServerTask `json:"server_tasks,omitempty"`

	// Time of the upgrade with which the history began, if the month lacks some figures for that reason
	CompleteSince *time.Time `json:"complete_since,omitempty"`

	Total   Figures        `json:"total"`
	Clients []ReportClient `json:"clients"`

	// The restores, downloads and deletions by people, the oldest first. Absent without the right events:read
	Actions *[]ReportAction `json:"actions,omitempty"`

	// Time of the oldest entry in the audit trail, if older ones of the month were dropped
	ActionsSince *time.Time `json:"actions_since,omitempty"`
}

// ReportClient is the part of a report about one client.
type ReportClient struct {
	Name string `json:"name"`

	// cluster, or the name of a SEP sesam server. A server's client has one row for all its tasks
	Origin string `json:"origin,omitempty"`

	// Status of the protection, or removed
	Status string `json:"status"`

	// Why it is not protected
	Reason string `json:"reason,omitempty"`

	// Number of storages from which the newest backups could be restored
	Copies       int `json:"copies"`
	CopiesWanted int `json:"copies_wanted"`

	// The storages of its repository, each with its site and its lock
	Storages []string `json:"storages"`

	// For each day of the month, the worst result of its backups, as in the history
	Days []string `json:"days,omitempty"`

	Total Figures      `json:"total"`
	Tasks []ReportTask `json:"tasks"`
}

// IsOfServer reports whether a SEP sesam server backs the client up.
func (c ReportClient) IsOfServer() bool { return c.Origin != fsm.OriginCluster }

// Title returns the name of the client, with that of its server.
func (c ReportClient) Title() string { return model.Qualified(c.Origin, c.Name) }

// ReportTask is the part of a report about one task.
type ReportTask struct {
	// Empty for work without a task
	Name string `json:"name"`

	// Paths or name of the output of a command; empty if the task was removed
	Source string `json:"source"`

	Schedule  string `json:"schedule"`
	Retention string `json:"retention"`

	// Times of the schedule
	Times string `json:"times,omitempty"`

	Exclude []string `json:"exclude,omitempty"`

	// Most days in a row without a good backup, including those before the month
	LongestGap int `json:"longest_gap_days"`

	// Days at whose end the task was disabled, or its schedule disabled or paused
	PausedDays int `json:"paused_days"`

	// The backups of the month that are not usable today; the figures still count them by their results
	Unusable []UnusableBackup `json:"unusable,omitempty"`

	Figures
}

// Title returns the name of the task for people.
func (t ReportTask) Title() string { return cmp.Or(t.Name, "(no task)") }

func buildReport(a *rest.API, s selection, start time.Time, withActions bool) (Report, error) {
	v := s.view

	in, err := taskapi.ProtectionInput(a, v)
	if err != nil {
		return Report{}, err
	}

	in.Sees = s.sees
	all, judged := health.JudgeProtection(in), map[string]*health.JudgedClient{}
	for _, c := range all {
		judged[c.Client.ID] = &c
	}

	m := month{start, v.Zone(), table.At(a.Now())}
	s.month = start
	report := Report{Month: start.Format(fsm.MonthLayout), CreatedAt: a.Now().UTC(), Clients: []ReportClient{}}
	report.CompleteSince = completeSince(v, start)

	total := report.addServerClients(s, m, all)
	sums := s.sumsByClient(m)
	for id, tasks := range sums {
		client, sum := describeClient(v, id, judged[id], tasks, s.unusableBackups(m, id))
		client.Days = m.results(tasks)
		total.add(sum)
		report.Clients = append(report.Clients, client)
	}

	slices.SortFunc(report.Clients, func(a, b ReportClient) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Origin, b.Origin), cmp.Compare(a.Status, b.Status))
	})

	report.Total = total.show()
	report.summarise(v, m)

	if withActions {
		report.addActions(s, m, func(client string) bool { return sums[client] != nil })
	}

	return report, nil
}

// omitSettings leaves out what needs the right to read clients and tasks.
func (r *Report) omitSettings() {
	for i := range r.Clients {
		c := &r.Clients[i]
		c.Storages = []string{}
		for j, t := range c.Tasks {
			c.Tasks[j] = ReportTask{
				Name:       t.Name,
				LongestGap: t.LongestGap,
				PausedDays: t.PausedDays,
				Unusable:   t.Unusable,
				Figures:    t.Figures,
			}
		}
	}
}

// describeClient returns the part of a client. judged is nil if it was removed.
func describeClient(
	v *fsm.View,
	id string,
	judged *health.JudgedClient,
	tasks map[string]taskMonth,
	unusable map[string][]UnusableBackup,
) (out ReportClient, sum period) {
	out = ReportClient{Name: model.ClientName(v, id), Status: "removed", Storages: []string{}}
	out.Origin = fsm.OriginCluster
	if judged != nil {
		out.Status, out.Reason = string(judged.Status), judged.Reason
		out.Copies, out.CopiesWanted = judged.Copies, judged.WantedCopies
		out.Storages = describeStorages(v, judged.Client)
	}

	for _, task := range slices.Sorted(maps.Keys(tasks)) {
		figures := tasks[task]
		row := describeTask(v, task)
		if row.Figures = figures.show(); task == id {
			row.Name = ""
		}

		row.LongestGap, row.PausedDays = figures.longestGap, figures.paused
		row.Unusable = unusable[task]
		sum.add(figures.period)
		out.Tasks = append(out.Tasks, row)
	}

	slices.SortStableFunc(out.Tasks, func(a, b ReportTask) int { return strings.Compare(a.Name, b.Name) })
	out.Tasks, out.Total = model.List(out.Tasks), sum.show()

	return out, sum
}

func describeStorages(v *fsm.View, c *fsm.Client) []string {
	r, ok := v.Repositories.Get(c.Repository)
	if !ok {
		return []string{}
	}

	all := []string{}
	for _, id := range r.Storages {
		text := model.NodeName(v, id)
		n, ok := v.Nodes.Get(id)
		if ok && n.Site != "" {
			text += " at " + n.Site
		}

		b, ok := v.BucketOf(id)
		if ok && b.Report.Locks.Mode != fsm.NoLock {
			text += " (lock: " + b.Report.Locks.Settings() + ")"
		}

		all = append(all, text)
	}

	return all
}

func describeTask(v *fsm.View, id string) ReportTask {
	out := ReportTask{Name: model.TaskName(v, id)}
	t, ok := v.Tasks.Get(id)
	if !ok {
		return out
	}

	out.Source, out.Retention = t.Source.Describe(), t.Retention.WithDefaults().String()
	out.Exclude = t.Source.Exclude
	s, ok := v.Schedules.Get(t.Schedule)
	switch {
	case !t.Enabled:
		out.Schedule = "disabled"
	case !ok:
		out.Schedule = "none"
	default:
		out.Schedule = s.Name
		out.Times = cmp.Or(s.Cron, spec.Text(s.Calendar)) + " in " + s.Zone
		if v.StoppedUntil(t) > v.At.Time().Unix() {
			out.Times += ", paused"
		}
	}

	return out
}
