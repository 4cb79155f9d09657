package backupapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Lines is the log of a run.
type Lines struct {
	// Oldest first
	Items []Line `json:"items"`

	Total int `json:"total"`
}

// logParams returns the parameters of logs.
func logParams() []rest.Param {
	return []rest.Param{{
		Name:    "all",
		Kind:    "boolean",
		Summary: "Include all warnings, not only the first ones",
	}}
}

// Line is one line of a log.
type Line struct {
	At time.Time `json:"at"`

	// info, warning or error
	Level string `json:"level"`

	Text string `json:"text"`
}

// The levels of a line.
const (
	levelInfo    = "info"
	levelWarning = "warning"
	levelError   = "error"
)

func backupLog(c *rest.Call) (Lines, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return Lines{}, err
	}
	return buildLog(c, c.View.Backups.Name(), &b.Meta, &b.Run, b.Stats)
}

func jobLog(c *rest.Call) (Lines, error) {
	j, err := jobWithVisibleLog(c)
	if err != nil {
		return Lines{}, err
	}
	return buildLog(c, c.View.Jobs.Name(), &j.Meta, model.ForeignRunOf(j), j.Stats)
}

// buildLog returns the log of a run, as far as the managers know it: events of the audit trail, and
// warnings of the node. If the audit trail no longer has an event, it uses the row instead.
func buildLog(c *rest.Call, noun string, m *table.Meta, r *fsm.Run, stats fsm.Stats) (Lines, error) {
	includeAll, err := c.BoolParam("all")
	if err != nil {
		return Lines{}, err
	}

	l := runLog{view: c.View, hasAction: make(map[string]bool)}
	for e := range c.View.Events.By("object", m.ID) {
		if e.Object.Noun == noun {
			l.addEvent(e)
		}
	}

	l.addFromRow(m, r)
	if err := l.addWarnings(m.ID, r, stats, includeAll); err != nil {
		return Lines{}, err
	}

	p, ok := c.Cluster.Progress(m.ID)
	if ok && r.Status.Live() && p.Attempt == r.Attempt && p.Phase == fsm.WaitingPhase {
		l.add(table.At(c.Now()), levelWarning, "waiting: %s", p.Item)
	}

	for i, line := range l.lines {
		l.lines[i].Text = c.Filter().Output(line.Text)
	}

	if !c.Filter().SeesCommands() {
		l.lines = slices.Compact(l.lines) // one line for all hidden ones
	}

	slices.SortStableFunc(l.lines, func(a, b Line) int { return a.At.Compare(b.At) })
	return Lines{Items: model.List(l.lines), Total: len(l.lines)}, nil
}

// runLog collects the lines of a log.
type runLog struct {
	view      *fsm.View
	hasAction map[string]bool // actions that the log already has, for example start
	lines     []Line
}

func (l *runLog) add(at table.Time, level, format string, args ...any) {
	l.lines = append(l.lines, Line{at.Time(), level, fmt.Sprintf(format, args...)})
}

// addEvent adds an event of the audit trail.
func (l *runLog) addEvent(e *fsm.Event) {
	who := rest.Actor(l.view, e.By)
	if e.Result != "" {
		l.add(e.CreatedAt, levelWarning, "%s by %s was refused: %s", e.Action, who, e.Detail)
		return
	}

	_, action, _ := strings.Cut(e.Action, ".")
	l.hasAction[action] = true
	switch action {
	case "create":
		l.add(e.CreatedAt, levelInfo, "queued by %s", who)
	case "assign":
		l.add(e.CreatedAt, levelInfo, "%s", strings.TrimSuffix("assigned: "+e.Detail, ": "))
	case "start":
		l.add(e.CreatedAt, levelInfo, "started by %s", who)
	case "interrupt":
		l.add(e.CreatedAt, levelWarning, "interrupted: %s", e.Detail)
	case "finish":
		l.add(e.CreatedAt, levelOf(fsm.Status(e.Detail)), "%s, reported by %s", cmp.Or(e.Detail, "ended"), who)
	case "cleanup":
		l.add(e.CreatedAt, levelOf(e.CleanupStatus()), "%s", e.Detail)
	case "cancel":
		l.add(e.CreatedAt, levelInfo, "asked to end by %s", who)
	case "stop":
		l.add(e.CreatedAt, levelWarning, "%s", e.Detail)
	case "delete":
		l.add(e.CreatedAt, levelInfo, "deleted by %s", who)
	default:
		l.add(e.CreatedAt, levelInfo, "%s by %s %s", e.Action, who, e.Detail)
	}
}

// addFromRow adds the events that the audit trail no longer has.
func (l *runLog) addFromRow(m *table.Meta, r *fsm.Run) {
	if !l.hasAction["create"] {
		l.add(m.CreatedAt, levelInfo, "queued")
	}
	if r.StartedAt != 0 && !l.hasAction["start"] {
		l.add(r.StartedAt, levelInfo, "started by %s", model.NodeName(l.view, r.Node))
	}
	if r.FinishedAt != 0 && !l.hasAction["finish"] {
		l.add(r.FinishedAt, levelOf(r.Status), "%s", r.Status)
	}
	if r.Error != "" && r.FinishedAt != 0 && r.Status != fsm.Warning {
		l.add(r.FinishedAt, levelError, "%s", r.Error)
	}
}

// addWarnings adds the warnings of the node: the first ones, or all of them.
func (l *runLog) addWarnings(id string, r *fsm.Run, stats fsm.Stats, includeAll bool) error {
	var texts []string
	if w, ok := l.view.Warnings.Get(id); ok {
		texts = w.Texts
		for _, text := range w.Log {
			l.add(w.UpdatedAt, levelInfo, "%s", text)
		}
	}

	more := stats.Warnings - int64(len(texts))
	if includeAll {
		all, further, err := allWarnings(l.view, id, stats)
		if err != nil {
			return err
		}

		texts, more = nil, further
		for _, w := range all {
			texts = append(texts, strings.TrimPrefix(strings.TrimPrefix(w.Path+": "+w.Reason, ".: "), ": "))
		}
	}

	for _, text := range texts {
		l.add(r.FinishedAt, levelWarning, "%s", text)
	}

	switch list, ok := l.view.WarningLists.Get(id); {
	case more <= 0 || r.FinishedAt == 0:
	case ok && list.Count > 0 && !includeAll:
		l.add(r.FinishedAt, levelWarning, "%d more warnings are in the list of all", more)
	default:
		l.add(r.FinishedAt, levelWarning, "%d warnings are not kept here; the log of node %s has them",
			more, model.NodeName(l.view, r.Node))
	}

	return nil
}

func levelOf(s fsm.Status) string {
	switch s {
	case fsm.Failed:
		return levelError
	case fsm.Warning, fsm.Cancelled, fsm.Interrupted:
		return levelWarning
	}

	return levelInfo
}

// jobWithVisibleLog returns the job in the path, if the user may read its log.
func jobWithVisibleLog(c *rest.Call) (*fsm.Job, error) {
	j, err := jobInPath(c, "")
	if err != nil {
		return nil, err
	}

	return j, c.MustSeeRow(hiding.JobLogGuards(c.View, j))
}
