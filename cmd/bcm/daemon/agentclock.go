package daemon

import (
	"context"
	"net/http"
	"time"

	"bcm/cluster/clock"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/dial"
)

const (
	clockCheckEvery  = 10 * time.Second // while no manager answers
	clockRemindEvery = 10 * time.Minute
)

// addClock adds a reading of this host's clock to the headers of a call.
func addClock(h http.Header) { h.Set(clock.Header, clock.Read().String()) }

// watchClock compares this host's clock with a manager's at the start, and whenever no manager
// answers, until ctx ends. Both sides learn in that way why TLS fails.
func (n *node) watchClock(ctx context.Context) error {
	var warnedAt time.Time
	for first := true; ctx.Err() == nil; first = false {
		if first || time.Since(n.managers.Heard()) > clockCheckEvery+pollTimeout(n.roles()) {
			offset, err := n.compareClock(ctx)
			if err == nil && clock.Differs(offset) && time.Since(warnedAt) > clockRemindEvery {
				warnedAt = time.Now()
				n.log.Warn("this host's clock differs from the manager's; set the wrong one, for example with NTP",
					"ahead_by", offset.Round(time.Second))
			}
		}

		_ = backoff.Sleep(ctx, clockCheckEvery)
	}

	return nil
}

// compareClock exchanges readings with the first manager that answers, and returns how far this
// host's clock is ahead.
func (n *node) compareClock(ctx context.Context) (offset time.Duration, err error) {
	for _, m := range n.identity.Managers() {
		var theirs clock.Reading
		if theirs, err = n.exchangeClock(ctx, m); err == nil {
			return time.Since(theirs.Time.Time()), nil
		}
	}

	return 0, err
}

func (n *node) exchangeClock(ctx context.Context, m fsm.Peer) (clock.Reading, error) {
	ctx, cancel := context.WithTimeout(ctx, clock.ExchangeTimeout)
	defer cancel()

	conn, err := dial.TLS(ctx, m.Address, n.identity.Holder.TimelessClientTLS(transport.ALPNClock, m.ID))
	if err != nil {
		return clock.Reading{}, err
	}
	defer conn.Close()

	return clock.Exchange(conn, m.ID, clock.Read())
}
