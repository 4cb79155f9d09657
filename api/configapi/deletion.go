package configapi

import (
	"cmp"
	"encoding/json"

	"bcm/api/rest"
	"bcm/fsm"
)

// countDeletions notes the backups that go after all rehearsed changes. A task's backups count once: at its own
// change, or else at that of its schedule. A change that waits for approval has the count of its request.
func (p *planner) countDeletions() {
	byID := map[string]*plannedChange{}
	for _, change := range p.changes {
		if change.Action == updateAction && change.NeedsApproval == "" {
			byID[change.kind.noun+"/"+change.before.text("id")] = change
		}
	}

	for t := range p.trial.View.Tasks.All() {
		if cause := cmp.Or(byID["task/"+t.ID], byID["schedule/"+t.Schedule]); cause != nil {
			cause.Deletes = append(cause.Deletes, p.trial.DeletionsSince(p.call.View, t.ID)...)
		}
	}
}

// deleted returns the number of backups that the change deletes.
func (c *ObjectChange) deleted() (n int) {
	for _, d := range c.Deletes {
		n += d.Backups + d.Later
	}
	return n
}

// retentionChange compares the retentions of a task as wholes, and returns nil if they are equal. Single
// numbers mislead: raising one from 0 keeps less if all were 0.
func retentionChange(before, after object) *rest.FieldChange {
	change := &rest.FieldChange{Field: "retention", Old: retentionText(before), New: retentionText(after)}
	if change.Old == change.New {
		return nil
	}

	return change
}

func retentionText(task object) string {
	var r fsm.Retention
	data, _ := json.Marshal(task["retention"]) // the route has checked it
	_ = json.Unmarshal(data, &r)

	return r.String()
}
