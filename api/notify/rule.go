package notify

import (
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// matchesRule reports whether a receiver gets an alert.
func matchesRule(r *fsm.ReceiverRule, a *Alert) bool {
	return a.Severity.Rank() <= r.Severity.Rank() && (len(r.Alerts) == 0 || slices.Contains(r.Alerts, a.Kind))
}

// inActiveHours reports whether a receiver gets notifications at this time. Hours that go past
// midnight belong to the day on which they begin.
func inActiveHours(r *fsm.ReceiverRule, now time.Time) bool {
	local := now.In(zoneOf(r))
	minute := local.Hour()*60 + local.Minute()
	day := int(local.Weekday())
	switch {
	case r.From == r.To: // the whole day
	case r.From < r.To && (minute < r.From || minute >= r.To):
		return false
	case r.From > r.To && minute < r.To:
		day = (day + 6) % 7
	case r.From > r.To && minute < r.From:
		return false
	}

	return len(r.Days) == 0 || slices.Contains(r.Days, day)
}

// reportDue reports whether a receiver should get a daily report now.
func reportDue(r *fsm.Receiver, now time.Time) bool {
	if r.Rule.Report < 0 {
		return false
	}

	local := now.In(zoneOf(&r.Rule))
	due := time.Date(local.Year(), local.Month(), local.Day(), r.Rule.Report/60, r.Rule.Report%60, 0,
		0, local.Location())

	return !due.After(now) && r.ReportedAt < table.At(due)
}

func zoneOf(r *fsm.ReceiverRule) *time.Location {
	zone, err := calendar.ZoneNamed(r.Zone)
	if err != nil {
		return time.UTC // checked when it was set, but this host may know fewer time zones
	}
	return zone
}
