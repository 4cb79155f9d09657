package notificationapi

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
)

// ReceiverRule says which alerts a receiver gets, and when.
type ReceiverRule struct {
	// Least severe alerts that it gets: critical, warning or notice
	Severity string `json:"severity"`

	// Types of alerts that it gets, such as backup_failed; empty for all
	Alerts []string `json:"alerts"`

	// mon, tue, wed, thu, fri, sat or sun; empty for every day
	Weekdays []string `json:"weekdays"`

	// Time of day for notifications, such as 08:00-18:00; empty for the whole day. Alerts outside
	// these hours are sent when the hours begin, if they still exist
	Hours string `json:"hours"`

	// Time of the daily report, such as 07:00; empty for none
	ReportAt string `json:"report_at"`

	// Whether it gets the report of each month, on the first day of the next
	MonthlyReport bool `json:"monthly_report,omitempty"`

	// Time zone of these times, and of those in messages
	Zone string `json:"zone"`
}

func showReceiverRule(r *fsm.ReceiverRule) ReceiverRule {
	out := ReceiverRule{
		Severity: string(r.Severity),
		Alerts:   model.List(r.Alerts),
		Weekdays: []string{},
		Zone:     r.Zone,

		MonthlyReport: r.Monthly,
	}

	for _, day := range r.Days {
		out.Weekdays = append(out.Weekdays, calendar.Weekdays()[day])
	}

	if r.From != r.To {
		out.Hours = timeOfDay(r.From) + "-" + timeOfDay(r.To)
	}
	if r.Report >= 0 {
		out.ReportAt = timeOfDay(r.Report)
	}

	return out
}

func timeOfDay(minute int) string { return fmt.Sprintf("%02d:%02d", minute/60, minute%60) }

// minuteOfDay parses a time of day from 00:00 to 24:00.
func minuteOfDay(field, text string) (int, error) {
	if text = strings.TrimSpace(text); text == "24:00" {
		return fsm.MinutesOfDay, nil
	}

	at, err := time.Parse("15:04", text)
	if err != nil {
		return 0, rest.Invalid(field, "%q is not a time of day, such as 08:00", text)
	}

	return at.Hour()*60 + at.Minute(), nil
}

// toStored checks a rule and converts it to its stored form.
func (r *ReceiverRule) toStored() (fsm.ReceiverRule, error) {
	out := fsm.ReceiverRule{
		Severity: fsm.Severity(r.Severity),
		Alerts:   r.Alerts,
		Report:   -1,
		Monthly:  r.MonthlyReport,
		Zone:     r.Zone,
	}

	weekdays := calendar.Weekdays()
	for _, name := range r.Weekdays {
		day := slices.Index(weekdays, strings.ToLower(name))
		if day < 0 {
			return out, rest.Invalid("weekdays", "%q is not one of %s", name, strings.Join(weekdays, ", "))
		}
		out.Days = append(out.Days, day)
	}

	var err error
	if r.Hours != "" {
		from, to, ok := strings.Cut(r.Hours, "-")
		if !ok {
			return out, rest.Invalid("hours", "%q is not a span such as 08:00-18:00", r.Hours)
		}
		if out.From, err = minuteOfDay("hours", from); err != nil {
			return out, err
		}
		if out.To, err = minuteOfDay("hours", to); err != nil {
			return out, err
		}
	}

	if r.ReportAt != "" {
		if out.Report, err = minuteOfDay("report_at", r.ReportAt); err != nil {
			return out, err
		}
	}

	if err := model.CheckZone(r.Zone); err != nil {
		return out, err
	}

	return out, out.Check()
}
