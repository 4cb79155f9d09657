package notify

import (
	"testing"
	"time"

	"bcm/fsm"
)

func TestAwake(t *testing.T) {
	const sunday, monday = "2026-03-01 ", "2026-03-02 "
	for _, c := range []struct {
		rule fsm.ReceiverRule
		at   string
		want bool
	}{
		{fsm.ReceiverRule{}, sunday + "03:00", true},
		{fsm.ReceiverRule{From: 8 * 60, To: 18 * 60}, sunday + "07:59", false},
		{fsm.ReceiverRule{From: 8 * 60, To: 18 * 60}, sunday + "08:00", true},
		{fsm.ReceiverRule{From: 8 * 60, To: 18 * 60}, sunday + "18:00", false},
		{fsm.ReceiverRule{From: 8 * 60, To: 18 * 60, Zone: "Asia/Tokyo"}, sunday + "08:00", true},
		{fsm.ReceiverRule{From: 8 * 60, To: 18 * 60, Zone: "Asia/Tokyo"}, sunday + "12:00", false},
		{fsm.ReceiverRule{From: 8 * 60, To: fsm.MinutesOfDay}, sunday + "23:59", true},
		{fsm.ReceiverRule{From: 22 * 60, To: 6 * 60}, sunday + "23:00", true},
		{fsm.ReceiverRule{From: 22 * 60, To: 6 * 60}, sunday + "05:59", true},
		{fsm.ReceiverRule{From: 22 * 60, To: 6 * 60}, sunday + "06:00", false},
		{fsm.ReceiverRule{Days: []int{1}}, sunday + "12:00", false},
		{fsm.ReceiverRule{Days: []int{1}}, monday + "12:00", true},
		{fsm.ReceiverRule{Days: []int{0}, From: 22 * 60, To: 6 * 60}, monday + "03:00", true}, // Sunday night
		{fsm.ReceiverRule{Days: []int{1}, From: 22 * 60, To: 6 * 60}, monday + "03:00", false},
	} {
		at, err := time.Parse("2006-01-02 15:04", c.at)
		if err != nil {
			t.Fatal(err)
		}
		if got := inActiveHours(&c.rule, at); got != c.want {
			t.Errorf("%+v at %s: got %v, want %v", c.rule, c.at, got, c.want)
		}
	}
}

func TestWants(t *testing.T) {
	for _, c := range []struct {
		rule fsm.ReceiverRule
		want string // the severities that it gets
	}{
		{fsm.ReceiverRule{Severity: fsm.SeverityCritical}, "critical"},
		{fsm.ReceiverRule{Severity: fsm.SeverityWarning}, "critical warning"},
		{fsm.ReceiverRule{Severity: fsm.SeverityNotice}, "critical warning notice"},
		{fsm.ReceiverRule{Severity: fsm.SeverityNotice, Alerts: []string{"node_offline"}}, "critical warning notice"},
		{fsm.ReceiverRule{Severity: fsm.SeverityNotice, Alerts: []string{"backup_failed"}}, ""},
	} {
		got := ""
		for _, severity := range fsm.Severities() {
			if matchesRule(&c.rule, &Alert{Kind: "node_offline", Severity: severity}) {
				got += " " + string(severity)
			}
		}

		if got != "" {
			got = got[1:]
		}
		if got != c.want {
			t.Errorf("%+v gets %q, want %q", c.rule, got, c.want)
		}
	}
}
