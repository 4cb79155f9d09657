package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// grid is a cluster with the clock of the bubble, alerts that the test sets, and receivers that
// record what they get.
type grid struct {
	*apitest.Cluster
	t      *testing.T
	timing Timing
	send   func(Target, Message) error // replaces the receivers if set
	lost   atomic.Bool                 // there is no leader, so all changes fail

	mu     sync.Mutex
	alerts []Alert
	down   bool // the receivers can't be reached
	got    []Message
}

func newGrid(t *testing.T) *grid {
	g := &grid{Cluster: apitest.NewCluster(), t: t, timing: DefaultTiming()}
	time.Sleep(time.Until(g.Clock()))
	g.Init(t, pki.Key{})

	return g
}

func (g *grid) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	if g.lost.Load() {
		return fsm.Result{}, errors.New("no leader")
	}
	body, err := table.Encode(cmd)
	if err != nil || len(body) > 2<<20 {
		return fsm.Result{}, fmt.Errorf("a change of %d bytes is too large (%w)", len(body), err)
	}

	g.Tick(time.Since(g.Clock()))
	return g.Cluster.Apply(ctx, by, cmd)
}

func (g *grid) receiver(id string, rule fsm.ReceiverRule) {
	g.t.Helper()
	rule.Severity = cmp.Or(rule.Severity, fsm.SeverityWarning)
	g.Tick(time.Since(g.Clock()))
	g.Must(g.t, "user:admin", &command.PutReceiver{
		ID:      id,
		New:     true,
		Name:    id,
		Enabled: true,
		Type:    fsm.EmailReceiver,
		To:      []string{id + "@example.org"},
		Rule:    rule,
	})
}

// always is the rule of a receiver without a daily report.
var always = fsm.ReceiverRule{Report: -1, Zone: "UTC"}

// notifier returns a notifier for the grid.
func (g *grid) notifier() *Notifier {
	return New(Config{
		Cluster: g,
		Log:     hclog.NewNullLogger(),
		NewID:   pki.NewID,
		Timing:  g.timing,
		Alerts:  func(*fsm.View) ([]Alert, error) { return g.current(), nil },
		Protection: func(*fsm.View) (Protection, error) {
			return Protection{Clients: 3, Problems: []string{"web-1: No task backs it up."}}, nil
		},
		Monthly: monthlyReport,
		Unseal:  func([]byte, string) (string, error) { return "", nil },
		Send: func(_ context.Context, t Target, m Message) error {
			if g.send != nil {
				return g.send(t, m)
			}

			g.mu.Lock()
			defer g.mu.Unlock()

			if g.down {
				return errors.New("connection refused")
			}

			m.Subject = t.To[0] + " " + m.Subject
			g.got = append(g.got, m)
			return nil
		},
	})
}

// lead runs a notifier until the returned function ends its term.
func (g *grid) lead() (end func()) {
	n := g.notifier()
	term, cancel := context.WithCancel(g.t.Context())
	ended := make(chan error, 1)
	go func() {
		for term.Err() == nil {
			if err := n.Run(term); err != nil {
				time.Sleep(time.Second) // like the cluster
			}
		}

		ended <- nil
	}()

	return func() {
		cancel()
		<-ended
	}
}

// subjects returns the subjects of all messages since the last call.
func (g *grid) subjects() (all []string) {
	g.mu.Lock()
	defer g.mu.Unlock()

	for _, m := range g.got {
		all = append(all, m.Subject)
	}

	g.got = nil
	slices.Sort(all)
	return all
}

// show sets the current alerts.
func (g *grid) show(alerts []Alert) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.alerts = alerts
}

// current returns a copy of the current alerts.
func (g *grid) current() []Alert {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.alerts)
}

func (g *grid) expect(after time.Duration, want ...string) {
	g.t.Helper()
	time.Sleep(after)
	if got := g.subjects(); !slices.Equal(got, want) {
		g.t.Errorf("got %q, want %q", got, want)
	}
}

func problem(kind, name string, severity fsm.Severity) Alert {
	return Alert{
		ID:       fsm.AlertID(kind, "nodes", name),
		Kind:     kind,
		Severity: severity,
		Text:     name + " is offline. Start its agent",
	}
}

func TestNotifications(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.receiver("ops", always)
		defer g.lead()()

		time.Sleep(2 * healTime)
		g.show([]Alert{problem("node_offline", "s1", fsm.SeverityCritical)})
		time.Sleep(15 * time.Second)
		g.show(nil)
		g.expect(time.Minute) // it was too short

		for i := range 9 {
			g.show(append(g.current(), problem("node_offline", fmt.Sprint("s", i), fsm.SeverityCritical)))
		}

		g.expect(time.Minute, "ops@example.org bcm: critical: s0 is offline (and 8 more)")
		late := problem("backup_failed", "late", fsm.SeverityCritical)
		g.show(append(g.current(), late, problem("hint", "h", fsm.SeverityNotice)))
		g.expect(time.Minute) // soon after the last one
		g.expect(5*time.Minute, "ops@example.org bcm: critical: late is offline")
		g.expect(24 * time.Hour)

		g.show(g.current()[1:])
		g.expect(time.Minute, "ops@example.org bcm: solved: s0 is offline")
		g.show(nil)
		g.expect(time.Minute, "ops@example.org bcm: solved: late is offline (and 8 more)")

		if n := g.State.Now().KnownAlerts.Len(); n != 0 {
			t.Errorf("%d alerts are still known", n)
		}
	})
}

func TestConfiguredTiming(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.timing = Timing{
			Delay:         2 * time.Second,
			Interval:      10 * time.Second,
			CheckEvery:    100 * time.Millisecond,
			MaxRetryPause: 5 * time.Second,
		}

		g.receiver("ops", always)
		defer g.lead()()

		g.show([]Alert{problem("node_offline", "s1", fsm.SeverityCritical)})
		g.expect(time.Second)
		g.expect(2*time.Second, "ops@example.org bcm: critical: s1 is offline")

		g.show(append(g.current(), problem("backup_failed", "s2", fsm.SeverityCritical)))
		g.expect(8 * time.Second)
		g.expect(2*time.Second, "ops@example.org bcm: critical: s2 is offline")

		setDown := func(down bool) {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.down = down
		}

		setDown(true)
		g.show(g.current()[1:])
		g.expect(3 * time.Second)
		setDown(false)
		g.expect(3 * time.Second)
		g.expect(2*time.Second, "ops@example.org bcm: solved: s1 is offline")
	})
}

// The log refuses large changes. If thousands of clients fail at once, each alert arrives all the
// same, and only once.
func TestThousandsOfAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const alerts, receivers = 10_000, 3
		g := newGrid(t)
		for i := range receivers {
			g.receiver(fmt.Sprint("r", i), always)
		}
		defer g.lead()()

		var all []Alert
		for i := range alerts {
			all = append(
				all,
				problem("node_offline", fmt.Sprint("s", i, strings.Repeat("-", 200)), fsm.SeverityCritical),
			)
		}

		arrived := func(kind fsm.NotificationType) {
			t.Helper()
			count := make(map[string]int)
			g.mu.Lock()
			defer g.mu.Unlock()

			for _, m := range g.got {
				if m.Type != string(kind) {
					t.Errorf("got a message of type %s", m.Type)
				}

				for _, a := range m.Alerts {
					count[a.ID]++
				}
			}

			if len(count) != alerts || slices.Max(slices.Collect(maps.Values(count))) != receivers {
				t.Errorf("%s: %d alerts arrived in %d messages, want %d at each of %d receivers",
					kind, len(count), len(g.got), alerts, receivers)
			}

			g.got = nil
		}

		g.show(all)
		time.Sleep(30 * time.Minute)
		arrived(fsm.AlertNotification)
		g.show(nil)
		time.Sleep(5 * time.Minute)
		arrived(fsm.ResolvedNotification)
	})
}

func TestHoursOfReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t) // it is noon
		g.receiver("night", fsm.ReceiverRule{
			Report: -1,
			Zone:   "UTC",
			From:   22 * 60,
			To:     6 * 60,
		})
		defer g.lead()()

		g.show([]Alert{problem("node_offline", "s1", fsm.SeverityCritical)})
		g.expect(9 * time.Hour)
		g.expect(2*time.Hour, "night@example.org bcm: critical: s1 is offline")
	})
}

func TestSilencedAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.receiver("ops", always)
		defer g.lead()()

		g.show([]Alert{
			problem("node_offline", "s1", fsm.SeverityCritical),
			problem("node_offline", "s2", fsm.SeverityCritical),
		})

		g.Tick(time.Since(g.Clock()))
		g.Must(
			t,
			"user:admin",
			&command.SilenceAlert{Alert: g.current()[0].ID},
			&command.SilenceAlert{Alert: g.current()[1].ID, Until: table.At(time.Now().Add(time.Hour))},
		)

		g.expect(50 * time.Minute)
		g.expect(20*time.Minute, "ops@example.org bcm: critical: s2 is offline")
		g.show(nil)
		g.expect(time.Minute, "ops@example.org bcm: solved: s2 is offline") // nobody was told about s1
	})
}

func TestReceiverIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.receiver("ops", always)
		end := g.lead()
		g.down = true

		g.show([]Alert{
			problem("node_offline", "s1", fsm.SeverityCritical),
			problem("node_offline", "s2", fsm.SeverityCritical),
		})

		g.expect(6 * time.Hour)
		end()
		defer g.lead()() // the next leader goes on

		g.show(g.current()[1:])
		time.Sleep(time.Minute)
		g.mu.Lock()
		g.down = false
		g.mu.Unlock()
		g.expect(2*time.Hour, "ops@example.org bcm: critical: s2 is offline") // s1 is back and not mentioned
		g.mu.Lock()
		g.down = true
		g.mu.Unlock()
		g.show(append(g.current(), problem("node_offline", "s3", fsm.SeverityCritical)))
		time.Sleep(10 * time.Minute)
		g.show(g.current()[:1])
		time.Sleep(time.Minute)
		g.mu.Lock()
		g.down = false
		g.mu.Unlock()
		g.expect(24 * time.Hour) // the problem of s3 was solved before anybody was told
	})
}

func TestDailyReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t) // it is noon
		g.receiver("boss", fsm.ReceiverRule{Severity: fsm.SeverityCritical, Report: 7 * 60, Zone: "Europe/Berlin"})
		defer g.lead()()

		g.show([]Alert{problem("storage_fills_up", "s1", fsm.SeverityWarning)})
		g.expect(17 * time.Hour)
		time.Sleep(time.Hour + time.Minute) // 07:01 in Berlin
		g.mu.Lock()

		if len(g.got) != 1 ||
			!strings.Contains(g.got[0].Text, "\n\nNearly full:\n- s1 is offline. Start its agent\n\nBackups in") {
			t.Errorf("got %+v", g.got)
		}

		g.mu.Unlock()
		g.expect(0, "boss@example.org bcm: daily report: 1 of 3 clients needs attention, 0 backups failed")
		g.expect(23 * time.Hour)
		g.expect(time.Hour, "boss@example.org bcm: daily report: 1 of 3 clients needs attention, 0 backups failed")
	})
}

// Three leaders are lost at random moments, also between a delivery and its record.
func TestLostLeaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const alerts = 1000
		g := newGrid(t)
		g.receiver("ops", always)
		rnd := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a repeatable test

		end, lost := g.lead(), 0
		for i := range alerts {
			g.show(append(g.current(), problem("node_offline", fmt.Sprint("s", i), fsm.SeverityCritical)))
			time.Sleep(time.Duration(rnd.IntN(20)) * time.Second)
			if i%300 == 299 {
				g.lost.Store(true)
				time.Sleep(time.Duration(rnd.IntN(10)) * time.Second)
				end()
				g.lost.Store(false)
				end = g.lead()
				lost++
			}
		}

		time.Sleep(10 * time.Minute)
		end()
		count := make(map[string]int)
		for _, m := range g.got {
			for _, a := range m.Alerts {
				count[a.ID]++
			}
		}

		twice := 0
		for _, n := range count {
			twice += n - 1
		}

		switch {
		case len(count) != alerts:
			t.Errorf("count = %v, want a length of %v", count, alerts)
		case twice > alerts/100:
			t.Errorf("twice = %v, want at most %v", twice, alerts/100)
		case lost != 3:
			t.Errorf("lost = %v, want 3", lost)
		}
	})
}
