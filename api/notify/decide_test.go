package notify

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// leading runs a test in a bubble, with a leader and the receiver ops.
func leading(t *testing.T, rule fsm.ReceiverRule, test func(t *testing.T, g *grid)) {
	t.Helper()

	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.receiver("ops", rule)
		defer g.lead()()
		time.Sleep(healTime + 15*time.Second) // the start is over, and checks never coincide with steps

		test(t, g)
	})
}

// outageOf returns the alert about a node that has just gone.
func outageOf(name string, severity fsm.Severity) Alert {
	a := problem("node_offline", name, severity)
	a.Outage, a.Since = true, table.At(time.Now())

	return a
}

func TestOutagesWaitOnlyForReboots(t *testing.T) {
	leading(t, always, func(_ *testing.T, g *grid) {
		g.show([]Alert{outageOf("rebooted", fsm.SeverityCritical)})
		g.expect(145 * time.Second)
		g.show(nil)
		g.expect(time.Hour)

		// Each is told in time, although another one was told just before.
		g.show([]Alert{outageOf("storage", fsm.SeverityCritical)})
		g.expect(30 * time.Second)
		g.show(append(g.current(), outageOf("client", fsm.SeverityWarning)))
		g.expect(131*time.Second, "ops@example.org bcm: critical: storage is offline")
		g.expect(30*time.Second, "ops@example.org bcm: warning: client is offline")

		// The alert about a node that was shut down appears only after the time for a reboot.
		stopped := outageOf("stopped", fsm.SeverityCritical)
		g.expect(rebootTime)
		g.show(append(g.current(), stopped))
		g.expect(11*time.Second, "ops@example.org bcm: critical: stopped is offline")
	})
}

func TestMassFailureArrivesWithinTwoMinutes(t *testing.T) {
	for _, spread := range []time.Duration{0, 21 * time.Second, 41 * time.Second} {
		leading(t, always, func(t *testing.T, g *grid) {
			g.show([]Alert{problem("backup_failed", "earlier", fsm.SeverityCritical)})
			g.expect(45*time.Second, "ops@example.org bcm: critical: earlier is offline")

			deadline := time.Now().Add(2 * time.Minute)
			for i := range 500 {
				g.show(append(g.current(), problem("backup_failed", fmt.Sprint("t", i), fsm.SeverityCritical)))
				time.Sleep(spread / 500)
			}

			time.Sleep(time.Until(deadline))

			g.mu.Lock()
			defer g.mu.Unlock()

			told := 0
			for _, m := range g.got {
				told += len(m.Alerts)
			}

			if told != 500 || len(g.got) > 3 {
				t.Errorf("within %v: got %d alerts in %d messages, want 500 in at most 3", spread, told, len(g.got))
			}
		})
	}
}

func TestAlertIsSentAgainWhenItSpreads(t *testing.T) {
	leading(t, always, func(_ *testing.T, g *grid) {
		attack := problem("files_encrypted", "web-1", fsm.SeverityCritical)
		for range 2 {
			attack.SpreadAt = table.At(time.Now())
			g.show([]Alert{attack})
			g.expect(time.Hour, "ops@example.org bcm: critical: web-1 is offline")
			g.expect(time.Hour)
		}
	})
}

func TestAlertsWithOneIDBlockNothing(t *testing.T) {
	leading(t, always, func(_ *testing.T, g *grid) {
		copyFailed := problem("copy_failed", "r1", fsm.SeverityWarning)
		g.show([]Alert{problem("backup_failed", "t1", fsm.SeverityCritical), copyFailed, copyFailed})
		g.expect(time.Minute, "ops@example.org bcm: critical: t1 is offline (and 1 more)")
	})
}

func TestTimesAreInTheZoneOfTheReceiver(t *testing.T) {
	rule := fsm.ReceiverRule{Report: 15 * 60, Zone: "Europe/Berlin"}
	leading(t, rule, func(t *testing.T, g *grid) {
		a := problem("copy_failed", "r1", fsm.SeverityWarning)
		a.Text = "From 2026-12-21 23:52 UTC to 2027-07-01 10:00 UTC, not 2026-13-40 10:00 UTC"
		g.show([]Alert{a})
		time.Sleep(3 * time.Hour)
		g.show(nil)
		time.Sleep(time.Minute)

		g.mu.Lock()
		defer g.mu.Unlock()

		if len(g.got) != 3 {
			t.Fatalf("got %+v, want an alert, a report and a solution", g.got)
		}

		const want = "From 2026-12-22 00:52 CET to 2027-07-01 12:00 CEST, not 2026-13-40 10:00 UTC"
		for _, got := range []string{g.got[0].Subject, g.got[0].Text, g.got[1].Text, g.got[2].Text} {
			if !strings.Contains(got, want) {
				t.Errorf("got %q, want %q in it", got, want)
			}
		}
	})
}

func TestMissingLeaderIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.receiver("ops", always)
		g.receiver("other", fsm.ReceiverRule{Report: -1, Alerts: []string{"backup_failed"}})

		var leaderless, down atomic.Bool
		g.send = func(to Target, m Message) error {
			if down.Load() {
				return errors.New("connection refused")
			}

			g.arrive(to.To[0], m)

			return nil
		}

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()

		for _, reporter := range []bool{true, false} {
			quorum := func() Quorum { return Quorum{HasLeader: !leaderless.Load(), IsReporter: reporter} }
			running.Go(func() { g.notifier().WatchLeader(ctx, quorum) })
		}

		leaderless.Store(true)
		g.expect(135 * time.Second)
		leaderless.Store(false)
		g.expect(time.Minute)

		leaderless.Store(true)
		g.expect(3*time.Minute, "ops@example.org alert")
		g.expect(time.Hour)

		down.Store(true)
		leaderless.Store(false)
		g.expect(time.Minute)
		down.Store(false)
		g.expect(time.Hour, "ops@example.org resolved")
	})
}
