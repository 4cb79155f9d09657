package alerts

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/api/naming"
	"bcm/api/stats"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/receiver"
)

// Alerts is the list of current problems.
type Alerts struct {
	// Alerts, the most harmful first: lost data, then data at risk, then others, then hints. Among
	// these, the most severe come first
	Items []Alert `json:"items"`

	Total int `json:"total"`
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
	Object naming.Object `json:"object"`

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
	Related *naming.Object `json:"related"`

	// Request that carries out the next step; null if no single request can
	Action *Action `json:"action"`

	// Set while the alert is silenced, so that no notifications are sent about it
	Silence *Silence `json:"silence"`

	outage bool
}

// Outage reports whether the cause of the alert is an offline node, which may just be rebooting.
func (a *Alert) Outage() bool { return a.outage }

// Impact says what a problem means for backed up data.
type Impact string

// The impacts, worst first.
const (
	Lost   Impact = "lost"
	AtRisk Impact = "at_risk"
	Other  Impact = "other"
)

// impactRank returns the position of an alert's group in the list. Hints come last.
func (a *Alert) impactRank() int {
	if a.Severity == notice {
		return math.MaxInt
	}
	return slices.Index([]Impact{Lost, AtRisk, Other}, a.Impact)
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

// Silence stops notifications about an alert.
type Silence struct {
	// null until the problem is solved
	Until *time.Time `json:"until"`

	By     string `json:"by"`
	Reason string `json:"reason"`
}

const (
	critical = string(receiver.Critical)
	warning  = string(receiver.Warning)
	notice   = string(receiver.Notice)
)

func severityRank(a Alert) int { return receiver.Severity(a.Severity).Rank() }

// Input is what alerts are computed from.
type Input struct {
	View    *fsm.View
	Now     time.Time
	Manager string // name of the manager that answers
	ACME    bool   // whether an external authority signs the managers' certificates
	Cluster backend.Observer
	Status  func() backend.Status      // of the group of managers
	Results func() (stats.Last, error) // of tasks

	// Access and Sees say what the user may see. Alerts about other objects are left out.
	Access access.Access
	Sees   func(row any) bool
}

// Of returns the current problems. They are computed for each request: nobody has to acknowledge
// an alert, and it disappears once the problem is solved.
func Of(in Input) (Alerts, error) {
	a := &collector{Input: in, items: []Alert{}}
	if a.Access.May(access.ClusterRead) {
		a.checkCluster()
		a.checkSites()
		a.checkNotifications()
	}

	if a.Access.May(access.NodesRead) {
		for n := range a.View.Nodes.All() {
			a.checkNode(n)
		}
		a.checkBuckets()
		a.checkServerSync()
	}

	if a.Access.May(access.UsersRead) {
		a.checkConflicts()
	}

	if a.Access.May(access.DataRead) {
		a.checkCopies()
		a.checkFoundRepositories()
		a.checkApprovals()
	}

	if a.Access.May(access.BackupsRead) {
		last, err := a.Results()
		if err != nil {
			return Alerts{}, err
		}

		a.checkClients(last)
		a.checkTaskNodes()
		a.checkServerTasks()
		a.checkDamagedBackups(last)
		a.checkFailedReads(last)
		a.checkDrills(last)
		a.checkWaitingRuns()
	}

	for i := range a.items {
		a.items[i].Silence = a.silenceOf(a.items[i].ID)
	}

	slices.SortStableFunc(a.items, func(a, b Alert) int {
		return cmp.Or(cmp.Compare(a.impactRank(), b.impactRank()), cmp.Compare(severityRank(a), severityRank(b)),
			strings.Compare(a.Kind, b.Kind), strings.Compare(a.Object.Name, b.Object.Name))
	})

	return Alerts{Items: a.items, Total: len(a.items)}, nil
}

// silenceOf returns the silence of an alert, if somebody has silenced it.
func (a *collector) silenceOf(id string) *Silence {
	known, ok := a.View.KnownAlerts.Get(id)
	if !ok || !known.IsSilenced(fsm.At(a.Now)) {
		return nil
	}

	s := &Silence{By: known.Silence.By, Reason: known.Silence.Reason}
	if known.Silence.Until != 0 {
		until := known.Silence.Until.Time()
		s.Until = &until
	}

	return s
}
