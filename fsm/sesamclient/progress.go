package sesamclient

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/bytesize"
)

// retryPause is the time after which a step is repeated whose server has not answered.
const retryPause = 15 * time.Second

// Settle returns a move with the result of its job, and with all else that has happened. It returns nil if nothing has.
func Settle(t *fsm.Tables, old *fsm.ClientMove, now table.Time) *fsm.ClientMove {
	j, hasJob := t.Jobs.Get(old.Job)
	if hasJob && !j.Status.Ended() {
		return nil
	}

	m, changed := old.Clone(), old.Job != ""
	if hasJob && m.Step.Do != "" {
		recordJob(t, m, j, now)
	}

	m.Job, m.Step = "", fsm.MoveStep{}
	for i, task := range m.Tasks { // a schedule or a person may have repeated a failed backup
		full := fsm.ValueOf(fsm.ValueOf(taskAt(t, m, m.To, task.Name)).Runs).Full
		hasFailed := task.Error != "" && !task.BackedUp
		if hasFailed && full.At > task.Since && task.IsPlausible(full.Bytes) {
			m.Tasks[i].AcceptBackup()
			changed = true
		}
	}

	if isReadyToSwitch(t, m) {
		m.Error, changed = laterChanges(t, m), true
		if m.Error == "" {
			m.Switched, m.Objects = true, nil
			m.To.Stopped = nil
		}
	}

	m.Done = m.Switched && len(stepsLeft(t, m)) == 0 && len(Failures(t, m)) == 0
	if !changed && m.Done == old.Done {
		return nil
	}

	return m
}

// isReadyToSwitch reports whether the target has all events, and a living source was asked to stop its tasks.
func isReadyToSwitch(t *fsm.Tables, m *fsm.ClientMove) bool {
	needsSource := func(s fsm.MoveStep) bool { return !m.Rescue && s.Server == m.From && IsReached(t, m.From) }
	isUnscheduled := func(task fsm.MovedTask) bool { return !task.Scheduled }

	return m.Defined && !m.Switched && m.Error == "" && !slices.ContainsFunc(m.Tasks, isUnscheduled) &&
		!slices.ContainsFunc(stepsLeft(t, m), needsSource)
}

// laterChanges names what the source has got since it was copied, or returns "". The last stop has read it anew.
func laterChanges(t *fsm.Tables, m *fsm.ClientMove) string {
	client, ok := t.RemoteObject(m.From, fsm.ServerClient, m.Client)
	if !ok || m.Rescue || client.IsLost() || !client.Facts.Enabled {
		return ""
	}

	s, _ := t.Servers.Get(m.From)
	d := NewInventory(t, s).Define(client)
	for _, task := range d.Of(fsm.ServerTask) {
		switch copied := m.Task(task.Name); {
		case copied == nil && task.Enabled && len(d.EventsOf(task.Name)) > 0:
			return fmt.Sprintf("%s has the new task %s, which a repeated move copies", t.NodeName(s.ID), task.Name)
		case copied != nil && !bytes.Equal(copied.Digest, digestOf(d, task.Name)):
			return fmt.Sprintf("task %s, its events or its denials were changed on %s; a repeated move copies them",
				task.Name, t.NodeName(s.ID))
		}
	}

	return ""
}

func recordJob(t *fsm.Tables, m *fsm.ClientMove, j *fsm.Job, now table.Time) {
	m.Silence = ""

	switch {
	case j.Status == fsm.Succeeded, j.Status == fsm.Warning && m.Step.Do != fsm.StopTask:
		recordSuccess(t, m, j, now)
	case j.Answered || j.Status == fsm.Cancelled && WhyUnwritable(t, j.Server) == "":
		RecordFailure(m, m.Step, cmp.Or(j.Error, string(j.Status)))
	default:
		m.Silence, m.RetryAt = j.Error, now.Add(retryPause)
	}
}

func recordSuccess(t *fsm.Tables, m *fsm.ClientMove, j *fsm.Job, now table.Time) {
	switch step := m.Step; step.Do {
	case fsm.DefineClient:
		m.Defined, m.Warning = true, j.Error
		client, ok := t.RemoteObject(step.Server, fsm.ServerClient, m.Client)
		if ok && !client.IsLost() {
			m.To.Remote = client.Remote // the server may have chosen an id of its own
		}

		for i := 0; i < len(m.Tasks) && m.Rescue; i++ {
			confirmStarts(t, m, &m.Tasks[i]) // otherwise the task gets a step of its own
		}
	case fsm.BackUpTask:
		recordFirstBackup(m.Task(step.Task), j)
	case fsm.ScheduleTask:
		if why := confirmStarts(t, m, m.Task(step.Task)); why != "" {
			RecordFailure(m, step, why)
		}
	case fsm.StopTask:
		place := m.Place(step.Server)
		place.Stopped = fsm.WithEntry(place.Stopped, step.Task, afterRuns(taskAt(t, m, *place, step.Task), now))
	}
}

func recordFirstBackup(task *fsm.MovedTask, j *fsm.Job) {
	if task.IsPlausible(j.Stats.Bytes) {
		task.AcceptBackup()
		return
	}

	task.SmallSaveset = j.Snapshot
	task.Error = fmt.Sprintf("it has %s instead of the usual %s",
		bytesize.Format(j.Stats.Bytes), bytesize.Format(task.UsualBytes))
}

// RecordFailure lets a step wait until a person repeats the command.
func RecordFailure(m *fsm.ClientMove, step fsm.MoveStep, why string) {
	switch step.Do {
	case fsm.DefineClient:
		m.Error = why
	case fsm.StopTask:
		place := m.Place(step.Server)
		place.Errors = fsm.WithEntry(place.Errors, step.Task, why)
	default:
		m.Task(step.Task).Error = why
	}
}

// The statuses of a move.
const (
	Running = "running"
	Waiting = "waiting" // for a server, or for a change there
	Failed  = "failed"
	Moved   = "moved" // only the tasks of an unreachable server are left to stop
	Done    = "done"
)

var stepTexts = map[fsm.MoveAction]string{
	fsm.DefineClient: "creating the client",
	fsm.BackUpTask:   "backing up ",
	fsm.ScheduleTask: "scheduling ",
	fsm.StopTask:     "stopping ",
}

// StatusOf returns the status of a move, and says what it does or waits for.
func StatusOf(t *fsm.Tables, m *fsm.ClientMove) (status, detail string) {
	next, failures := NextOf(t, m), Failures(t, m)
	isReached := func(step fsm.MoveStep) bool { return IsReached(t, step.Server) }
	describe := func(s fsm.MoveStep) string {
		if s.Do == fsm.ScheduleTask && m.Task(s.Task).StartsOutside && len(m.Task(s.Task).Starts) == 0 {
			return "checking " + s.Task + " on " + t.NodeName(s.Server)
		}
		return stepTexts[s.Do] + s.Task + " on " + t.NodeName(s.Server)
	}

	switch {
	case m.Done:
		return Done, strings.Join(fsm.Without([]string{m.Warning, reminderOf(t, m)}, []string{""}), "; ")
	case m.Step.Do != "" && WhyUnwritable(t, m.Step.Server) == "" && m.Silence == "":
		return Running, describe(m.Step)
	case next.Do != "" && m.Silence != "":
		return Waiting, describe(next.MoveStep) + " is tried again: " + m.Silence
	case next.Do != "":
		return Running, "waiting for its turn on " + t.NodeName(next.Server)
	case len(failures) > 0:
		return Failed, strings.Join(failures, "; ")
	case next.Wait == "":
		return Running, "finishing"
	case m.HasArrived() && !slices.ContainsFunc(stepsLeft(t, m), isReached):
		return Moved, next.Wait + "; its tasks stop when it is back"
	}

	return Waiting, next.Wait
}

// HostCommand returns the line that makes a client's host admit a server.
func HostCommand(t *fsm.Tables, server string) string {
	s, _ := t.Servers.Get(server)
	host := strings.TrimPrefix(fsm.ValueOf(s).Address, "https://")
	if colon := strings.LastIndex(host, ":"); colon >= 0 {
		host = host[:colon]
	}

	for m := range t.RemoteObjects.By("place", fsm.ServerKindKey(server, fsm.ServerClient)) {
		if m.Remote == fsm.ServerItself {
			host = m.Name
		}
	}

	return "sm_setup set_client " + host
}
