package rest

import (
	"time"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/calendar"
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

// AffectedBackup is a backup that a change would delete, or leave without protection.
type AffectedBackup struct {
	ID string `json:"id"`

	// Name of the client
	Client string `json:"client"`

	// Name of the task; empty for a backup without one
	Task string `json:"task"`

	// Time at which the client had its files
	Date time.Time `json:"date"`
}

const maxAffectedBackups = 1000

// deletions returns what the retention of a changed task deletes if its days begin in a zone, and the ids of these
// backups. It returns nil if neither the retention nor the zone has changed. The backups come from the view before
// the change, since the leader begins to delete them at once.
func (a *API) deletions(before *fsm.View, changed *fsm.Task, zone string) (_ []Deletion, ids []string) {
	old, ok := before.Tasks.Get(changed.ID)
	if !ok || old.Retention == changed.Retention && before.TaskZone(old) == zone {
		return nil, nil
	}

	atOnce, later := RetentionLosses(before, old, changed.Retention, zone, table.At(a.Now()))
	d := Deletion{
		Task:    changed.Name,
		Backups: len(atOnce),
		Later:   len(later),
	}

	ids = append(later, atOnce...)
	if len(ids) == 0 {
		return nil, nil
	}
	if changed.Change != old.Change && d.Backups > 0 {
		d.Change = changed.Change
	}

	return []Deletion{d}, ids
}

// RetentionLosses returns the ids of the backups that a task loses with another retention or zone: at once, and as
// soon as they are no longer spared, such as for being less than a day old.
func RetentionLosses(v *fsm.View, t *fsm.Task, r fsm.Retention, zone string, now table.Time) (atOnce, later []string) {
	all := v.GoodBackups(t.ID)
	without := fsm.ForeseeRetention(t.Retention, all, zoneOrUTC(v.TaskZone(t)), now)
	with := fsm.ForeseeRetention(r, all, zoneOrUTC(zone), now)

	for i, k := range fsm.ApplyRetention(r, all, zoneOrUTC(zone), now) {
		switch {
		case !k.Keep:
			atOnce = append(atOnce, k.Backup.ID)
		case !with[i].Keep && (without[i].Keep || k.Backup.SparedUntil(now) != 0):
			later = append(later, k.Backup.ID)
		}
	}

	return atOnce, later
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

	deletes, _ := c.deletions(before, t, c.View.TaskZone(t))
	return deletes
}

// DeletionsByGrant returns what retentions delete because a request was granted since an earlier view.
func (c *Call) DeletionsByGrant(before *fsm.View, request *fsm.Approval) (deletes []Deletion) {
	_, lost, _ := machine.Foresee(before, request, table.At(c.Now())) // without a loss, there are none
	for _, task := range lost.Tasks {
		deletes = append(deletes, c.DeletionsSince(before, task)...)
	}

	return deletes
}

// checkDeletions refuses a change after which a retention would delete backups, if the user may not delete them or
// wants to be asked. The state machine can't decide this: hosts may have different rules for a time zone.
func (c *Call) checkDeletions(cmd fsm.Command) error {
	mayDelete := c.Access.MayForAll(fsm.BackupsDelete)
	keeps := c.Request.Header.Get(problem.KeepBackupsHeader) == "true"
	if mayDelete && !keeps {
		return nil
	}

	deletes, err := c.foreseeDeletions(cmd)
	if err != nil || len(deletes) == 0 {
		return err
	}

	backups := 0
	for _, d := range deletes {
		backups += d.Backups + d.Later
	}

	effect := "send " + fsm.Plural(backups, "backup") + " to the bin" // the tasks of a schedule may be hidden
	if !mayDelete {
		return fsm.Errorf(fsm.Denied, "user %s needs the right %s for this change, because the retention would %s; %s",
			c.User.Name, fsm.BackupsDelete, effect, c.Access.WhyNot())
	}

	refusal := fsm.Errorf(fsm.Conflict, "the retention would %s after this change", effect)
	refusal.Fields = []fsm.FieldError{{Field: problem.KeepBackupsHeader, Message: effect}}

	return refusal
}

// foreseeDeletions returns what retentions would delete after a change or a grant by the user.
func (c *Call) foreseeDeletions(cmd fsm.Command) (deletes []Deletion, err error) {
	grant, isGrant := cmd.(*machine.GrantApproval)
	if !isGrant && c.Route.Right != fsm.DataWrite {
		return nil, nil
	}

	v := c.View
	if c.rehearsal == nil { // an older state may lack backups, or objects that the change needs
		if v, err = c.LatestView(CallTimeout); err != nil {
			return nil, err
		}
	}

	if isGrant {
		if request, ok := v.Approvals.Get(grant.ID); ok {
			deletes, _ = c.lossIfGranted(v, request)
		}
		return deletes, nil
	}

	ask, err := machine.NewApproval("", cmd)
	if err != nil {
		return nil, err
	}

	deletes, _ = c.foreseeLoss(v, &fsm.Approval{Kind: ask.Kind, Body: ask.Body, By: "user:" + c.User.Name})
	return deletes, nil
}

// lossIfGranted returns what would go if a pending request were granted now.
func (a *API) lossIfGranted(v *fsm.View, request *fsm.Approval) (deletes []Deletion, backups []AffectedBackup) {
	if request.StatusAt(table.At(a.Now())) != fsm.ApprovalPending {
		return nil, nil
	}

	return a.foreseeLoss(v, request)
}

// foreseeLoss returns what would go if the change of a request were made now.
func (a *API) foreseeLoss(v *fsm.View, request *fsm.Approval) (deletes []Deletion, backups []AffectedBackup) {
	after, lost, _ := machine.Foresee(v, request, table.At(a.Now())) // the change itself reports the error
	ids := lost.Backups
	for _, id := range lost.Tasks {
		task, _ := after.Tasks.Get(id)
		ofTask, further := a.deletions(v, task, after.TaskZone(task))
		for _, d := range ofTask {
			d.Change = "" // the grant will have another
			deletes = append(deletes, d)
		}

		ids = append(ids, further...)
	}

	for _, id := range ids[:min(len(ids), maxAffectedBackups)] {
		b, _ := v.Backups.Get(id)
		backups = append(backups, AffectedBackup{
			ID:     id,
			Client: fsm.NameOf(v.Tombstones, v.Clients, b.Client),
			Task:   fsm.NameOf(v.Tombstones, v.Tasks, b.Task),
			Date:   b.Date().Time(),
		})
	}

	return deletes, backups
}
