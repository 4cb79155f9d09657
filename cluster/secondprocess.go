package cluster

import (
	"context"
	"time"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/internal/backoff"
)

const (
	soleCheckEvery           = time.Minute
	leaderlessSoleCheckEvery = 2 * time.Second // below electionGrace, so that a copy doesn't advise a recovery
)

// watchProcesses returns a [transport.SecondProcessError] when the others reach another process as this manager.
// A check at the start is not enough, because either of the two may have been cut off then.
func (n *Node) watchProcesses(ctx context.Context) error {
	for checked := time.Now(); backoff.Sleep(ctx, leaderlessSoleCheckEvery) == nil; {
		if n.leaderID() != "" && time.Since(checked) < soleCheckEvery {
			continue
		}

		addresses := []string{n.cfg.Advertise}
		for id := range n.addressBook.Others(n.state.Now()) {
			addresses = append(addresses, n.addresses(id)...)
		}

		if err := n.process.CheckSole(ctx, n.cfg.Identity, n.cfg.Network, addresses); err != nil {
			return err
		}

		checked = time.Now()
	}

	return nil
}

func (n *Node) noteSecondProcess(second transport.Process) {
	if n.sightings.record(fsm.NoticeSecondProcess, second.Location()) {
		n.log.Warn("a second process of this manager is refused", "at", second.Location())
	}
}
