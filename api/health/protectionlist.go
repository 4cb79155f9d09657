package health

import (
	"iter"
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// ClientProtection says how well a client is protected.
type ClientProtection struct {
	// Id of the client
	ID string `json:"id"`

	// Name of the client
	Client string `json:"client"`

	// cluster, or the name of the SEP sesam server that reports the client's backups
	Origin string `json:"origin,omitempty"`

	Labels map[string]string `json:"labels,omitempty"`

	// Bytes that its repository takes on a storage
	Used int64 `json:"used,omitempty"`

	// unprotected: no backup can be restored. overdue: the newest good backup is too old. at_risk:
	// a backup exists, but other evidence is missing. unscheduled: nothing starts the next backup.
	// new: there never was a backup, and the first is not due yet. retired: the machine is gone, and
	// its backups can be restored. protected
	Status string `json:"status"`

	// Description of the problem, as a sentence; empty if the client is protected
	Reason string `json:"reason"`

	// All evidence that is missing; absent if the client is protected
	Missing []Gap `json:"missing,omitempty"`

	// End of the newest good backup. With several tasks, the one that is furthest behind counts.
	// Null if a task has none
	BackedUpAt *time.Time `json:"backed_up_at"`

	// Time by which the next good backup must have ended; null without a limit
	TooOldAt *time.Time `json:"too_old_at"`

	// Number of storages from which the newest backups could be restored now
	Copies int `json:"copies"`

	// Number of storages that should hold the data; 0 for a client of a server, whose copies are unknown
	CopiesWanted int `json:"copies_wanted"`

	// End of the last successful restore drill. With several tasks, the oldest counts. Null if a
	// task has none
	DrilledAt *time.Time `json:"drilled_at"`

	// The tasks of the client, also disabled ones
	Tasks []TaskProtection `json:"tasks"`

	// Id of the client's repository, if its quota is too small
	OverQuota string `json:"over_quota,omitempty"`

	// End of the newest good backup of any task
	NewestBackupAt *time.Time `json:"newest_backup_at,omitempty"`

	// Set if the last backup of a task failed; the newest one
	Failure *BackupFailure `json:"failure,omitempty"`
}

// TaskProtection says how well a task protects its client.
type TaskProtection struct {
	// Id of the task
	ID string `json:"id,omitempty"`

	// Name of the task
	Task string `json:"task"`

	// For a task of a SEP sesam server: id of its suspicious backup, until that is accepted
	Suspicious string `json:"suspicious_backup,omitempty"`

	// As for clients
	Status string `json:"status"`

	// End of the newest good backup; null if there is none
	BackedUpAt *time.Time `json:"backed_up_at"`

	// Time at which this backup becomes too old; null without a limit
	TooOldAt *time.Time `json:"too_old_at"`

	// End of the last successful restore drill; null if there is none
	DrilledAt *time.Time `json:"drilled_at"`
}

// Show returns the protection of a client as the API shows it.
func (p *JudgedClient) Show(in ProtectionInput) ClientProtection {
	out := ClientProtection{
		ID:           p.Client.ID,
		Client:       p.Client.Name,
		Origin:       p.Origin(in.View),
		Labels:       p.Client.Labels,
		Status:       string(p.Status),
		Reason:       p.Reason,
		Missing:      p.Missing,
		BackedUpAt:   model.TimeOrNil(p.BackedUpAt),
		Copies:       p.Copies,
		CopiesWanted: p.WantedCopies,
		Tasks:        []TaskProtection{},
	}

	out.NewestBackupAt = model.TimeOrNil(p.newestBackupAt(in))
	out.Failure = p.LastFailure(in.Last)
	out.Used = usedByClient(in.View, p.Client)
	if p.QuotaFull {
		out.OverQuota = p.Client.Repository
	}

	for i := range p.Tasks {
		t := &p.Tasks[i]
		one := TaskProtection{
			ID:         t.ID,
			Task:       t.Name,
			Status:     string(t.Status),
			BackedUpAt: model.TimeOrNil(t.BackedUpAt()),
			TooOldAt:   model.TimeOrNil(t.TooOldAt),
			DrilledAt:  model.TimeOrNil(t.DrilledAt),
			Suspicious: suspiciousOnServer(in.View, t.Remote),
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

// ProtectionListing lists clients by their protection. judged is from [JudgeByClient].
func ProtectionListing(in ProtectionInput, judged map[*fsm.Client]*JudgedClient) *listing.Listing[fsm.Client] {
	var known []string
	for _, s := range ProtectionStatuses() {
		known = append(known, string(s))
	}

	return &listing.Listing[fsm.Client]{
		Table:       func(v *fsm.View) table.Table[fsm.Client] { return v.Clients },
		Meta:        func(c *fsm.Client) *table.Meta { return &c.Meta },
		DefaultSort: "status,backed_up_at",
		RemoteRows: func(*fsm.View) iter.Seq[*fsm.Client] {
			return func(yield func(*fsm.Client) bool) {
				for _, c := range judged {
					if c.Remote != nil && !yield(c.Client) {
						return
					}
				}
			}
		},
		Filters: []listing.Filter[fsm.Client]{
			{
				Name:          "status",
				Summary:       "Status of the protection",
				AllowedValues: known,
				Has:           func(c *fsm.Client, key string) bool { return string(judged[c].Status) == key },
			},
			{
				Name:    "label",
				Summary: model.LabelSummary,
				Groups:  model.GroupLabels,
				Has:     func(c *fsm.Client, key string) bool { return model.HasLabel(c.Labels, key) },
			},
		},
		Orders: []listing.Order[fsm.Client]{
			listing.ByNumber("status", func(c *fsm.Client) int64 { return int64(judged[c].Status.Rank()) }),
			listing.ByName("client", func(c *fsm.Client) string { return c.Name }),
			listing.ByName("origin", func(c *fsm.Client) string { return judged[c].Origin(in.View) }),
			listing.ByComputedNumber("used", usedByClient),
			listing.ByTime("backed_up_at", "", func(c *fsm.Client) table.Time { return judged[c].BackedUpAt }),
			listing.ByTime("newest_backup_at", "", func(c *fsm.Client) table.Time {
				return judged[c].newestBackupAt(in)
			}),
		},
	}
}

// Summary counts clients by status.
type Summary map[ProtectionStatus]int

// CountProtection returns the number of clients with each status.
func CountProtection(all []JudgedClient) Summary {
	out := make(Summary)
	for _, s := range ProtectionStatuses() {
		out[s] = 0
	}

	for i := range all {
		out[all[i].Status]++
	}

	return out
}

func usedByClient(v *fsm.View, c *fsm.Client) int64 {
	if r, ok := v.Repositories.Get(c.Repository); ok {
		return UsedBytes(v, r)
	}
	return 0
}
