package health

import (
	"cmp"
	"slices"

	"bcm/api/alerttype"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// groupByCause assigns sorted alerts to their first causes, and lists them after those. A group takes the
// place of its most harmful alert. Only a cause that is in the list and not silenced counts.
func groupByCause(alerts []Alert) {
	byID := make(map[string]*Alert, len(alerts))
	for i := range alerts {
		if alerts[i].Silence == nil {
			byID[alerts[i].ID] = &alerts[i]
		}
	}

	place := make(map[string]int, len(alerts))
	group := func(a *Alert) string { return cmp.Or(a.CausedBy, a.ID) }
	for i := range alerts {
		a := &alerts[i]
		a.CausedBy = firstCause(a, byID)
		place[group(a)] = cmp.Or(place[group(a)], i+1)
	}

	slices.SortStableFunc(alerts, func(a, b Alert) int {
		return cmp.Or(cmp.Compare(place[group(&a)], place[group(&b)]), cmp.Compare(a.CausedBy, b.CausedBy))
	})
}

// firstCause returns the id at the end of an alert's chain of causes, or "". The checks name no circles.
func firstCause(a *Alert, byID map[string]*Alert) string {
	for _, id := range a.causes {
		if cause := byID[id]; cause != nil {
			return cmp.Or(firstCause(cause, byID), id)
		}
	}

	return ""
}

// alertIDs returns the ids that alerts of some kinds have for an object.
func alertIDs(noun, object string, kinds ...alerttype.Name) (ids []string) {
	for _, kind := range kinds {
		ids = append(ids, fsm.AlertID(string(kind), noun, object))
	}

	return ids
}

// outagesOf returns the ids of the alerts that would say that one of the nodes can't work.
func (a *collector) outagesOf(nodes ...string) (ids []string) {
	for _, id := range nodes {
		ids = append(ids, alertIDs(a.View.Nodes.Name(), id,
			alerttype.NodeOffline, alerttype.NodeDegraded, alerttype.StorageDiskMissing,
			alerttype.StorageUnreachable)...)
		if b, owns := a.View.BucketOf(id); owns {
			ids = append(ids, alertIDs(a.View.Buckets.Name(), b.ID, alerttype.BucketUnreachable,
				alerttype.BucketWithoutStorage)...)
		}
	}

	return ids
}

// outagesOfRole is like outagesOf for all nodes with a role.
func (a *collector) outagesOfRole(role string) (ids []string) {
	for n := range a.View.Nodes.By("role", role) {
		ids = append(ids, a.outagesOf(n.ID)...)
	}

	return ids
}

// obstaclesOf returns the ids of the alerts that would explain why a task makes no backup.
func (a *collector) obstaclesOf(t *fsm.Task) []string {
	ids := alertIDs(a.View.Tasks.Name(), t.ID, alerttype.TaskWithoutNode, alerttype.BackupFailed)
	client, ok := a.View.Clients.Get(t.Client)
	if !ok {
		return ids
	}

	ids = append(ids, a.outagesOf(a.primaryOf(client.Repository))...)
	if client.Node != "" {
		return append(ids, a.outagesOf(client.Node)...)
	}

	var readers []string
	runners := placement.RunnersOfTask(a.View, t)
	for n := range a.View.Nodes.By("role", fsm.RoleBackupManager) {
		if !runners.Has(n) || n.WhyUnfit(&client.Placement.Managers) != "" {
			continue
		}
		if n.Ready(fsm.RoleBackupManager) {
			return ids
		}

		readers = append(readers, n.ID)
	}

	return append(ids, a.outagesOf(readers...)...)
}

// primaryOf returns the id of the storage that takes the backups of a repository, or "".
func (a *collector) primaryOf(repository string) string {
	if r, ok := a.View.Repositories.Get(repository); ok {
		return r.Primary()
	}

	return ""
}
