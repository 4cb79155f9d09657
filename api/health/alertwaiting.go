package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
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
		var causes []string
		if b, ok := a.View.Backups.Get(p.Run); ok {
			noun, causes = "backup", a.outagesOf(node, a.primaryOf(b.Repository))
		}

		a.add(problem{
			severity: warning,
			kind:     alerttype.RunStalled,
			impact:   ImpactAtRisk,
			object:   model.ObjectOf(a.View.Nodes.Name(), node, name),
			since:    table.At(a.Now.Add(-p.Stalled)),
			harm:     fmt.Sprintf("There is no progress in %s on %s", fsm.Plural(len(all), "run"), name),
			cause:    capitalise(p.Item),
			nextStep: "Fix the cause, and the work goes on by itself. See the run that has waited longest",
			command:  fmt.Sprintf("bcm %s show %s", noun, p.Run),
			causes:   causes,
		})
	}
}

// lastingQueue is how long a backup or a restore may be unable to start before it raises an alert.
const lastingQueue = time.Hour

// checkQueuedRuns reports, for each client, a backup or restore that can't start until somebody acts.
func (a *collector) checkQueuedRuns() {
	reported := make(map[string]bool)
	before := table.At(a.Now.Add(-lastingQueue))

	for _, b := range a.View.Backups.Walk("waiting", false, nil) {
		if b.UpdatedAt < before && !reported[b.Client] && a.Sees(b) {
			reported[b.Client] = a.reportQueued("backup", &b.Meta, b.Client, placement.BackupWait(a.View, b))
		}
	}

	for _, j := range a.View.Jobs.Walk("waiting", false, nil) {
		b, ok := a.View.Backups.Get(j.Backup)
		if !ok || j.Kind != fsm.RestoreJob {
			continue
		}
		if j.UpdatedAt < before && !reported[b.Client] && a.Sees(j) {
			reported[b.Client] = a.reportQueued("restore", &j.Meta, b.Client, placement.JobWait(a.View, j))
		}
	}
}

// reportQueued reports a run, unless it waits for its turn or for a node that has an alert of its own.
// A backup may also wait for a client that sleeps.
func (a *collector) reportQueued(kind string, run *table.Meta, client string, w placement.Wait) bool {
	n, known := a.View.Nodes.Get(w.Node)
	hasAlert := known && n.Mode != fsm.Maintenance && n.Status != fsm.Online
	isAwaited := a.asleep[w.Node] && kind == "restore"
	if w.Text == "" || w.InTurn || hasAlert && !isAwaited {
		return false
	}

	name, noun := model.ClientName(a.View, client), "job"
	if kind == "backup" {
		noun = kind
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.RunQueued,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Clients.Name(), client, name),
		since:    run.UpdatedAt,
		harm:     fmt.Sprintf("A %s of %s can't start", kind, name),
		cause:    "It waits: " + w.Text,
		nextStep: "Fix the cause, and it starts by itself; or cancel it",
		command:  fmt.Sprintf("bcm %s show %s", noun, run.ID),
		causes:   a.outagesOf(w.Node),
	})

	return true
}

func (a *collector) seesRun(id string) bool {
	if b, ok := a.View.Backups.Get(id); ok {
		return a.Sees(b)
	}

	j, ok := a.View.Jobs.Get(id)
	return ok && a.Sees(j)
}
