package sesamclient

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Next is what a move can do now.
type Next struct {
	fsm.MoveStep        // empty if no job can start
	Wait         string // the reason why another step can't start
}

// NextOf returns the next step of a move. A task that has failed doesn't hold up the others.
func NextOf(t *fsm.Tables, m *fsm.ClientMove) (next Next) {
	for _, step := range stepsLeft(t, m) {
		why := WhyUnwritable(t, step.Server)
		if why == "" && step.Do == fsm.StopTask {
			why = whyNeeded(t, m, step)
		}
		if why == "" {
			return Next{MoveStep: step}
		}

		next.Wait = cmp.Or(next.Wait, why)
	}

	return next
}

// stepsLeft returns the next steps of each task.
func stepsLeft(t *fsm.Tables, m *fsm.ClientMove) (all []fsm.MoveStep) {
	if m.Error != "" || m.Done {
		return nil
	}
	if !m.Defined {
		return []fsm.MoveStep{{Do: fsm.DefineClient, Server: m.To.Server}}
	}

	for _, task := range m.Tasks {
		switch {
		case task.Error != "":
		case !task.BackedUp:
			all = append(all, fsm.MoveStep{Do: fsm.BackUpTask, Server: m.To.Server, Task: task.Name})
		case !task.Scheduled:
			all = append(all, fsm.MoveStep{Do: fsm.ScheduleTask, Server: m.To.Server, Task: task.Name})
		default:
			for _, place := range m.Former {
				if place.Errors[task.Name] == "" && owesStop(t, m, place, task.Name) {
					all = append(all, fsm.MoveStep{Do: fsm.StopTask, Server: place.Server, Task: task.Name})
				}
			}
		}
	}

	return all
}

func owesStop(t *fsm.Tables, m *fsm.ClientMove, place fsm.ClientPlace, task string) bool {
	old := fsm.ValueOf(taskAt(t, m, place, task))
	startsNothing := len(old.Schedules) == 0 && !m.Task(task).StartsOutside
	isHarmless := place.Errors[task] != "" && startsNothing

	return place.Stopped[task] == 0 && (!IsReached(t, place.Server) || old.Facts.Enabled && !isHarmless)
}

// whyNeeded says why an old task must run on, although the new one has had its backup. That may have been weeks ago.
func whyNeeded(t *fsm.Tables, m *fsm.ClientMove, stop fsm.MoveStep) string {
	target, _ := t.Servers.Get(m.To.Server)
	old, task := taskAt(t, m, *m.Place(stop.Server), stop.Task), taskAt(t, m, m.To, stop.Task)

	switch name := t.NodeName(target.ID); {
	case !target.Reachable():
		return name + " is not reached"
	case IsRemoved(target, m.To.NameOf(stop.Task), fsm.ValueOf(task).Facts.Enabled):
	case task == nil || !task.Facts.Enabled || IsScheduled(t, old) && !IsScheduled(t, task):
		return fmt.Sprintf("%s is not scheduled on %s, so the old task runs on", stop.Task, name)
	case fsm.ValueOf(task.Runs).Full.IsSuspicious(target.Accepted[task.Name]):
		return fmt.Sprintf("the full backup of %s on %s is suspiciously small; see bcm protection list",
			stop.Task, name)
	}

	return ""
}

// taskAt returns a task of the moved client on one server, or nil.
func taskAt(t *fsm.Tables, m *fsm.ClientMove, place fsm.ClientPlace, name string) *fsm.RemoteObject {
	client, _ := t.RemoteObject(place.Server, fsm.ServerClient, m.Client)
	task, ok := t.RemoteObject(place.Server, fsm.ServerTask, place.NameOf(name))
	if !ok || task.Parent != m.Client || client == nil || client.IsLost() || client.Remote != place.Remote {
		return nil
	}

	return task
}

// afterRuns returns now, or a time after the known runs of a task if its server's clock is ahead. The task may be nil.
func afterRuns(task *fsm.RemoteObject, now table.Time) table.Time {
	runs := fsm.ValueOf(fsm.ValueOf(task).Runs)
	return max(now, runs.LastAt+1, runs.UnfinishedSince+1)
}

// Failures returns the errors of a move that wait for a person.
func Failures(t *fsm.Tables, m *fsm.ClientMove) (all []string) {
	if m.Error != "" {
		return []string{m.Error}
	}

	for _, task := range m.Tasks {
		what := "the full backup of " + task.Name + " has failed: "
		if task.BackedUp {
			what = task.Name + " could not be scheduled: "
		}
		if task.SmallSaveset != "" {
			what = "the full backup of " + task.Name + " is too small: "
		}
		if task.Error != "" {
			all = append(all, what+task.Error)
		}

		for _, place := range m.Former {
			why := place.Errors[task.Name]
			if why != "" && !m.Done && owesStop(t, m, place, task.Name) {
				all = append(all, fmt.Sprintf("%s still runs on %s too: %s", task.Name, t.NodeName(place.Server), why))
			}
		}
	}

	return all
}

// StillRunning returns the moved tasks that a former server starts, although the move will not stop them by itself.
func StillRunning(t *fsm.Tables, m *fsm.ClientMove, server string) (tasks []string) {
	place := m.Place(server)
	if place == nil || server == m.To.Server {
		return nil
	}

	for _, task := range m.Tasks {
		old, stopped := taskAt(t, m, *place, task.Name), place.Stopped[task.Name]
		isGivenUp := m.Done || stopped != 0 || place.Errors[task.Name] != "" || WhyUnwritable(t, server) != ""
		isStarted := IsScheduled(t, old) || task.StartsOutside && fsm.ValueOf(old).Facts.Enabled
		if task.Scheduled && isGivenUp && isStarted || stopped != 0 && hasStartedSince(t, old, stopped) {
			tasks = append(tasks, place.NameOf(task.Name))
		}
	}

	return tasks
}

// hasStartedSince finds out whether a server starts a task although it shows it as disabled.
func hasStartedSince(t *fsm.Tables, task *fsm.RemoteObject, since table.Time) bool {
	isLater := func(result *fsm.RemoteObject) bool { return result.Parent == task.Name && result.At > since }
	return afterRuns(task, since) > since &&
		slices.ContainsFunc(sesamsync.RemoteObjectsOf(t, task.Server, fsm.ServerResult), isLater)
}

// JobFor returns the job of a step, without its id. It fails if the old task is no longer the one that was copied.
func JobFor(t *fsm.Tables, m *fsm.ClientMove, step fsm.MoveStep) (*fsm.Job, error) {
	j := &fsm.Job{Kind: fsm.ChangeJob, By: m.By, Server: step.Server}
	j.Status, j.Move = fsm.Queued, m.ID
	client := fsm.DefinedObject{Kind: fsm.ServerClient, Name: m.Client, Remote: m.Place(step.Server).Remote}
	task := fsm.DefinedObject{Kind: fsm.ServerTask, Name: m.Place(step.Server).NameOf(step.Task), Parent: m.Client}

	switch progress := m.Task(step.Task); step.Do {
	case fsm.DefineClient:
		j.Objects = slices.DeleteFunc(slices.Clone(m.Objects), func(o fsm.DefinedObject) bool {
			return o.Kind == fsm.ServerEvent && !m.Rescue && m.TaskOn(step.Server, o.Parent) != nil
		})
	case fsm.BackUpTask:
		j.Kind, j.Launch = fsm.LaunchJob, &fsm.Launch{Task: task.Name, Level: fsm.Full, Since: progress.Since}
		if !m.Switched || !IsScheduled(t, taskAt(t, m, m.To, step.Task)) { // a person may have changed its events
			j.Launch.Pool = progress.Pool
		}
	case fsm.ScheduleTask:
		j.Objects = append([]fsm.DefinedObject{client, task}, fsm.Definition{Objects: m.Objects}.EventsOf(task.Name)...)
	case fsm.StopTask:
		s, _ := t.Servers.Get(step.Server)
		row, _ := t.RemoteObject(s.ID, client.Kind, client.Name)
		stop := task
		stop.Do, stop.Doc = fsm.ChangeStep, sesamdoc.Object{"exec": false}.Encode()

		if s.ID == m.From && progress.Digest != nil {
			if d := NewInventory(t, s).Define(row); !bytes.Equal(progress.Digest, digestOf(d, step.Task)) {
				return nil, changedTaskError(d, step.Task)
			}

			known := sesamdoc.Parse(fsm.ValueOf(taskAt(t, m, *m.Place(s.ID), step.Task)).Doc)
			delete(known, "exec")
			task.Doc = known.Encode() // the job looks for changes since the last read
		}

		j.Objects = []fsm.DefinedObject{client, task, stop}
	}

	return j, nil
}

func changedTaskError(d fsm.Definition, task string) error {
	var denied []string
	for _, e := range denialsOf(d, task) {
		denied = append(denied, subjectText(e))
	}

	return fmt.Errorf("its source, events or denials (now: %s) differ from those that were copied; give the new "+
		"client the same, because a repeated move only stops the old task", fsm.JoinOrNone(table.SortedSet(denied)))
}
