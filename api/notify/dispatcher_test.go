package notify

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// arrive records that an address got a message of some type.
func (g *grid) arrive(address string, m Message) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.got = append(g.got, Message{Subject: address + " " + m.Type})
}

func TestRefusedAddressesAreRetriedAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.Must(t, "user:admin", &command.PutReceiver{
			ID:      "team",
			New:     true,
			Name:    "team",
			Enabled: true,
			Type:    fsm.EmailReceiver,
			To:      []string{"ada@x", "full@x", "gone@x"},
			Rule:    fsm.ReceiverRule{Severity: fsm.SeverityWarning, Report: -1},
		})

		var down, emptied atomic.Bool
		g.send = func(to Target, m Message) error {
			if down.Load() {
				return errors.New("connection refused")
			}

			var refused recipientsError
			for _, address := range to.To {
				if address == "gone@x" || address == "full@x" && !emptied.Load() {
					refused.add(errors.New("refused"), address)
				} else {
					g.arrive(address, m)
				}
			}

			return refused.orNil()
		}

		end := g.lead()
		g.show([]Alert{problem("backup_failed", "s1", fsm.SeverityCritical)})
		g.expect(time.Hour, "ada@x alert")
		end()

		defer g.lead()()

		down.Store(true)
		g.expect(2 * time.Hour)
		down.Store(false)
		emptied.Store(true)
		g.expect(3*time.Hour, "full@x alert")

		g.show(nil)
		g.expect(3*time.Hour, "ada@x resolved", "full@x resolved")
	})
}

func TestSlowReceiverDelaysNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.receiver("fast", always)
		g.receiver("slow", fsm.ReceiverRule{Report: -1, Alerts: []string{"backup_failed"}})
		g.send = func(to Target, m Message) error {
			name := to.To[0][:4]
			if name == "slow" {
				time.Sleep(9 * time.Minute)
			}

			g.arrive(name, m)

			return nil
		}
		defer g.lead()()

		g.expect(healTime)
		g.show([]Alert{problem("backup_failed", "t1", fsm.SeverityCritical)})
		g.expect(time.Minute, "fast alert")

		g.show([]Alert{problem("node_offline", "s1", fsm.SeverityCritical)})
		g.expect(time.Minute, "fast alert") // an outage does not wait for the interval
		g.expect(time.Hour, "fast resolved", "slow alert", "slow resolved")
	})
}

func TestWebhookAsksForPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGrid(t)
		g.receiver("hook", always)
		g.send = func(_ Target, m Message) error {
			g.arrive("hook", m)

			return &refusalError{"busy", 20 * time.Minute}
		}
		defer g.lead()()

		g.show([]Alert{problem("backup_failed", "s1", fsm.SeverityCritical)})
		g.expect(20*time.Minute, "hook alert")
		g.expect(2*time.Minute, "hook alert")
	})
}
