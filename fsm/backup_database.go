package fsm

import "time"

// A copy of a database's files may take hours, but its log must be stored every few minutes. So these are separate
// backups of one task, which run side by side.

// CopyPause keeps a frequent task from reading a server without end when its copies fail.
const CopyPause = time.Hour

// DatabasePart says what a backup reads of a database. It is "" for other sources, and until that is known.
type DatabasePart string

// The parts. Each backup restores alone, because it takes the rest from an earlier one.
const (
	LogPart  DatabasePart = "log"  // only the new log
	CopyPart DatabasePart = "copy" // the files too; other backups store the log meanwhile
	// FirstCopyPart begins a history. Nothing can be restored until it ends, so it has no backups beside it.
	FirstCopyPart DatabasePart = "first-copy"
)

// PartFor returns the part for a new backup of a task.
func (t *Tables) PartFor(task *Task, level Level) DatabasePart {
	isDatabase := task.Source.Is(PostgresSource) && !t.ReplaysBefore(16)

	switch {
	case !isDatabase || t.Backups.Count("good", task.ID) == 0:
		return ""
	case level == Full:
		return CopyPart
	}

	return LogPart
}

// IsCopy reports whether the backup reads the files of a database.
func (p DatabasePart) IsCopy() bool { return p == CopyPart || p == FirstCopyPart }

// BlockingBackup returns an unfinished backup of a task beside which no backup of a part may be queued, or nil.
func (t *Tables) BlockingBackup(task string, part DatabasePart) *Backup {
	for b := range t.Backups.By("open", task) {
		isPair := part == LogPart && b.Part == CopyPart || part == CopyPart && b.Part == LogPart
		if !isPair {
			return b
		}
	}

	return nil
}

// ScheduledLevel returns the level for the next slot of a task. During a copy, a slot stores only the log.
func (t *Tables) ScheduledLevel(task *Task) Level {
	if task.Level == Full && t.OpenCopy(task.ID) != nil {
		return Incremental
	}
	return task.Level
}

// OpenCopy returns the unfinished copy of a task's database, or nil.
func (t *Tables) OpenCopy(task string) *Backup {
	for b := range t.Backups.By("open", task) {
		if b.Part.IsCopy() {
			return b
		}
	}

	return nil
}

// WaitsForOwnTask reports whether a running backup of its task keeps a backup from starting.
func (t *Tables) WaitsForOwnTask(b *Backup) bool {
	for other := range t.Backups.By("open", b.Task) {
		goesBeside := b.Part == LogPart && other.Part == CopyPart
		if other.Status.Live() && !goesBeside {
			return true
		}
	}

	return false
}

// LastCopy returns the copy of a task's database that has ended last, or nil.
func (t *Tables) LastCopy(task string) (last *Backup) {
	for b := range t.Backups.By("task", task) {
		if b.Part.IsCopy() && b.FinishedAt > ValueOf(last).FinishedAt {
			last = b
		}
	}

	return last
}

// IsFailedCopy reports whether a backup should have copied a database, and has ended without that.
func (b *Backup) IsFailedCopy() bool {
	hasNoResult := b.Status == Failed || b.Status == Cancelled
	return b.Part.IsCopy() && (hasNoResult || ValueOf(b.Cursor).NeedsCopy)
}

// UsedSlots returns the number of runs that a node has.
func (t *Tables) UsedSlots(node string) int {
	return t.Backups.Count("active", node) + t.Jobs.Count("active", node)
}

// HasLogSlot reports whether a node may begin a further backup of a log. It has as many slots again for those, so that
// they don't wait for a night's backups. assigned counts those that the state doesn't have yet.
func (t *Tables) HasLogSlot(n *Node, assigned int) bool {
	for _, status := range []Status{Assigned, Running} {
		for b := range t.Backups.By("log", string(status)) {
			if b.Node == n.ID {
				assigned++
			}
		}
	}

	return assigned < n.Slots
}
