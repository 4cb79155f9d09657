package reportapi

import (
	"slices"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamclient"
)

// upcomingOnServers returns the tasks that SEP sesam servers start until a time. It tells the user about the others
// that may start.
func upcomingOnServers(c *rest.Call, selected selection, end time.Time) (all []Upcoming) {
	v, unknown := c.View, 0
	for s := range v.Servers.All() {
		if !selected.hasServer(s.ID) {
			continue
		}

		forecast := newServerForecast(v, s.ID, c.Now(), end)
		for task := range model.ObjectsOf(v, s.ID, fsm.ServerTask) {
			isSelected := isNamed(selected.clients, fsm.RemoteObjectID(s.ID, fsm.ServerClient, task.Parent))
			if !isSelected || !sesamclient.IsScheduled(v.Tables, task) || !selected.sees(task) {
				continue
			}

			one, isComplete := forecast.of(task)
			if !isComplete || !s.Reachable() {
				unknown++
			}
			if one.Runs > 0 && s.Reachable() {
				all = append(all, one)
			}
		}
	}

	if unknown > 0 {
		c.Notice("starts of " + fsm.Plural(unknown, "task") + " on SEP sesam servers may be missing, " +
			"because a server is not reached or the times of a schedule are unknown")
	}

	return all
}

// serverForecast has the starts of a server's schedules in a period.
type serverForecast struct {
	server string // name
	starts map[string][]time.Time
	zones  map[string]string // only of the schedules whose times are known, or that are disabled
}

func newServerForecast(v *fsm.View, server string, begin, end time.Time) serverForecast {
	f := serverForecast{v.NodeName(server), make(map[string][]time.Time), make(map[string]string)}
	for m := range model.ObjectsOf(v, server, fsm.ServerSchedule) {
		slots, err := model.ForeignSchedule(v, m).Slots()

		switch {
		case !m.Facts.Enabled:
			f.zones[m.Name] = m.Zone
		case err == nil && len(m.Calendar) > 0:
			f.zones[m.Name] = m.Zone
			f.starts[m.Name] = model.SlotsBetween(slots, begin, end)
		}
	}

	return f
}

// of returns the next start of a task, and whether the times of all its schedules are known.
func (f serverForecast) of(task *fsm.RemoteObject) (next Upcoming, isComplete bool) {
	next = Upcoming{
		ID:     task.ID,
		Task:   task.Name,
		Client: task.Parent,
		Origin: f.server,
	}
	isComplete = true

	var all []time.Time
	for _, schedule := range task.Schedules {
		zone, isKnown := f.zones[schedule]
		isComplete = isComplete && isKnown

		starts := f.starts[schedule]
		if len(starts) > 0 && (all == nil || starts[0].Before(next.At)) {
			next.At, next.Zone = starts[0].UTC(), zone
			next.Schedule = schedule
		}

		all = append(all, starts...)
	}

	slices.SortFunc(all, time.Time.Compare)
	next.Runs = len(slices.CompactFunc(all, time.Time.Equal)) // of events at one time, a server starts one

	return next, isComplete
}
