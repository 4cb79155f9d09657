package alerts

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"bcm/api/naming"
	"bcm/api/protection"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/alerting"
	"bcm/fsm/catalog"
)

// problem is the content of an alert. Its texts are sentences without the full stop at the end.
type problem struct {
	severity, kind string
	impact         Impact
	object         naming.Object
	since          fsm.Time
	harm           string // what the problem means; begins the text and the subject of e-mails
	cause          string
	nextStep       string
	command        string // for the next step
	related        *naming.Object
	action         *Action
	outage         bool // the cause is a node that has been unreachable since the problem began
}

// collector collects the current problems that the user may see.
type collector struct {
	Input
	items []Alert
}

func (a *collector) add(p problem) {
	alert := Alert{
		ID:       alerting.AlertID(p.kind, p.object.Kind, p.object.ID),
		Severity: p.severity,
		Kind:     p.kind,
		Object:   p.object,
		Impact:   p.impact,
		Harm:     sentence(p.harm),
		Cause:    sentence(p.cause),
		NextStep: sentence(p.nextStep),
		Command:  p.command,
		Related:  p.related,
		Action:   p.action,
	}

	alert.outage = p.outage
	if p.since != 0 {
		at := p.since.Time()
		alert.Since = &at
	}

	next := alert.NextStep
	if p.command != "" {
		next = strings.TrimSuffix(next, ".") + ": " + p.command
	}

	alert.Text = strings.TrimSpace(strings.Join(strings.Fields(alert.Harm+" "+alert.Cause+" "+next), " "))
	a.items = append(a.items, alert)
}

// sentence ends a text with a full stop.
func sentence(text string) string {
	text = strings.TrimRight(strings.TrimSpace(text), ".:")
	if text == "" {
		return ""
	}
	return text + "."
}

// formatTime formats a time for the text of an alert.
func (a *collector) formatTime(t fsm.Time) string { return protection.FormatTime(t) }

// maxListedNames is the number of objects that a text names.
const maxListedNames = 3

// joinNames joins names for a text: "a, b and c", or "a, b, c and 7 more".
func joinNames(names []string) string {
	if more := len(names) - maxListedNames; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListedNames], ", "), more)
	}
	if len(names) < 2 {
		return strings.Join(names, "")
	}

	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// needsQuotes matches a character that may have a special meaning for a shell.
var needsQuotes = regexp.MustCompile(`[^-_./:@+,=0-9A-Za-z]`)

// shellQuote returns a name for a command, in quotes if the shell would split it.
func shellQuote(name string) string {
	if needsQuotes.MatchString(name) {
		return "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
	}

	return name
}

func relatedObject(kind, id, name string) *naming.Object {
	o := naming.ObjectOf(kind, id, name)
	return &o
}

// postAction returns an action that sends a POST request.
func postAction(label string, right access.Right, path string, body map[string]any) *Action {
	if body == nil {
		body = map[string]any{}
	}

	return &Action{
		Label:  label,
		Method: http.MethodPost,
		Path:   path,
		Body:   body,
		Right:  string(right),
	}
}

// runTaskAction returns the action that backs up a task now.
func runTaskAction(t *catalog.Task) *Action {
	return postAction("Run task", access.BackupsRun, "/v1/backups", map[string]any{"task": t.ID})
}
