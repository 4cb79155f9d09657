package rest

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// Deletion says how many backups of a task its retention deletes after a change.
type Deletion struct {
	// Name of the task
	Task string `json:"task"`

	// Number of backups
	Backups int `json:"backups"`

	// Whether they stay for now, because the newest backup of the task is suspicious
	Postponed bool `json:"postponed,omitempty"`

	// Id by which the backups can be undeleted, once the change is made
	Change string `json:"change,omitempty"`
}

// deletions returns what the retention of a changed task deletes if its days begin in a zone. It returns nil
// if neither the retention nor the zone has changed. The backups come from the view before the change, since
// the leader begins to delete them at once.
func (a *API) deletions(before *fsm.View, changed *fsm.Task, zone string) []Deletion {
	old, ok := before.Tasks.Get(changed.ID)
	if !ok || old.Retention == changed.Retention && before.TaskZone(old) == zone {
		return nil
	}

	days, err := calendar.ZoneNamed(zone)
	if err != nil {
		days = time.UTC // as on the leader
	}

	d := Deletion{Task: changed.Name}
	for _, k := range fsm.ApplyRetention(changed.Retention, before.GoodBackups(old.ID), days, table.At(a.Now())) {
		if !k.Keep || k.IsPostponed() {
			d.Backups, d.Postponed = d.Backups+1, k.Keep
		}
	}

	if d.Backups == 0 {
		return nil
	}
	if changed.Change != old.Change && !d.Postponed {
		d.Change = changed.Change
	}

	return []Deletion{d}
}

// DeletionsSince returns what a task's retention deletes because of the changes since an earlier view.
func (c *Call) DeletionsSince(before *fsm.View, task string) []Deletion {
	t, ok := c.View.Tasks.Get(task)
	if !ok || !c.Sees(t) {
		return nil
	}

	return c.deletions(before, t, c.View.TaskZone(t))
}

// deletionsIfGranted returns what a retention would delete if a pending request were granted now.
func (a *API) deletionsIfGranted(v *fsm.View, request *fsm.Approval) []Deletion {
	old, ok := v.Tasks.Get(request.Object.ID)
	if !ok || request.StatusAt(table.At(a.Now())) != fsm.ApprovalPending {
		return nil
	}

	cmd, _ := machine.DecodeCommand(fsm.Entry{Kind: request.Kind, Body: request.Body}) // the grant reports an error
	change, ok := cmd.(*command.UpdateTask)
	if !ok {
		return nil
	}

	t := *old
	fsm.SetIfGiven(&t.Retention, change.Retention)
	fsm.SetIfGiven(&t.Schedule, change.Schedule)
	if s, ok := v.Schedules.Find(t.Schedule); ok {
		t.Schedule = s.ID
	}

	return a.deletions(v, &t, v.TaskZone(&t))
}
