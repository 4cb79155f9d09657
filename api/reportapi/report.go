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
	"bcm/fsm/table"
)

// Report says what was backed up in a month, and who has used the backups. Settings, protection and copies are
// those at the time of the report.
type Report struct {
	Month     string    `json:"month" example:"2026-01"`
	CreatedAt time.Time `json:"created_at"`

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

	// Status of the protection, or removed
	Status string `json:"status"`

	// Why it is not protected
	Reason string `json:"reason,omitempty"`

	// Number of storages from which the newest backups could be restored
	Copies       int `json:"copies"`
	CopiesWanted int `json:"copies_wanted"`

	// The storages of its repository, each with its site and its lock
	Storages []string `json:"storages"`

	Total Figures      `json:"total"`
	Tasks []ReportTask `json:"tasks"`
}

// ReportTask is the part of a report about one task.
type ReportTask struct {
	// Empty for work without a task
	Name string `json:"name"`

	// Paths or name of the output of a command; empty if the task was removed
	Source string `json:"source"`

	Schedule  string `json:"schedule"`
	Retention string `json:"retention"`

	Figures
}

// Title returns the name of the task for people.
func (t ReportTask) Title() string { return cmp.Or(t.Name, "(no task)") }

// ReportAction is an entry of the audit trail.
type ReportAction struct {
	At   time.Time `json:"at"`
	User string    `json:"user"`

	// restore, download or deletion
	Kind string `json:"kind"`

	Detail string `json:"detail"`
}

// actionKinds has the kinds by the actions of the audit trail. Of the jobs, only restores mention a client.
var actionKinds = map[string]string{"job.create": "restore", "backup.download": "download", "backup.delete": "deletion"}

func buildReport(a *rest.API, s selection, start time.Time, withActions bool) (Report, error) {
	v := s.view
	if v.Version() < fsm.HistorySince {
		return Report{}, errNoHistory
	}

	in, err := taskapi.ProtectionInput(a, v)
	if err != nil {
		return Report{}, err
	}

	in.Sees = s.sees
	judged := map[string]*health.JudgedClient{}
	for _, c := range health.JudgeProtection(in) {
		judged[c.Client.ID] = &c
	}

	end := start.AddDate(0, 1, 0)
	report := Report{Month: start.Format(fsm.MonthLayout), CreatedAt: a.Now().UTC(), Clients: []ReportClient{}}
	report.CompleteSince = completeSince(v, start)

	var total period
	sums := s.sumsByClient(start, end)
	for id, tasks := range sums {
		client, sum := describeClient(v, id, judged[id], tasks)
		total.add(sum)
		report.Clients = append(report.Clients, client)
	}

	slices.SortFunc(report.Clients, func(a, b ReportClient) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Status, b.Status))
	})

	report.Total = total.show()
	if withActions {
		report.addActions(s, start, end, func(client string) bool { return sums[client] != nil })
	}

	return report, nil
}

// omitSettings leaves out what needs the right to read clients and tasks.
func (r *Report) omitSettings() {
	for i := range r.Clients {
		c := &r.Clients[i]
		c.Storages = []string{}
		for j, t := range c.Tasks {
			c.Tasks[j] = ReportTask{Name: t.Name, Figures: t.Figures}
		}
	}
}

// sumsByClient returns the figures by the ids of clients and of their tasks. It has all that existed in the
// month, even without any backup.
func (s selection) sumsByClient(start, end time.Time) map[string]map[string]period {
	v, sums := s.view, map[string]map[string]period{}
	tasksOf := func(client string) map[string]period {
		if sums[client] == nil {
			sums[client] = map[string]period{}
		}
		return sums[client]
	}

	for c := range v.Clients.All() {
		if c.CreatedAt < table.At(end) && s.has(c.ID, c.ID) {
			tasksOf(c.ID)
		}
	}

	for t := range v.Tasks.All() {
		if t.CreatedAt < table.At(end) && s.has(t.Client, t.ID) {
			tasksOf(t.Client)[t.ID] = period{}
		}
	}

	for id, one := range subjectsOf(v, func(client, id string) bool { return client != "" && s.has(client, id) }) {
		if sum := sumDays(one.days(v, start, int(end.Sub(start)/fsm.Day))); sum != (period{}) {
			tasksOf(one.client)[id] = sum
		}
	}

	return sums
}

// describeClient returns the part of a client. judged is nil if it was removed.
func describeClient(
	v *fsm.View, id string, judged *health.JudgedClient, tasks map[string]period,
) (out ReportClient, sum period) {
	out = ReportClient{Name: model.ClientName(v, id), Status: "removed", Storages: []string{}}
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

		sum.add(figures)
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

	out.Source, out.Retention = strings.Join(t.Source.Origins(), ", "), t.Retention.WithDefaults().String()
	if len(t.Source.Command) > 0 { // the command itself may have a password
		out.Source = t.Source.Name + ", from a command"
	}

	s, ok := v.Schedules.Get(t.Schedule)
	switch {
	case !t.Enabled:
		out.Schedule = "disabled"
	case !ok:
		out.Schedule = "none"
	default:
		out.Schedule = s.Name
	}

	return out
}

// addActions lists what people have done with the backups of some clients.
func (r *Report) addActions(s selection, start, end time.Time, hasClient func(id string) bool) {
	actions := []ReportAction{}
	for e := range s.view.Events.By("trail", string(fsm.PeopleTrail)) {
		at := e.CreatedAt.Time()
		if at.Before(start) || !at.Before(end) || actionKinds[e.Action] == "" || e.Result != "" {
			continue
		}

		isAbout := func(o fsm.ObjectRef) bool { return o.Noun == s.view.Clients.Name() && hasClient(o.ID) }
		if slices.ContainsFunc(e.Mentions, isAbout) && s.sees(e) {
			_, user := fsm.SplitAuthor(e.By)
			actions = append(actions, ReportAction{at, user, actionKinds[e.Action], e.Detail})
		}
	}

	r.Actions = &actions
	people, _ := s.view.AuditReach()
	if people.Index > 0 && people.Since.Time().After(start) {
		r.ActionsSince = model.TimeOrNil(people.Since)
	}
}
