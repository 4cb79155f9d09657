package clusterapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/api/backupapi"
	"bcm/api/hiding"
	"bcm/api/rest"
	"bcm/fsm"
)

// addChanges adds the changes of the state. Of several changes at one index only the last has the
// id, so that a resumed stream repeats all of them or none.
func (es *eventStream) addChanges(before *fsm.View) {
	if es.View.Index == es.sentIndex {
		return
	}

	var all []rest.Change
	for _, t := range es.topics {
		if t.Changes != nil {
			all = append(all, t.Changes(es.Call, es.sentIndex)...)
		}
	}

	all = append(all, es.removals(before)...)
	slices.SortStableFunc(all, func(a, b rest.Change) int { return cmp.Compare(a.Index, b.Index) })

	for i, c := range all {
		id := c.Index
		if i+1 < len(all) && all[i+1].Index == id {
			id = 0
		}
		es.addEvent(c.Topic, id, c.Object)
	}

	es.sentIndex = es.View.Index
	fmt.Fprintf(&es.buffer, "id: %d\n\n", es.sentIndex)
}

// removals returns the removed objects that the user could see in an earlier state. Without a row
// in that state, an object is left out if any access list could have hidden it.
func (es *eventStream) removals(before *fsm.View) []rest.Change {
	filter := hiding.For(before, es.User)

	var all []rest.Change
	for _, e := range es.removedSince(es.sentIndex) {
		seen := es.Sees(e)
		if row := hiding.Find(before, e.Object.Noun, e.Object.ID); row != nil {
			seen = filter.Sees(row)
		}

		if seen {
			all = append(all, rest.Change{
				Index:  e.Index,
				Topic:  "removed",
				Object: Removed{e.Object.Noun, e.Object.ID},
			})
		}
	}

	return all
}

// removedSince returns the events of the audit trail about objects that were removed after index.
func (es *eventStream) removedSince(index uint64) (all []*fsm.Event) {
	for e := range es.View.Events.Since(index) {
		if e.Result != "" || !strings.HasSuffix(e.Action, ".remove") {
			continue
		}
		if slices.ContainsFunc(es.topics, func(t rest.Topic) bool { return t.Name == e.Object.Noun }) {
			all = append(all, e)
		}
	}

	return all
}

// addProgress adds the progress of the runs for which it has changed.
func (es *eventStream) addProgress() {
	now := make(map[string]progressState)
	for _, p := range es.Cluster.Progresses() {
		topic := es.topicOfRun(p.Run)
		if topic == "" {
			continue
		}

		state := progressState{progress: p}
		division := backupapi.SummariseDivision(es.View, p.Run)
		if division != nil {
			state.division = *division
		}

		now[p.Run] = state
		if es.sentProgress[p.Run] != state {
			es.addEvent("progress", 0, RunProgress{
				Topic:    topic,
				ID:       p.Run,
				Progress: backupapi.ShowProgress(p),
				Division: division,
			})
		}
	}

	es.sentProgress = now
}

// topicOfRun returns the topic of a run, or "" if the client does not get its progress.
func (es *eventStream) topicOfRun(id string) string {
	for _, t := range es.topics {
		if t.LiveRun == nil {
			continue
		}

		row := t.LiveRun(es.View, id)
		if row != nil && es.Sees(row) {
			return t.Name
		}
	}

	return ""
}

// addClusterStatus adds the group of managers if it has changed.
func (es *eventStream) addClusterStatus() {
	if !slices.ContainsFunc(es.topics, func(t rest.Topic) bool { return t.Name == clusterTopic }) {
		return
	}

	s := es.Cluster.Status()
	seen := fmt.Sprint(s.Leader, s.LeaderName, s.Term, s.FailureTolerance)
	for _, m := range s.Members {
		seen += fmt.Sprint(" ", m.ID, m.Name, m.Voter, m.Healthy, m.Running)
	}

	if seen != es.sentMembers {
		es.sentMembers = seen
		es.addEvent(clusterTopic, 0, clusterState(es.API, es.View))
	}
}
