package sesamclient

import (
	"maps"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/table"
)

// A move continues from the earlier one of its client.

// IsGivenUp reports whether a moved task was disabled or deleted on its new server. A repeated move leaves it out.
func IsGivenUp(t *fsm.Tables, m *fsm.ClientMove, task string) bool {
	return m.Switched && !fsm.ValueOf(taskAt(t, m, m.To, task)).Facts.Enabled && task != m.Step.Task
}

// resume lets a move whose target has all definitions try its failed steps again, and stop tasks that run again.
func (p *Plan) resume(old *fsm.ClientMove) {
	t, now := p.to.t, p.now
	m := old.Clone()
	m.Done, m.Error = false, ""
	m.Choices = table.SortedSet(slices.Clone(p.Choices))
	p.Move = m

	p.checkStoppedTasks()
	m.Tasks = slices.DeleteFunc(m.Tasks, func(task fsm.MovedTask) bool { return IsGivenUp(t, m, task.Name) })

	for i, task := range m.Tasks {
		m.Tasks[i].Error = ""
		if task.SmallSaveset != "" { // it needs another backup
			m.Tasks[i].SmallSaveset = ""
			m.Tasks[i].Since = afterRuns(taskAt(t, m, m.To, task.Name), now)
		}
		if fsm.ValueOf(m.Place(m.From)).Errors[task.Name] != "" {
			m.Tasks[i].Digest = nil // the person has seen that it differs
		}
	}

	for i, place := range m.Former {
		m.Former[i].Errors, m.Former[i].Stopped = nil, make(map[string]table.Time)
		for _, task := range m.Tasks {
			there := taskAt(t, m, place, task.Name)
			if there != nil && !there.Facts.Enabled {
				m.Former[i].Stopped[task.Name] = afterRuns(there, now)
			}
		}
	}
}

// checkStoppedTasks blocks a repeated move that would end with a task that no server runs. An older image of the target
// has that effect.
func (p *Plan) checkStoppedTasks() {
	t, m := p.to.t, p.Move
	for _, task := range m.Tasks {
		name := m.To.NameOf(task.Name)
		runsThere := func(place fsm.ClientPlace) bool { return IsScheduled(t, taskAt(t, m, place, task.Name)) }
		isStopped := IsGivenUp(t, m, task.Name) && !slices.ContainsFunc(m.Former, runsThere)

		if isStopped && !IsRemoved(p.to.server, name, false) && !t.ReplaysBefore(16) {
			p.blockUnless(DropStoppedTasks, "no server runs task %s; enable it with bcm task enable %s/%s",
				name, advice.Quote(p.to.name), name)
		}
	}
}

// awaitedBytesOf returns [Plan.awaitedBytes].
func awaitedBytesOf(old *fsm.ClientMove) map[string]int64 {
	sizes := make(map[string]int64)
	for _, task := range old.Tasks {
		if old.Switched && !task.BackedUp {
			sizes[task.Name] = task.UsualBytes
		}
	}

	return sizes
}

// withNamesOn returns a copy of a move, which may be nil, that knows its tasks by their names on a server.
func withNamesOn(old *fsm.ClientMove, server string) *fsm.ClientMove {
	if old == nil || len(old.Place(server).Names) == 0 {
		return old
	}

	m, names := old.Clone(), old.Place(server).Names
	for _, task := range slices.Sorted(maps.Keys(names)) {
		if progress := m.Task(task); progress != nil {
			progress.Name = names[task]
		}

		m.To = withTaskKnownAs(m.To, task, names[task])
		for i := range m.Former {
			m.Former[i] = withTaskKnownAs(m.Former[i], task, names[task])
		}
	}

	return m
}

func withTaskKnownAs(place fsm.ClientPlace, old, task string) fsm.ClientPlace {
	there, stoppedAt := place.NameOf(old), place.Stopped[old]
	place.Stopped = fsm.WithEntry(fsm.WithEntry(place.Stopped, old, 0), task, stoppedAt)
	place.Names = fsm.WithEntry(place.Names, old, "")
	if there != task {
		place.Names = fsm.WithEntry(place.Names, task, there)
	}

	return place
}
