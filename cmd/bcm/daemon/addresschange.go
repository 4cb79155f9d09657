package daemon

import (
	"context"
	"errors"
	"time"
)

// errAddressChanged stops a manager whose host has a new address, so that it restarts with that
// one.
var errAddressChanged = errors.New("this host has another address")

// addressCheckInterval is how often a member checks whether its host still has the advertised
// address. A change must be seen twice to count.
const addressCheckInterval = 5 * time.Second

// watchAddress returns errAddressChanged when the host of this manager has another address,
// and nil when ctx ends.
func (m *manager) watchAddress(ctx context.Context) error {
	tick := time.NewTicker(addressCheckInterval)
	defer tick.Stop()
	last := m.endpoints.Member.Advertise
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}

		now := m.endpoints.Member.Current().Advertise
		if now != m.endpoints.Member.Advertise && now == last {
			m.log.Warn("this host has a new address; reopening the ports", "old",
				m.endpoints.Member.Advertise, "new", now)
			return errAddressChanged
		}

		last = now
	}
}
