package sesam

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
)

// readSchedules reads the server's schedules.
func readSchedules(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	return observeList(ctx, c, "schedules", nil, func(o rest.Object) fsm.Observed {
		return fsm.Observed{
			Name:     o.Text("name"),
			Remote:   o.Text("name"),
			Calendar: calendarOf(o),
			Zone:     s.zone,
			Facts:    fsm.Facts{Enabled: o.Bool("exec", true), Comment: o.Text("usercomment")},
		}
	})
}

// readTasks reads the server's backup tasks and the schedules that start them.
func readTasks(ctx context.Context, c *rest.Client, _ *serverState) ([]fsm.Observed, error) {
	starts, err := schedulesByTask(ctx, c)
	if err != nil {
		return nil, err
	}

	return observeList(ctx, c, "backups/findTasks", struct{}{}, func(o rest.Object) fsm.Observed {
		startedBy := slices.Concat(starts[o.Text("name")], starts[o.Text("groupName")])
		slices.Sort(startedBy)

		return fsm.Observed{
			Name:      o.Text("name"),
			Remote:    o.Text("name"),
			Parent:    o.Name("client"),
			State:     string(stateOf(o.Name("resultsSts"))),
			Schedules: slices.Compact(startedBy),
			Facts:     fsm.Facts{Enabled: o.Bool("exec", true), Comment: o.Text("usercomment")},
		}
	})
}

// schedulesByTask returns the schedules that start each task or task group, by its name. If the
// server doesn't list them in a known form, the map is empty.
func schedulesByTask(ctx context.Context, c *rest.Client) (map[string][]string, error) {
	starts := make(map[string][]string)
	err := c.ForEach(ctx, rest.PathV2+"backupevents", nil, func(o rest.Object) {
		what, schedule := o.Name("object"), o.Name("scheduleName")
		if what != "" && schedule != "" && o.Bool("exec", true) {
			starts[what] = append(starts[what], schedule)
		}
	})

	switch {
	case errors.Is(err, rest.ErrUnreachable) || ctx.Err() != nil:
		return nil, err
	case err != nil:
		clear(starts)
	}

	return starts, nil
}

// weekdays maps the members of a schedule to days.
var weekdays = []struct{ member, day string }{
	{"mo", "mon"}, {"tu", "tue"}, {"we", "wed"}, {"th", "thu"}, {"fr", "fri"}, {"sa", "sat"}, {"su", "sun"},
}

// calendarOf returns the weekdays and the time at which a schedule starts. It returns nil for
// schedules with other or several periods, because too little is known about them.
func calendarOf(o rest.Object) []calendar.Rule {
	base := o.Text("pBase")
	at := time.Duration(o.Number("startTime")) * time.Millisecond
	knownBase := base == "DAILY" || base == "WEEKLY"
	everyPeriod := o.Number("pCount") == 1 && o.Number("pSubCount") == 0
	special := o.Bool("absFlag", false) || o.Bool("cycFlag", false)

	withinDay := at >= 0 && at < 24*time.Hour
	if !knownBase || !everyPeriod || special || !withinDay {
		return nil
	}

	var days []string
	for _, d := range weekdays {
		if o.Bool(d.member, false) {
			days = append(days, d.day)
		}
	}

	if len(days) == 0 {
		return nil
	}

	timeOfDay := fmt.Sprintf("%02d:%02d", int(at.Hours()), int(at.Minutes())%60)
	return []calendar.Rule{{Weekdays: days, At: []string{timeOfDay}}}
}
