package health

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/api/alerttype"
	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/proxy"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Alerts is the list of current problems.
type Alerts struct {
	// Alerts, the most harmful first: lost data, then data at risk, then others, then hints. Among
	// these, the most severe come first. Consequences follow their cause, at the place of the most
	// harmful of them
	Items []Alert `json:"items"`

	Total int `json:"total"`

	// Silences that last although their alerts don't exist now; absent if there are none
	IdleSilences []IdleSilence `json:"idle_silences,omitempty"`
}

// Alert is a problem or a hint that needs attention.
type Alert struct {
	// Identifies the alert as long as its problem exists
	ID string `json:"id"`

	// critical, warning, or notice for a hint
	Severity string `json:"severity"`

	// Type of the alert, such as node_offline
	Kind string `json:"kind"`

	// The affected object
	Object model.Object `json:"object"`

	// Start of the problem; null if unknown
	Since *time.Time `json:"since"`

	// Harm, cause and next step in one text
	Text string `json:"text"`

	// lost: data is lost. at_risk: data may get lost, or is not being backed up. other: backed up
	// data is safe
	Impact Impact `json:"impact"`

	// Consequence of the problem, in one sentence
	Harm string `json:"harm"`

	// Cause of the problem; may be empty
	Cause string `json:"cause"`

	// Recommended next step
	NextStep string `json:"next_step"`

	// Command for the next step; empty if there is none
	Command string `json:"command"`

	// Another object that shows more, such as the failed backup; null if there is none
	Related *model.Object `json:"related"`

	// Request that carries out the next step; null if no single request can
	Action *Action `json:"action"`

	// Set while the alert is silenced, so that no notifications are sent about it
	Silence *Silence `json:"silence"`

	// ID of the alert in this list that has caused this one; absent if there is none, or if that is silenced
	CausedBy string `json:"caused_by,omitempty"`

	causes   []string
	outage   bool
	spreadAt table.Time
}

// SpreadAt returns when the problem last reached a further object, or 0 if it concerns only one.
func (a *Alert) SpreadAt() table.Time { return a.spreadAt }

// Outage reports whether the cause of the alert is an offline node, which may just be rebooting.
func (a *Alert) Outage() bool { return a.outage }

// Impact says what a problem means for backed up data.
type Impact string

// The impacts, worst first.
const (
	ImpactLost   Impact = "lost"
	ImpactAtRisk Impact = "at_risk"
	ImpactOther  Impact = "other"
)

// impactRank returns the position of an alert's group in the list. A lost majority comes first,
// because nothing else can be mended without one. Hints come last.
func (a *Alert) impactRank() int {
	if alerttype.NoLeader.Is(a.Kind) {
		return math.MinInt
	}
	if a.Severity == notice {
		return math.MaxInt
	}
	return slices.Index([]Impact{ImpactLost, ImpactAtRisk, ImpactOther}, a.Impact)
}

// Action is a request to this API that carries out the next step of an alert.
type Action struct {
	// Text for a button, such as Run task
	Label string `json:"label"`

	Method string         `json:"method"`
	Path   string         `json:"path"`
	Body   map[string]any `json:"body"`

	// Right that the request needs
	Right string `json:"right"`
}

const (
	critical = string(fsm.SeverityCritical)
	warning  = string(fsm.SeverityWarning)
	notice   = string(fsm.SeverityNotice)
)

func severityRank(a Alert) int { return fsm.Severity(a.Severity).Rank() }

// AlertInput is what alerts are computed from.
type AlertInput struct {
	View    *fsm.View
	Now     time.Time
	Manager string // name of the manager that answers
	ACME    bool   // whether an external authority signs the managers' certificates
	Cluster backend.Observer
	Proxy   *proxy.Proxy
	Status  func() backend.Status       // of the group of managers
	Results func() (LastResults, error) // of tasks

	// Access and Sees say what the user may see. Alerts about other objects are left out.
	Access     fsm.AccessRights
	Sees       func(row any) bool
	SeesObject func(model.Object) bool

	// Output returns a text with as much of the output of commands as the user may see; nil shows all.
	Output func(string) string
}

// FindAlerts returns the current problems. They are computed for each request: nobody has to acknowledge
// an alert, and it disappears once the problem is solved.
func FindAlerts(in AlertInput) (Alerts, error) {
	results, err := in.Results()
	if err != nil {
		return Alerts{}, err
	}

	a := &collector{AlertInput: in, items: []Alert{}}
	a.asleep = SleepingNodes(ProtectionInput{
		View:    in.View,
		Cluster: in.Cluster,
		Now:     in.Now,
		Last:    results,
	})

	if a.Access.May(fsm.ClusterRead) {
		a.checkCluster()
		a.checkSites()
		a.checkNotifications()
	}

	if a.Access.May(fsm.NodesRead) {
		for n := range a.View.Nodes.All() {
			a.checkNode(n)
		}
		a.checkNetwork()
		a.checkBuckets()
		a.checkBalance()
		a.checkServerSync()
	}

	a.checkAccounts()
	if a.Access.May(fsm.DataRead) {
		a.checkRepositories()
		a.checkApprovals()
		a.checkEnrolments()
	}

	var last LastResults
	if a.Access.May(fsm.BackupsRead) {
		last = results
		a.checkClients(last)
		a.checkTaskNodes()
		a.checkDrills(last)
		a.checkWaitingRuns()
		a.checkQueuedRuns()
	}

	a.checkDamage(last)
	for s := range a.View.Servers.All() {
		a.checkServerBackups(s)
		if a.Access.May(fsm.DataRead) {
			a.checkMoves(s)
		}
	}

	return a.list(), nil
}

func (a *collector) checkRepositories() {
	a.checkSharedMachines()
	a.checkCopies()
	a.checkFailingJobs()
	a.checkFoundRepositories()
}

// list returns the collected alerts that the user may see, in their order.
func (a *collector) list() Alerts {
	a.items = slices.DeleteFunc(a.items, func(x Alert) bool { return !a.SeesObject(x.Object) })
	for i := range a.items {
		a.items[i].Silence = a.silenceOf(a.items[i].ID)
	}

	slices.SortStableFunc(a.items, func(a, b Alert) int {
		return cmp.Or(cmp.Compare(a.impactRank(), b.impactRank()), cmp.Compare(severityRank(a), severityRank(b)),
			strings.Compare(a.Kind, b.Kind), strings.Compare(a.Object.Name, b.Object.Name))
	})

	groupByCause(a.items)

	return Alerts{Items: a.items, Total: len(a.items), IdleSilences: a.idleSilences()}
}

// problem is the content of an alert. Its texts are sentences without the full stop at the end.
type problem struct {
	severity string
	kind     alerttype.Name
	impact   Impact
	object   model.Object
	since    table.Time
	spreadAt table.Time // see [Alert.SpreadAt]
	harm     string     // what the problem means; begins the text and the subject of e-mails
	cause    string
	nextStep string
	command  string // for the next step
	related  *model.Object
	action   *Action
	outage   bool     // the cause is a node that has been unreachable since the problem began
	causes   []string // ids of the alerts that would explain it; the first that exists counts
}

// collector collects the current problems that the user may see.
type collector struct {
	AlertInput
	asleep  map[string]bool // see [SleepingNodes]
	items   []Alert
	attacks []attack
}

// has reports whether an object has an alert of one of some kinds so far.
func (a *collector) has(object string, kinds ...alerttype.Name) bool {
	return slices.ContainsFunc(a.items, func(x Alert) bool {
		return x.Object.ID == object && slices.Contains(kinds, alerttype.Name(x.Kind))
	})
}

func (a *collector) add(p problem) {
	if a.Output != nil {
		p.harm, p.cause = a.Output(p.harm), a.Output(p.cause)
	}

	alert := Alert{
		ID:       fsm.AlertID(string(p.kind), p.object.Kind, p.object.ID),
		Severity: p.severity,
		Kind:     string(p.kind),
		Object:   p.object,
		Impact:   p.impact,
		Harm:     sentence(p.harm),
		Cause:    sentence(p.cause),
		NextStep: sentence(p.nextStep),
		Command:  p.command,
		Related:  p.related,
		Action:   p.action,
	}

	alert.outage, alert.causes = p.outage, p.causes
	alert.spreadAt = p.spreadAt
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
	if text == "" || strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}

// formatTime formats a time for the text of an alert.
func (a *collector) formatTime(t table.Time) string { return formatTime(t) }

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

func relatedObject(kind, id, name string) *model.Object {
	o := model.ObjectOf(kind, id, name)
	return &o
}

// postAction returns an action that sends a POST request.
func postAction(label string, right fsm.Right, path string, body map[string]any) *Action {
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
func runTaskAction(t *fsm.Task) *Action {
	return postAction("Run task", fsm.BackupsRun, "/v1/backups", map[string]any{"task": t.ID})
}
