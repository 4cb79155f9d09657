package sesam

import (
	"context"
	"fmt"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
)

// readSchedules reads the server's schedules.
func readSchedules(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	_, err := calendar.ZoneNamed(s.zone)
	knowsZone := err == nil && s.zone != ""

	return observeList(ctx, c, "schedules", nil, func(o rest.Object) fsm.Observed {
		end := timeOf(o, "endDate")
		hasEnded := end != 0 && time.Since(end.Time()) > fsm.Day
		schedule := fsm.Observed{
			Name:     o.Text("name"),
			Remote:   o.Text("name"),
			ListKeys: idKeys(fsm.ServerSchedule, o),
			Facts:    fsm.Facts{Enabled: o.Bool("exec", true) && !hasEnded, Comment: o.Text("usercomment")},
		}

		if knowsZone {
			schedule.Calendar, schedule.Zone = calendarOf(o), s.zone
		}
		if schedule.Calendar == nil {
			schedule.Period = periodOf(o)
		}

		return schedule
	})
}

// weekdays has the days of a week. The member of a schedule for a day has its first two letters.
var weekdays = []string{"mon", "tue", "wed", "thu", "fri", "sat", "sun"}

// calendarOf returns the weekdays and the time at which a schedule starts. It returns nil for
// schedules with other or several periods, because too little is known about them. Further members may add
// starts; ignoring them only makes the deadline later.
func calendarOf(o rest.Object) []calendar.Rule {
	base, at := o.Name("pBase"), time.Duration(o.Number("startTime"))*time.Millisecond
	withinDay := o.Text("startTime") == fmt.Sprint(at.Milliseconds()) && at >= 0 && at < fsm.Day

	var days []string
	for _, day := range weekdays {
		if o.Bool(day[:2], false) {
			days = append(days, day)
		}
	}

	knownDays := base == "DAILY" || base == "WEEKLY" && len(days) > 0
	if !knownDays || o.Number("pCount") != 1 || !withinDay {
		return nil
	}

	timeOfDay := fmt.Sprintf("%02d:%02d", int(at.Hours()), int(at.Minutes())%60)
	return []calendar.Rule{{Weekdays: days, At: []string{timeOfDay}}}
}

// periods has the units of schedules by their first letters, because only DAILY and WEEKLY are known in full.
var periods = map[string]time.Duration{
	"MIN": time.Minute, "HOU": time.Hour, "DAI": fsm.Day, "DAY": fsm.Day,
	"WEE": 7 * fsm.Day, "MON": 31 * fsm.Day, "YEA": 366 * fsm.Day,
}

// periodOf returns the longest time between two starts of a schedule, or 0 if that is unknown.
func periodOf(o rest.Object) time.Duration {
	const maxPeriod = 10 * 366 * fsm.Day

	base, count := o.Name("pBase"), time.Duration(o.Number("pCount"))
	unit := periods[base[:min(len(base), 3)]]
	if unit == 0 || count < 1 || count > maxPeriod/unit {
		return 0
	}

	var pause, longestPause time.Duration // between two of its weekdays
	hasDays := false
	for i := range 2 * len(weekdays) {
		if o.Bool(weekdays[i%len(weekdays)][:2], false) {
			longestPause, hasDays = max(longestPause, pause), true
			pause = 0
		} else {
			pause += fsm.Day
		}
	}

	if unit == periods["WEE"] && hasDays {
		return (count-1)*unit + longestPause + fsm.Day
	}

	return count*unit + longestPause
}
