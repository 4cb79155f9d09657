package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// lastingWait is how long a run may be without progress before it raises an alert. It is shorter than
// the time after which a run gives up on its storage.
const lastingWait = 10 * time.Minute

// checkWaitingRuns reports the nodes whose runs make no progress, each with the one that has waited
// longest.
func (a *collector) checkWaitingRuns() {
	byNode := make(map[string][]fsm.Progress)
	for _, p := range a.Cluster.Progresses() {
		if p.Stalled >= lastingWait && a.View.IsAssignedTo(p.Node, p.Run) && a.seesRun(p.Run) {
			byNode[p.Node] = append(byNode[p.Node], p)
		}
	}

	for node, all := range byNode {
		p := slices.MaxFunc(all, func(a, b fsm.Progress) int { return cmp.Compare(a.Stalled, b.Stalled) })
		name := model.NodeName(a.View, node)

		noun := "job"
		if a.View.Backups.Has(p.Run) {
			noun = "backup"
		}

		a.add(problem{
			severity: warning,
			kind:     "run_stalled",
			impact:   ImpactAtRisk,
			object:   model.ObjectOf(a.View.Nodes.Name(), node, name),
			since:    table.At(a.Now.Add(-p.Stalled)),
			harm:     fmt.Sprintf("There is no progress in %s on %s", fsm.Plural(len(all), "run"), name),
			cause:    capitalise(p.Item),
			nextStep: "Fix the cause, and the work goes on by itself. See the run that has waited longest",
			command:  fmt.Sprintf("bcm %s show %s", noun, p.Run),
		})
	}
}

func (a *collector) seesRun(id string) bool {
	if b, ok := a.View.Backups.Get(id); ok {
		return a.Sees(b)
	}

	j, ok := a.View.Jobs.Get(id)
	return ok && a.Sees(j)
}
