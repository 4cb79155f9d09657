package notify

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

func overdue(task, cause string) Alert {
	a := problem("backup_overdue", task, fsm.SeverityCritical)
	a.Text, a.CausedBy = task+" is overdue. Run it", cause

	return a
}

func TestConsequencesShareTheMessagesOfTheirCause(t *testing.T) {
	leading(t, always, func(_ *testing.T, g *grid) {
		g.receiver("on-call", fsm.ReceiverRule{Report: -1, Severity: fsm.SeverityCritical})
		laptop := outageOf("laptop", fsm.SeverityWarning)
		g.expect(48 * time.Hour)

		g.show([]Alert{laptop, overdue("home", laptop.ID)})
		g.expect(time.Hour, "on-call@example.org bcm: critical: home is overdue",
			"ops@example.org bcm: critical: laptop is offline (with 1 consequence)")

		g.show([]Alert{overdue("home", "")})
		g.expect(2 * time.Minute)
		g.show(nil)
		g.expect(time.Hour, "on-call@example.org bcm: solved: home is overdue",
			"ops@example.org bcm: solved: laptop is offline (with 1 consequence)")
	})
}

func TestLaterConsequences(t *testing.T) {
	const news = "ops@example.org bcm: critical: home is overdue"
	for name, c := range map[string]struct {
		cause fsm.Severity
		types []string
		want  []string
	}{
		"as severe as the cause": {cause: fsm.SeverityCritical},
		"worse than the cause":   {fsm.SeverityWarning, nil, []string{news}},
		"the only type":          {fsm.SeverityCritical, []string{"backup_overdue"}, []string{news}},
		"one of the types":       {fsm.SeverityCritical, []string{"backup_overdue", "node_offline"}, []string{news}},
	} {
		t.Run(name, func(t *testing.T) {
			leading(t, fsm.ReceiverRule{Report: -1, Alerts: c.types}, func(_ *testing.T, g *grid) {
				cause := outageOf("disk", c.cause)
				g.show([]Alert{cause})
				time.Sleep(time.Hour)
				g.subjects()

				cause.Severity = fsm.SeverityCritical // only what the receiver was told counts
				g.show([]Alert{cause, overdue("home", cause.ID)})
				g.expect(time.Hour, c.want...)
			})
		})
	}
}

func TestOutageIsSentWhenASpareEndsItsCause(t *testing.T) {
	leading(t, always, func(_ *testing.T, g *grid) {
		g.expect(time.Hour)
		cause, voter := outageOf("majority", fsm.SeverityCritical), outageOf("m3", fsm.SeverityCritical)
		voter.CausedBy = cause.ID
		g.show([]Alert{cause, voter})
		g.expect(20 * time.Second)

		voter.CausedBy = ""
		g.show([]Alert{voter})
		g.expect(4*time.Minute, "ops@example.org bcm: critical: m3 is offline")
	})
}

func TestConsequenceThatOutlastsItsCause(t *testing.T) {
	leading(t, always, func(_ *testing.T, g *grid) {
		cause := outageOf("disk", fsm.SeverityCritical)
		g.show([]Alert{cause})
		g.expect(time.Hour, "ops@example.org bcm: critical: disk is offline")
		g.show([]Alert{cause, overdue("home", cause.ID)})
		g.expect(time.Hour)

		g.show([]Alert{overdue("home", "")})
		g.expect(4*time.Minute, "ops@example.org bcm: solved: disk is offline")
		g.expect(2*time.Minute, "ops@example.org bcm: critical: home is overdue")
	})
}

func TestCauseThatComesAndGoesHidesNothing(t *testing.T) {
	leading(t, always, func(_ *testing.T, g *grid) {
		for range 5 {
			cause := outageOf("disk", fsm.SeverityCritical)
			g.show([]Alert{cause, overdue("home", cause.ID)})
			time.Sleep(time.Minute)
			g.show([]Alert{overdue("home", "")})
			time.Sleep(time.Minute)
		}

		g.expect(0, "ops@example.org bcm: critical: home is overdue")
	})
}

func TestStartWaitsOnlyForAlertsThatMayHeal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.receiver("ops", always)
		late, dead := outageOf("late", fsm.SeverityCritical), outageOf("dead", fsm.SeverityCritical)
		time.Sleep(63 * time.Hour)
		defer g.lead()()

		lost := problem("backups_lost", "data", fsm.SeverityCritical)
		fresh := outageOf("fresh", fsm.SeverityCritical)
		g.show([]Alert{lost, dead, fresh, late, overdue("home", late.ID), overdue("mail", "")})
		g.expect(time.Minute, "ops@example.org bcm: critical: data is offline")
		g.expect(3*time.Minute, "ops@example.org bcm: critical: fresh is offline")

		g.show(g.current()[:3])
		g.expect(2*time.Minute, "ops@example.org bcm: critical: dead is offline")
		g.expect(time.Hour)
	})
}

func TestManagerThatKeepsRestartingSendsAlerts(t *testing.T) {
	for _, uptime := range []time.Duration{15 * time.Second, 65 * time.Second, 245 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			g := newGrid(t)
			g.receiver("ops", always)
			g.show([]Alert{overdue("home", "")})

			for began := time.Now(); time.Since(began) < 6*time.Minute; {
				end := g.lead()
				time.Sleep(uptime)
				end()
			}

			g.expect(0, "ops@example.org bcm: critical: home is overdue")
		})
	}
}

func TestSilenceLastsUntilItsEnd(t *testing.T) {
	leading(t, always, func(t *testing.T, g *grid) {
		a := overdue("home", "")
		g.show([]Alert{a})
		g.expect(time.Minute, "ops@example.org bcm: critical: home is overdue")
		g.Must(t, "user:admin", &command.SilenceAlert{Alert: a.ID, Until: table.At(time.Now().Add(4 * time.Hour))})
		g.show(nil)
		g.expect(time.Hour, "ops@example.org bcm: solved: home is overdue")

		before := g.State.Now().Index
		for _, alerts := range [][]Alert{{a}, nil, {a}} {
			g.show(alerts)
			g.expect(50 * time.Minute)
		}

		if changes := g.State.Now().Index - before; changes > 0 {
			t.Errorf("got %d changes of the state, want none", changes)
		}

		g.expect(time.Hour, "ops@example.org bcm: critical: home is overdue")
	})
}

func TestTextListsConsequencesUnderTheirCause(t *testing.T) {
	alerts := []fsm.NotifiedAlert{{ID: "a", Severity: "warning", Text: "Off. Start it"}}
	for range 12 {
		alerts = append(alerts, fsm.NotifiedAlert{CausedBy: "a", Severity: "critical", Text: "Late. Run it"})
	}

	alerts = append(alerts, fsm.NotifiedAlert{CausedBy: "b", Severity: "critical", Text: "Old. Copy it"})
	want := "- warning: Off. Start it\n  Consequences:\n" + strings.Repeat("  - critical: Late\n", 10) +
		"  - and 2 more; see bcm alert list\n- critical: Old. Copy it\n"
	if got := formatAlertList(alerts); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
