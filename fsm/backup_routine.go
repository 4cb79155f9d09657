package fsm

import (
	"slices"
	"time"

	"bcm/fsm/table"
)

// A frequent task makes hundreds of backups a day. Those that simply work, and the jobs that copy and delete them,
// are routine: lists can leave them out, their audit rows displace no others, and their rows are dropped early.

// RoutineBatch is how many backups a task needs to be frequent, and how many of them its retention deletes at once.
const RoutineBatch = 12

const maxFrequentInterval = 30 * time.Minute

// IsFrequentAt returns [Task.Frequent] for a task whose next slot has come. A pause doesn't change the answer: the
// task stays frequent until two slots in a row are far apart.
func (t *Tables) IsFrequentAt(task *Task, slot table.Time) bool {
	if t.ReplaysBefore(15) || t.Backups.Count("task", task.ID) < RoutineBatch {
		return false
	}
	if slot.Sub(task.LastSlot) <= maxFrequentInterval {
		return true
	}

	return task.Frequent && slices.ContainsFunc(slices.Collect(t.Backups.By("task", task.ID)), func(b *Backup) bool {
		return b.Slot < task.LastSlot && task.LastSlot.Sub(b.Slot) <= maxFrequentInterval
	})
}

// IsRoutineBackup reports whether the schedule of a frequent task has started a backup, and nothing has gone wrong.
func (t *Tables) IsRoutineBackup(b *Backup) bool {
	task, ok := t.Tasks.Get(b.Task)
	return ok && task.Frequent && b.Slot != 0 && isUneventful(b.Result(), b.Attempt) &&
		b.BackupProtection == BackupProtection{}
}

// IsRoutineJob is like [Tables.IsRoutineBackup], for the jobs that follow such backups.
func (t *Tables) IsRoutineJob(j *Job) bool {
	isUpdate := j.Kind == CopyJob && j.By == "plan:copy" && j.CopyPayload == CopyPayload{}

	return (isUpdate || j.Kind == ForgetJob) && isUneventful(j.Status, j.Attempt) && t.HasFrequentTask(j.Repository)
}

func isUneventful(s Status, attempt int32) bool {
	return attempt <= 1 && (s == Queued || s.Live() || s == Succeeded)
}

// HasFrequentTask reports whether a frequent task writes to a repository, or to the one of a volume.
func (t *Tables) HasFrequentTask(repository string) bool {
	for c := range t.Clients.By("repository", t.WholeRepository(repository)) {
		for task := range t.Tasks.By("client", c.ID) {
			if task.Frequent {
				return true
			}
		}
	}

	return false
}

func (t *Tables) isRoutine(e *Event) bool {
	switch o := e.Object; o.Noun {
	case TaskSchema.Name: // the row of a slot names the task
		task, ok := t.Tasks.Get(o.ID)
		return ok && task.Frequent && e.Action == "backup.create" && e.Result == ""
	case BackupSchema.Name:
		b, ok := t.Backups.Get(o.ID)
		return ok && t.IsRoutineBackup(b)
	case JobSchema.Name:
		j, ok := t.Jobs.Get(o.ID)
		return ok && t.IsRoutineJob(j)
	}

	return false
}
