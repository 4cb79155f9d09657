package metrics

import (
	"strconv"
	"strings"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
)

// maxNamedAlerts is how many alerts of one class get a series of their own. Thousands of clients can fail at once.
const maxNamedAlerts = 100

// alertClass has the labels of bcm_alerts other than the object.
type alertClass struct {
	kind, severity string
	silenced       bool
}

// collectAlerts sends the grid's own alerts. Alerts without a name are counted together.
func collectAlerts(put emitFunc, v *fsm.View, alerts []health.Alert) {
	counts := make(map[alertClass]map[string]int)
	for i := range alerts {
		a := &alerts[i]
		class := alertClass{a.Kind, a.Severity, a.Silence != nil}
		if counts[class] == nil {
			counts[class] = make(map[string]int)
		}

		name := ""
		if len(counts[class]) < maxNamedAlerts && isNamedInMetrics(v, a.Object) {
			name = strings.ToValidUTF8(a.Object.Name, "?")
		}

		counts[class][name]++
	}

	for class, objects := range counts {
		for name, n := range objects {
			put("bcm_alerts", "Current alerts, as bcm alert list shows them.", float64(n), "kind", class.kind,
				"severity", class.severity, "object", name, "silenced", strconv.FormatBool(class.silenced))
		}
	}
}

// isNamedInMetrics reports whether other metrics show the name of an object too. Readers of metrics may
// lack the right to know the others, such as users and the tasks of SEP sesam servers.
func isNamedInMetrics(v *fsm.View, o model.Object) bool {
	switch o.Kind {
	case v.Nodes.Name(), v.Clients.Name(), v.Tasks.Name(), v.Repositories.Name(), v.Buckets.Name():
		_, remote := v.RemoteObjects.Get(o.ID)
		return !remote
	}

	return false
}
