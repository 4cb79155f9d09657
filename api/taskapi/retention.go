package taskapi

import (
	"cmp"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// RetentionInput selects the retention to preview.
type RetentionInput struct {
	// Retention to preview; defaults to the retention of the task
	Retention *model.Retention `json:"retention,omitempty"`

	// Time zone for the boundaries of days; defaults to that of the task's schedule
	Zone string `json:"zone,omitempty"`
}

// RetentionPreview shows which of a task's current backups a retention would keep.
type RetentionPreview struct {
	Retention model.Retention `json:"retention"`

	// Time zone for the boundaries of days, from the schedule of the task
	Zone string `json:"zone"`

	// Restorable backups, newest first
	Items []KeptBackup `json:"items"`

	// Number of backups to keep
	Kept int `json:"kept"`

	// Number of backups to delete
	Gone int `json:"gone"`
}

// KeptBackup shows whether a retention would keep a backup, and why.
type KeptBackup struct {
	// Id of the backup
	Backup string `json:"backup"`

	StartedAt time.Time `json:"started_at"`

	// Total size of a full restore in bytes
	Bytes int64 `json:"bytes"`

	Keep bool `json:"keep"`

	// Whether it is kept only for now: until it is a day old, or a suspicion or its time after an undeletion ends
	Later bool `json:"later,omitempty"`

	// Rules and protections that keep the backup; empty if it would be deleted
	Reasons []string `json:"reasons"`
}

// previewRetention shows the effect of a retention without changing anything.
func previewRetention(c *rest.Call, in *RetentionInput) (RetentionPreview, error) {
	t, err := rest.FindVisible(c, c.View.Tasks, "task")
	if err != nil {
		return RetentionPreview{}, err
	}

	r := t.Retention
	if in.Retention != nil {
		r = fsm.Retention(*in.Retention)
	}
	if err := r.Check(); err != nil {
		return RetentionPreview{}, err
	}

	name := cmp.Or(in.Zone, c.View.TaskZone(t))
	zone, err := calendar.ZoneNamed(name)
	if err != nil && in.Zone != "" {
		return RetentionPreview{}, rest.Invalid("zone", "%q is not a time zone such as Europe/Berlin", name)
	}
	if err != nil {
		return RetentionPreview{}, rest.Invalid("schedule", "this manager does not know its time zone %q", name)
	}

	out := RetentionPreview{
		Retention: model.Retention(r),
		Zone:      name,
		Items:     []KeptBackup{},
	}

	now := table.At(c.Now())
	_, later := rest.RetentionLosses(c.View, t, r, name, now)
	isLater := map[string]bool{}
	for _, id := range later {
		isLater[id] = true
	}

	for _, k := range fsm.ApplyRetention(r, c.View.GoodBackups(t.ID), zone, now) {
		if !c.Sees(k.Backup) {
			continue
		}

		out.Items = append(out.Items, KeptBackup{
			Backup:    k.Backup.ID,
			StartedAt: k.Backup.StartedAt.Time(),
			Bytes:     k.Backup.Stats.Bytes,
			Keep:      k.Keep,
			Later:     isLater[k.Backup.ID],
			Reasons:   model.List(k.Reasons),
		})

		if k.Keep {
			out.Kept++
		} else {
			out.Gone++
		}
	}

	return out, nil
}
