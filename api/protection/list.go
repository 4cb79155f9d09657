package protection

import (
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/catalog"
)

// ClientProtection says how well a client is protected.
type ClientProtection struct {
	ID           string           `json:"id" doc:"Id of the client"`
	Client       string           `json:"client" doc:"Name of the client"`
	Status       string           `json:"status" doc:"unprotected: no backup can be restored. overdue: the newest good backup is too old. at_risk: copies are missing, or the last restore drill failed. unscheduled: nothing starts the next backup. new: the first backup is not due yet. protected"`
	Reason       string           `json:"reason" doc:"What is wrong, as a sentence; empty if the client is protected"`
	BackedUpAt   *time.Time       `json:"backed_up_at" doc:"End of the newest good backup. With several tasks, the one that is furthest behind counts. Null if a task has none"`
	TooOldAt     *time.Time       `json:"too_old_at" doc:"When the next good backup must have ended; null without a limit"`
	Copies       int              `json:"copies" doc:"Number of storages from which the data could be restored now"`
	CopiesWanted int              `json:"copies_wanted" doc:"Number of storages that should hold the data"`
	DrilledAt    *time.Time       `json:"drilled_at" doc:"End of the last successful restore drill. With several tasks, the oldest counts. Null if a task has none"`
	Tasks        []TaskProtection `json:"tasks" doc:"The enabled tasks of the client"`

	OverQuota string `json:"over_quota,omitempty" doc:"Id of the client's repository, if its quota is too small"`

	NewestBackupAt *time.Time     `json:"newest_backup_at,omitempty" doc:"End of the newest good backup of any task"`
	Failure        *BackupFailure `json:"failure,omitempty" doc:"Set if the last backup of a task failed; the newest one"`
}

// TaskProtection says how well a task protects its client.
type TaskProtection struct {
	Task       string     `json:"task" doc:"Name of the task"`
	Status     string     `json:"status" doc:"As for clients"`
	BackedUpAt *time.Time `json:"backed_up_at" doc:"End of the newest good backup; null if there is none"`
	TooOldAt   *time.Time `json:"too_old_at" doc:"When this backup becomes too old; null without a limit"`
	DrilledAt  *time.Time `json:"drilled_at" doc:"End of the last successful restore drill; null if there is none"`
}

// Show returns the protection of a client as the API shows it.
func (p *Client) Show(in Input) ClientProtection {
	out := ClientProtection{
		ID:           p.Client.ID,
		Client:       p.Client.Name,
		Status:       string(p.Status),
		Reason:       p.Reason,
		BackedUpAt:   model.Moment(p.BackedUpAt),
		Copies:       p.Copies,
		CopiesWanted: p.Wanted,
		Tasks:        []TaskProtection{},
	}

	out.NewestBackupAt = model.Moment(p.newestBackupAt(in))
	out.Failure = p.lastFailure(in.Last)
	if p.QuotaFull {
		out.OverQuota = p.Client.Repository
	}

	for i := range p.Tasks {
		t := &p.Tasks[i]
		one := TaskProtection{
			Task:       t.Task.Name,
			Status:     string(t.Status),
			BackedUpAt: model.Moment(t.BackedUpAt()),
			TooOldAt:   model.Moment(t.TooOldAt),
			DrilledAt:  model.Moment(t.ProvedAt),
		}
		if i == 0 {
			out.DrilledAt = one.DrilledAt
		}

		out.DrilledAt = earlier(out.DrilledAt, one.DrilledAt)
		sooner := out.TooOldAt != nil && one.TooOldAt != nil && one.TooOldAt.Before(*out.TooOldAt)
		if out.TooOldAt == nil || sooner {
			out.TooOldAt = one.TooOldAt
		}

		out.Tasks = append(out.Tasks, one)
	}

	return out
}

// earlier returns the earlier of two times; nil means never and comes first.
func earlier(a, b *time.Time) *time.Time {
	if a == nil || b == nil {
		return nil
	}
	if b.Before(*a) {
		return b
	}

	return a
}

// Listing lists clients by their protection. byID has the protection of each client by id.
func Listing(in Input, byID map[string]*Client) *listing.Listing[catalog.Client] {
	var known []string
	for _, s := range Statuses() {
		known = append(known, string(s))
	}

	return &listing.Listing[catalog.Client]{
		Table: func(v *fsm.View) fsm.Table[catalog.Client] { return v.Clients },
		Meta:  func(c *catalog.Client) *fsm.Meta { return &c.Meta },
		Sort:  "status,backed_up_at",
		Filters: []listing.Filter[catalog.Client]{
			{
				Name:    "status",
				Summary: "Status of the protection",
				Known:   known,
				Has:     func(c *catalog.Client, key string) bool { return string(byID[c.ID].Status) == key },
			},
		},
		Orders: []listing.Order[catalog.Client]{
			listing.ByNumber("status", func(c *catalog.Client) int64 { return int64(byID[c.ID].Status.Rank()) }),
			listing.ByName("client", func(c *catalog.Client) string { return c.Name }),
			listing.ByTime("backed_up_at", "", func(c *catalog.Client) fsm.Time { return byID[c.ID].BackedUpAt }),
			listing.ByTime("newest_backup_at", "", func(c *catalog.Client) fsm.Time {
				return byID[c.ID].newestBackupAt(in)
			}),
		},
	}
}
