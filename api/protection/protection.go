package protection

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/api/copies"
	"bcm/api/stats"
	"bcm/fsm"
	"bcm/fsm/catalog"
)

// Status says how well a client or a task is protected.
type Status string

// The statuses, worst first.
const (
	Unprotected Status = "unprotected" // no backup can be restored
	Overdue     Status = "overdue"     // the newest good backup is too old
	AtRisk      Status = "at_risk"     // copies are missing, or the last restore drill failed
	Unscheduled Status = "unscheduled" // nothing starts the next backup
	New         Status = "new"         // the first backup is not due yet
	Protected   Status = "protected"
)

// Statuses returns all statuses, worst first.
func Statuses() []Status {
	return []Status{Unprotected, Overdue, AtRisk, Unscheduled, New, Protected}
}

// Rank returns the position of a status in [Statuses].
func (s Status) Rank() int { return slices.Index(Statuses(), s) }

// NeedsNoAction reports whether the status is Protected or New.
func (s Status) NeedsNoAction() bool { return s == Protected || s == New }

// Client is the protection of a client.
type Client struct {
	Client *catalog.Client
	Status Status
	Reason string // a sentence; "" if there is nothing to do
	// BackedUpAt is the end of the newest good backup. With several tasks, the one that is furthest
	// behind counts. It is 0 if a task has none.
	BackedUpAt   fsm.Time
	Tasks        []Task // enabled tasks, by name
	Copies       int    // storages that are online and have a current copy
	WantedCopies int    // storages that should have one
	QuotaFull    bool   // new backups don't fit into the quota
}

// Task says how well a task protects its client.
type Task struct {
	Task   *catalog.Task
	Status Status
	Reason string
	Newest *catalog.Backup // newest backup that can be restored; nil if there is none
	// TooOldAt is the time at which the newest backup becomes too old, or the first one overdue.
	// It is 0 if neither the task nor its schedule sets a limit.
	TooOldAt  fsm.Time
	DrilledAt fsm.Time // end of the last successful restore drill
}

// BackedUpAt returns the end of the newest good backup, or 0 if there is none.
func (t *Task) BackedUpAt() fsm.Time {
	if t.Newest == nil {
		return 0
	}
	return t.Newest.FinishedAt
}

// Input is what the protection is computed from.
type Input struct {
	View *fsm.View
	Now  time.Time
	Last stats.Last
	Sees func(row any) bool // whether the user may see a client or a task; nil shows all
}

// evaluator computes the protection of clients. It reads each schedule once.
type evaluator struct {
	Input
	limits  map[string]*ageLimit // by the id of the schedule
	damaged map[string]bool      // ids of backups in which a verification found damage
}

// Of returns the protection of all clients of the cluster. Clients that only SEP sesam servers have
// are not included.
func Of(in Input) []Client {
	v := in.View
	e := &evaluator{
		Input:   in,
		limits:  make(map[string]*ageLimit),
		damaged: make(map[string]bool),
	}

	for _, job := range in.Last.Verified {
		for _, b := range stats.DamagedBackups(v, job) {
			e.damaged[b.ID] = true
		}
	}

	all := make([]Client, 0, v.Clients.Len())
	for c := range v.Clients.All() {
		if in.Sees == nil || in.Sees(c) {
			all = append(all, e.evaluateClient(c))
		}
	}

	return all
}

func (e *evaluator) evaluateClient(c *catalog.Client) Client {
	out := Client{
		Client:       c,
		Status:       Protected,
		WantedCopies: c.WantedCopies(),
	}
	if r, ok := e.View.Repositories.Get(c.Repository); ok {
		out.QuotaFull = copies.QuotaFull(e.View, r)
	}
	if e.View.LastBackupDeletedAt(c.ID) != 0 {
		out.worsen(Unprotected, "All its backups were deleted.")
	}

	disabled := ""
	for t := range e.View.Tasks.By("client", c.ID) {
		if e.Sees != nil && !e.Sees(t) {
			continue
		}

		if !t.Enabled {
			disabled = t.Name
			continue
		}

		task := e.evaluateTask(t)
		out.Tasks = append(out.Tasks, task)
		out.worsen(task.Status, task.Reason)
	}

	slices.SortFunc(out.Tasks, func(a, b Task) int { return strings.Compare(a.Task.Name, b.Task.Name) })
	if len(out.Tasks) == 0 {
		e.evaluateWithoutTask(&out, disabled)
	} else {
		oldest := slices.MinFunc(out.Tasks, func(a, b Task) int { return cmp.Compare(a.BackedUpAt(), b.BackedUpAt()) })
		out.BackedUpAt = oldest.BackedUpAt()
	}

	r, ok := e.View.Repositories.Get(c.Repository)
	if ok && r.HasData {
		e.countCopies(&out, r)
	}

	return out
}

// worsen sets a status and its reason if the status is worse than the present one.
func (c *Client) worsen(s Status, reason string) {
	if s.Rank() < c.Status.Rank() {
		c.Status, c.Reason = s, reason
	}
}

// evaluateWithoutTask judges a client that no enabled task backs up. disabled is the name of a
// disabled one.
func (e *evaluator) evaluateWithoutTask(c *Client, disabled string) {
	reason := "No task backs it up"
	if disabled != "" {
		reason += ", because " + disabled + " is disabled"
	}

	for b := range e.View.Backups.By("restorable", c.Client.ID) {
		if !e.damaged[b.ID] && !e.View.IsBackupLost(b) {
			c.BackedUpAt = max(c.BackedUpAt, b.FinishedAt)
		}
	}

	if c.BackedUpAt == 0 {
		c.worsen(Unprotected, reason+".")
		return
	}

	c.worsen(Unscheduled, reason+". Its newest backup is from "+FormatTime(c.BackedUpAt)+".")
}

// evaluateTask judges an enabled task.
func (e *evaluator) evaluateTask(t *catalog.Task) Task {
	out := Task{
		Task:   t,
		Status: Protected,
		Newest: e.newestGoodBackup(t),
	}

	key := stats.Task{Client: t.Client, ID: t.ID}
	out.DrilledAt = e.Last.DrillSucceeded[key]
	from := t.CreatedAt
	if out.Newest != nil {
		from = out.Newest.FinishedAt
	}

	out.TooOldAt = e.tooOldAt(t, from)
	late := out.TooOldAt != 0 && out.TooOldAt <= fsm.At(e.Now)
	drill := e.Last.Drills[key]
	switch {
	case out.Newest == nil && out.TooOldAt == 0:
		out.Status = Unprotected
		out.Reason = t.Name + " has no backup yet, and no schedule starts it."
	case out.Newest == nil && late:
		out.Status = Unprotected
		out.Reason = fmt.Sprintf("%s has no backup that can be restored. One was due by %s.",
			t.Name, FormatTime(out.TooOldAt))
	case out.Newest == nil && e.Last.Backups[t.ID] != nil && e.Last.Backups[t.ID].Status == fsm.Failed:
		out.Status = Unprotected
		out.Reason = fmt.Sprintf("%s has no backup yet: the last attempt failed at %s.",
			t.Name, FormatTime(e.Last.Backups[t.ID].FinishedAt))
	case out.Newest == nil:
		out.Status = New
		out.Reason = fmt.Sprintf("The first backup of %s is due by %s.", t.Name, FormatTime(out.TooOldAt))
	case late:
		out.Status = Overdue
		out.Reason = fmt.Sprintf("The newest good backup of %s is from %s. A newer one was due by %s.",
			t.Name, FormatTime(from), FormatTime(out.TooOldAt))
	case drill != nil && drill.Status == fsm.Failed:
		out.Status = AtRisk
		out.Reason = "The last restore drill of " + t.Name + " failed."
	case out.TooOldAt == 0:
		out.Status = Unscheduled
		out.Reason = "No schedule starts " + t.Name + "."
	}

	return out
}

// newestGoodBackup returns the newest backup of a task that is neither lost nor damaged, or nil.
func (e *evaluator) newestGoodBackup(t *catalog.Task) *catalog.Backup {
	b := e.Last.NewestGood[t.ID]
	if b == nil {
		return nil
	}
	if !e.damaged[b.ID] && !e.View.IsBackupLost(b) {
		return b
	}

	for _, older := range e.View.GoodBackups(t.ID) { // without lost ones
		if !e.damaged[older.ID] {
			return older
		}
	}

	return nil
}

// FormatTime formats a time for a text. The console and notifications recognise this form and
// convert it to the reader's time zone, which needs the date.
func FormatTime(t fsm.Time) string { return t.Time().UTC().Format("2006-01-02 15:04 UTC") }
