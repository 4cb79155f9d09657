package sesam

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/fsm"
)

// schedules reads the server's schedules.
func schedules(ctx context.Context, c *client, s *serverState) ([]fsm.Observed, error) {
	return c.observeList(ctx, "schedules", nil, func(o object) fsm.Observed {
		return fsm.Observed{
			Name:     o.text("name"),
			Remote:   o.text("name"),
			Calendar: calendar(o),
			Zone:     s.zone,
			Facts:    fsm.Facts{Enabled: o.Bool("exec", true), Comment: o.text("usercomment")},
		}
	})
}

// tasks reads the server's backup tasks and the schedules that start them.
func tasks(ctx context.Context, c *client, _ *serverState) ([]fsm.Observed, error) {
	starts, err := c.schedulesByTask(ctx)
	if err != nil {
		return nil, err
	}

	return c.observeList(ctx, "backups/findTasks", struct{}{}, func(o object) fsm.Observed {
		by := slices.Concat(starts[o.text("name")], starts[o.text("groupName")])
		slices.Sort(by)

		return fsm.Observed{
			Name:      o.text("name"),
			Remote:    o.text("name"),
			Parent:    o.name("client"),
			State:     string(stateOf(o.name("resultsSts"))),
			Schedules: slices.Compact(by),
			Facts:     fsm.Facts{Enabled: o.Bool("exec", true), Comment: o.text("usercomment")},
		}
	})
}

// schedulesByTask returns the schedules that start each task or task group, by its name. If the server
// doesn't list them in a known form, the map is empty.
func (c *client) schedulesByTask(ctx context.Context) (map[string][]string, error) {
	starts := make(map[string][]string)
	err := c.ForEach(ctx, PathV2+"backupevents", nil, func(o object) {
		what, schedule := o.name("object"), o.name("scheduleName")
		if what != "" && schedule != "" && o.Bool("exec", true) {
			starts[what] = append(starts[what], schedule)
		}
	})

	switch {
	case errors.Is(err, ErrUnreachable) || ctx.Err() != nil:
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

// calendar returns the weekdays and the time at which a schedule starts. It returns nil for
// schedules with other or several periods, because too little is known about them.
func calendar(o object) []fsm.Rule {
	base := o.text("pBase")
	at := time.Duration(o.number("startTime")) * time.Millisecond
	if base != "DAILY" && base != "WEEKLY" || o.number("pCount") != 1 || o.number("pSubCount") != 0 ||
		o.Bool("absFlag", false) || o.Bool("cycFlag", false) || at < 0 || at >= 24*time.Hour {
		return nil
	}

	var on []string
	for _, d := range weekdays {
		if o.Bool(d.member, false) {
			on = append(on, d.day)
		}
	}

	if len(on) == 0 {
		return nil
	}

	return []fsm.Rule{{Weekdays: on, At: []string{fmt.Sprintf("%02d:%02d", int(at.Hours()), int(at.Minutes())%60)}}}
}
