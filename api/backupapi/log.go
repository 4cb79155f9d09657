package backupapi

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/api/foreign"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/naming"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/audit"
	"bcm/fsm/run"
	"bcm/fsm/warninglist"
)

// Lines is the log of a run.
type Lines struct {
	// Oldest first
	Items []Line `json:"items"`

	Total int `json:"total"`
}

// wholeLog returns the parameters of logs.
func wholeLog() []rest.Param {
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
	return logOf(c, c.View.Backups.Name(), &b.Meta, &b.Run, b.Stats)
}

func jobLog(c *rest.Call) (Lines, error) {
	j, err := reportOf(c)
	if err != nil {
		return Lines{}, err
	}
	return logOf(c, c.View.Jobs.Name(), &j.Meta, foreign.RunOf(j), j.Stats)
}

// logOf returns the log of a run, as far as the managers know it: events of the audit trail,
// and warnings of the node. If the audit trail no longer has an event, logOf uses the row
// instead.
func logOf(c *rest.Call, noun string, m *fsm.Meta, r *fsm.Run, stats fsm.Stats) (Lines, error) {
	whole, err := c.BoolParam("all")
	if err != nil {
		return Lines{}, err
	}

	l := RunLog{View: c.View, Told: make(map[string]bool)}
	for e := range c.View.Events.By("object", m.ID) {
		if e.Object.Noun == noun {
			l.event(e)
		}
	}

	l.Row(m, r)
	if err := l.warnings(m.ID, r, stats, whole); err != nil {
		return Lines{}, err
	}

	slices.SortStableFunc(l.Lines, func(a, b Line) int { return a.At.Compare(b.At) })
	return Lines{Items: model.List(l.Lines), Total: len(l.Lines)}, nil
}

// RunLog collects the lines of a log.
type RunLog struct {
	View  *fsm.View
	Told  map[string]bool // actions that the log already has, for example start
	Lines []Line
}

func (l *RunLog) add(at fsm.Time, level, format string, args ...any) {
	l.Lines = append(l.Lines, Line{at.Time(), level, fmt.Sprintf(format, args...)})
}

// event adds an event of the audit trail.
func (l *RunLog) event(e *audit.Event) {
	who := rest.Actor(l.View, e.By)
	if e.Result != "" {
		l.add(e.CreatedAt, levelWarning, "%s by %s was refused: %s", e.Action, who, e.Detail)
		return
	}

	_, done, _ := strings.Cut(e.Action, ".")
	l.Told[done] = true
	switch done {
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
		level := levelError
		if strings.HasSuffix(e.Detail, run.CleanedUp) {
			level = levelInfo
		}
		l.add(e.CreatedAt, level, "%s", e.Detail)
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

// Row adds the events that the audit trail no longer has.
func (l *RunLog) Row(m *fsm.Meta, r *fsm.Run) {
	if !l.Told["create"] {
		l.add(m.CreatedAt, levelInfo, "queued")
	}
	if r.StartedAt != 0 && !l.Told["start"] {
		l.add(r.StartedAt, levelInfo, "started by %s", naming.Node(l.View, r.Node))
	}
	if r.FinishedAt != 0 && !l.Told["finish"] {
		l.add(r.FinishedAt, levelOf(r.Status), "%s", r.Status)
	}
	if r.Error != "" && r.FinishedAt != 0 && r.Status != fsm.Warning {
		l.add(r.FinishedAt, levelError, "%s", r.Error)
	}
}

// warnings adds the warnings of the node: the first ones, or all of them.
func (l *RunLog) warnings(id string, r *fsm.Run, stats fsm.Stats, whole bool) error {
	var texts []string
	if w, ok := l.View.Warnings.Get(id); ok {
		texts = w.Texts
		for _, text := range w.Log {
			l.add(w.UpdatedAt, levelInfo, "%s", text)
		}
	}

	more := stats.Warnings - int64(len(texts))
	if whole {
		all, further, err := allWarnings(l.View, id, stats)
		if err != nil {
			return err
		}

		texts, more = nil, further
		for _, w := range all {
			texts = append(texts, strings.TrimPrefix(w.Path+": "+w.Reason, ": "))
		}
	}

	for _, text := range texts {
		l.add(r.FinishedAt, levelWarning, "%s", text)
	}

	switch list, ok := l.View.WarningLists.Get(id); {
	case more <= 0 || r.FinishedAt == 0:
	case ok && list.Count > 0 && !whole:
		l.add(r.FinishedAt, levelWarning, "%d more warnings are in the list of all", more)
	default:
		l.add(r.FinishedAt, levelWarning, "%d warnings are not kept here; the log of node %s has them",
			more, naming.Node(l.View, r.Node))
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

// PathWarning is a warning of a run about a path, for example one that was skipped.
type PathWarning struct {
	// Path relative to the source or target; empty if the warning is not about a path
	Path string `json:"path"`

	Reason string `json:"reason"`
}

// RunWarnings is one page of a run's warnings.
type RunWarnings struct {
	rest.List[PathWarning]

	// Number of further warnings that were not stored
	More int64 `json:"more"`

	// Name of the node whose log has all warnings
	Node string `json:"node"`
}

func backupWarnings(c *rest.Call) (RunWarnings, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return RunWarnings{}, err
	}
	return warningsOf(c, b.ID, &b.Run, b.Stats)
}

func jobWarnings(c *rest.Call) (RunWarnings, error) {
	j, err := reportOf(c)
	if err != nil {
		return RunWarnings{}, err
	}
	return warningsOf(c, j.ID, foreign.RunOf(j), j.Stats)
}

// warningsOf returns the requested page of a run's warnings.
func warningsOf(c *rest.Call, id string, r *fsm.Run, stats fsm.Stats) (RunWarnings, error) {
	limit, err := listing.Limit(c.Query)
	if err != nil {
		return RunWarnings{}, err
	}

	all, more, err := allWarnings(c.View, id, stats)
	if err != nil {
		return RunWarnings{}, err
	}

	begin := 0
	if next := c.Query.Get("next"); next != "" {
		text, err := base64.RawURLEncoding.DecodeString(next)
		attempt, number, _ := strings.Cut(string(text), "/")
		begin, _ = strconv.Atoi(number)
		if err != nil || attempt != fmt.Sprint(r.Attempt) || begin <= 0 || begin > len(all) {
			return RunWarnings{}, rest.Invalid("next", "is not a cursor of this list; start again without next")
		}
	}

	end := min(begin+limit, len(all))
	out := RunWarnings{List: rest.List[PathWarning]{Items: []PathWarning{}, Total: len(all)}, More: more}
	for _, w := range all[begin:end] {
		out.Items = append(out.Items, PathWarning(w))
	}

	if end < len(all) {
		out.Next = base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%d/%d", r.Attempt, end))
	}
	if r.Node != "" {
		out.Node = naming.Node(c.View, r.Node)
	}

	return out, nil
}

// allWarnings returns the stored warnings of a run and the number of those that were not
// stored. Older runs have no list, only their first warnings.
func allWarnings(v *fsm.View, id string, stats fsm.Stats) (all []warninglist.Warning, more int64, err error) {
	list, listed := v.WarningLists.Get(id)
	listed = listed && list.Count > 0
	if w, ok := v.Warnings.Get(id); ok {
		for _, text := range w.Texts {
			path, reason, about := strings.Cut(text, ": ")
			if !about { // a warning of the managers, not about a path
				all = append(all, warninglist.Warning{Reason: text})
			} else if !listed {
				all = append(all, warninglist.Warning{Path: path, Reason: reason})
			}
		}
	}

	if !listed {
		return all, max(0, stats.Warnings-int64(len(all))), nil
	}

	named, err := list.Warnings()
	return append(all, named...), list.More, err
}
