package standard

import (
	"time"

	"bcm/fsm"
)

// Nightly is the schedule of a standard task.
const Nightly = "nightly"

// Retention returns the retention of a standard task.
func Retention() fsm.Retention { return fsm.Retention{Daily: 14, Weekly: 8, Monthly: 12} }

// Schedule returns the standard schedule with a name, without an id and a time zone. Its jitter keeps many clients
// from starting at the same moment.
func Schedule(name string) (s fsm.NewSchedule, ok bool) {
	switch name {
	case "hourly":
		return fsm.NewSchedule{Name: name, Cron: "0 * * * *", Jitter: 10 * time.Minute}, true
	case Nightly:
		return fsm.NewSchedule{Name: name, Cron: "0 1 * * *", Jitter: 2 * time.Hour}, true
	case "weekly":
		return fsm.NewSchedule{Name: name, Cron: "0 1 * * 0", Jitter: 2 * time.Hour}, true
	}

	return fsm.NewSchedule{}, false
}
