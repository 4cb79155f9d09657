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

	// Number of backups that go at once
	Backups int `json:"backups"`

	// Number of further ones, which stay only until they are a day old, or a suspicion or their time after an
	// undeletion ends
	Later int `json:"later,omitempty"`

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

	all, now := before.GoodBackups(old.ID), table.At(a.Now())
	without := fsm.ForeseeRetention(old.Retention, all, zoneOrUTC(before.TaskZone(old)), now)
	with := fsm.ForeseeRetention(changed.Retention, all, zoneOrUTC(zone), now)

	d := Deletion{Task: changed.Name}
	for i, k := range fsm.ApplyRetention(changed.Retention, all, zoneOrUTC(zone), now) {
		if !k.Keep {
			d.Backups++
		} else if !with[i].Keep && (without[i].Keep || k.Backup.SparedUntil(now) != 0) {
			d.Later++
		}
	}

	if d.Backups+d.Later == 0 {
		return nil
	}
	if changed.Change != old.Change && d.Backups > 0 {
		d.Change = changed.Change
	}

	return []Deletion{d}
}

func zoneOrUTC(name string) *time.Location {
	zone, err := calendar.ZoneNamed(name)
	if err != nil {
		return time.UTC // as on the leader
	}

	return zone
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
