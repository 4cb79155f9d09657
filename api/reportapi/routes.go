package reportapi

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/api/notify"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Area defines the history, the next backups and the reports.
func Area() rest.Area {
	text := func(name, summary string) rest.Param { return rest.Param{Name: name, Kind: "string", Summary: summary} }
	selection := []rest.Param{
		{Name: "client", Kind: "array", Summary: "Id or name of a client; may be repeated; default: all"},
		{Name: "label", Kind: "array", Summary: model.LabelSummary},
	}
	origin := rest.Param{Name: "origin", Kind: "array", Summary: "cluster, or a SEP sesam server; default: all"}
	month := append(slices.Clone(selection), origin, text("month", "Such as 2026-01; default: the last whole month"))

	return rest.Area{
		rest.Get("/v1/history", fsm.BackupsRead, "getHistory",
			"Get the results, durations and sizes of each day, for the grid, clients, a task or a storage",
			rest.Handle(getHistory), selection...).With(
			text("task", "Id or name of a task"), text("storage", "Id or name of a storage"), origin,
			rest.Param{Name: "days", Kind: "integer", Summary: "Number of days up to today, at most 400; default: 30"}),
		rest.Get("/v1/upcoming", fsm.DataRead, "listUpcoming", "List the backups that start next",
			rest.Handle(listUpcoming), selection...).With(
			rest.Param{Name: "hours", Kind: "integer", Summary: "How far to look ahead, at most 744; default: 24"}),
		rest.Get("/v1/report", fsm.BackupsRead, "getReport", "Get the report of a month",
			rest.Handle(getReport), month...),
		rest.Get("/v1/report/html", fsm.BackupsRead, "getReportPage", "Get the report of a month as a page to print",
			rest.Raw("text/html", sendReport(htmlFile)), month...),
		rest.Get("/v1/report/csv", fsm.BackupsRead, "getReportTable",
			"Get the figures of a month as CSV, with a row for each task",
			rest.Raw("text/csv", sendReport(csvFile)), month...),
	}
}

// selection says which tasks count.
type selection struct {
	view           *fsm.View
	clients, tasks []string // ids; none means all
	labels         []string
	origins        []string  // ids of servers, and "" for the cluster; none means all
	hides          bool      // whether anything is hidden from the user
	month          time.Time // whose labels count; zero for the present ones
	sees           func(row any) bool
	hasDenialsOn   func(server string) bool
}

// selectionOf returns the selection of a request.
func selectionOf(c *rest.Call) (s selection, err error) {
	s = selection{
		view:         c.View,
		labels:       c.Query["label"],
		sees:         c.Sees,
		hides:        c.Filter().HidesAnything(),
		hasDenialsOn: c.Filter().HasDenialsOn,
	}
	if s.origins, err = c.Origins(); err != nil {
		return s, err
	}
	if s.clients, err = idsOf(c, c.View.Clients, "client"); err != nil {
		return s, err
	}

	s.tasks, err = idsOf(c, c.View.Tasks, "task")
	return s, err
}

// idsOf returns the ids of the objects that a parameter names, also of removed ones.
func idsOf[T any](c *rest.Call, t table.Table[T], name string) (all []string, _ error) {
	for _, ref := range c.Query[name] {
		ids := model.MatchedIDs(c.View, t, ref)
		remote := remoteIDs(c, fsm.RemoteKind(name), ref)
		switch {
		case name == "task" && len(ids) == 0 && len(remote) > 0:
			return nil, rest.Invalid(name, "the history of a SEP sesam server is kept by client; ask for the client")
		case len(ids) == 0 || c.Query.Has("origin"): // a bare name means the cluster's own client first
			ids = append(ids, remote...)
		}

		if len(ids) == 0 {
			return nil, rest.Unknown(name, name, ref)
		}
		all = append(all, ids...)
	}

	return all, nil
}

// remoteIDs returns the ids of the servers' objects with an id, a name or SERVER/NAME.
func remoteIDs(c *rest.Call, kind fsm.RemoteKind, ref string) (ids []string) {
	if m := model.FindQualified(c.View, kind, ref); m != nil {
		return []string{m.ID}
	}

	for m := range sesamsync.RemoteObjectsNamed(c.View.Tables, kind, ref) {
		ids = append(ids, m.ID)
	}

	return ids
}

// isNamed reports whether a filter has an id, or is empty.
func isNamed(ids []string, id string) bool { return len(ids) == 0 || slices.Contains(ids, id) }

// has reports whether a task of a client is selected, and the user may see it. For work without a task, task is
// the id of the client.
func (s selection) has(client, task string) bool {
	if !isNamed(s.clients, client) || !isNamed(s.tasks, task) || !isNamed(s.origins, "") {
		return false
	}

	hasLabel := func(label string) bool { return model.HasLabel(s.labelsOf(client, task), label) }
	for _, alternatives := range model.GroupLabels(s.labels) {
		if !slices.ContainsFunc(alternatives, hasLabel) {
			return false
		}
	}

	return s.sees(&fsm.Task{ID: task, Client: client})
}

func (s selection) labelsOf(client, task string) map[string]string {
	if s.month.IsZero() {
		return model.LabelsOfTask(s.view, client, task)
	}

	c, _ := s.view.Clients.Get(client)
	t, _ := s.view.Tasks.Get(task)
	labels := model.Labels(maps.Clone(s.view.LabelsIn(s.month, client, fsm.ValueOf(c).Labels)))
	maps.Copy(labels, s.view.LabelsIn(s.month, task, fsm.ValueOf(t).Labels))

	return labels
}

// numberParam returns a parameter from 1 to limit.
func numberParam(c *rest.Call, name string, usual, limit int) (int, error) {
	text := c.Query.Get(name)
	if text == "" {
		return usual, nil
	}

	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > limit {
		return 0, rest.Invalid(name, "%q is not a number from 1 to %d", text, limit)
	}

	return n, nil
}

func getReport(c *rest.Call) (Report, error) {
	now := c.View.Zone().Local(table.At(c.Now()))
	start := time.Date(now.Year(), now.Month()-1, 1, 0, 0, 0, 0, time.UTC)
	if text := c.Query.Get("month"); text != "" {
		var err error
		start, err = time.Parse(fsm.MonthLayout, text)
		if err != nil || start.After(now) || start.Year() < 1970 {
			return Report{}, rest.Invalid("month", "%q is not a month that has begun, such as %s",
				text, now.Format(fsm.MonthLayout))
		}
	}

	s, err := selectionOf(c)
	if err != nil {
		return Report{}, err
	}

	report, err := buildReport(c.API, s, start, c.Access.May(fsm.EventsRead))
	report.Filter = strings.Join(slices.Concat(c.Query["origin"], c.Query["client"], s.labels), ", ")
	if s.hides || c.Filter().HasDenials() {
		report.Notes = append(report.Notes, "It has only what user "+c.User.Name+" may see.")
	}
	if !c.Access.May(fsm.DataRead) {
		report.omitSettings()
	}

	return report, err
}

func sendReport(write func(*Report) (notify.File, error)) func(c *rest.Call) error {
	return func(c *rest.Call) error {
		report, err := getReport(c)
		if err != nil {
			return err
		}

		file, err := write(&report)
		if err != nil {
			return err
		}

		c.SetHeader("Content-Type", file.Type+"; charset=utf-8")
		c.SetHeader("Content-Disposition", fmt.Sprintf("inline; filename=%q", file.Name))
		c.SetHeader("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
		_, err = c.Writer.Write(file.Data)

		return err
	}
}

// ForReceivers returns the whole report of a month such as 2026-01.
func ForReceivers(a *rest.API, v *fsm.View, month string) (out notify.MonthlyReport, err error) {
	start, err := time.Parse(fsm.MonthLayout, month)
	if err != nil {
		return out, err
	}

	all := selection{view: v, sees: func(any) bool { return true }, hasDenialsOn: func(string) bool { return false }}
	report, err := buildReport(a, all, start, true)
	if err != nil {
		return out, err
	}

	out.Summary, out.Problems = report.Summary, report.Problems
	page, err := htmlFile(&report)
	sheet, failure := csvFile(&report)
	out.Files = []notify.File{page, sheet}

	return out, errors.Join(err, failure)
}
