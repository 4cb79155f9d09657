package health

import (
	"unique"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// lastRun is the newest ended run of a server's task. A list of these is read far faster than the scattered rows.
type lastRun struct {
	task     *fsm.RemoteObject
	status   unique.Handle[fsm.Status]
	at       table.Time
	listedAt table.Time // start of the task's newest ended run in the list of backups
}

// lastRuns returns the last runs of the tasks among some rows. The results must come first.
func lastRuns(rows []*fsm.RemoteObject) []lastRun {
	all, listedAt := make([]lastRun, 0, len(rows)), map[string]table.Time{}
	for _, m := range rows {
		if m.Kind == fsm.ServerResult && fsm.Status(m.State).Ended() {
			listedAt[m.Parent] = max(listedAt[m.Parent], m.At)
		}
		if m.Runs != nil {
			all = append(all, lastRun{m, unique.Make(m.Runs.Last), m.Runs.LastAt, listedAt[m.Name]})
		}
	}

	return all
}

// countUnlistedRuns counts the servers' tasks that have run since a time, but have no such row in the list of
// backups. That list has only the newest results of a large server.
func (in OverviewInput) countUnlistedRuns(listed []*fsm.Backup, since table.Time, count func(fsm.Status, table.Time)) {
	launched := map[*fsm.RemoteObject]bool{}
	for _, b := range listed {
		if b.FinishedAt >= since { // only the backups that the cluster has started have an end
			task, _ := in.View.RemoteObject(b.Node, fsm.ServerTask, b.Task)
			launched[task] = true
		}
	}

	kinds := []fsm.RemoteKind{fsm.ServerResult, fsm.ServerTask}
	for s := range in.View.Servers.All() {
		for _, r := range model.CachedObjects(in.View, s.ID, kinds, struct{}{}, lastRuns) {
			if r.at >= since && r.listedAt < since && !launched[r.task] && (in.Sees == nil || in.Sees(r.task)) {
				count(r.status.Value(), r.at)
			}
		}
	}
}
