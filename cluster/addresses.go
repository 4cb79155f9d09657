package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"bcm/cluster/rpc"
	"bcm/cluster/transport"
)

// Managers tell each other their addresses directly. The state contains the addresses too,
// but a starting manager has no state until there is a leader, and nobody can update it
// before that.

const (
	exchangeEvery       = time.Second      // how often a manager checks whether an exchange is due
	exchangeRepeatEvery = 15 * time.Second // pause after a successful exchange or a search for managers
	exchangeTimeout     = 5 * time.Second
	missingAfter        = 5 * time.Second // time after the start from which a silent manager counts as missing
)

// addresses returns where a member may be reached: the address at which it answered last,
// then the one it reported, then those in the state and in gossip. The caller must verify the
// identity of the peer.
func (n *Node) addresses(id string) []string {
	all := n.addressBook.Candidates(id)
	if m, ok := n.state.Now().Nodes.Get(id); ok {
		all = append(all, m.Addresses.Member)
	}

	all = append(all, n.gossip.MemberAddress(id))
	var addrs []string
	for _, addr := range all {
		if addr != "" && !slices.Contains(addrs, addr) {
			addrs = append(addrs, addr)
		}
	}

	return addrs
}

// exchangeAddresses exchanges addresses with the other managers, and searches for those that
// do not answer, until ctx ends.
func (n *Node) exchangeAddresses(ctx context.Context) {
	tick := time.NewTicker(exchangeEvery)
	defer tick.Stop()

	var calls sync.WaitGroup
	defer calls.Wait()

	times := exchangeTimes{answered: map[string]time.Time{}, inProgress: map[string]bool{}}
	began := time.Now()
	for {
		anyMissing := false
		others := n.addressBook.Others(n.state.Now())
		for id := range others {
			if times.tryBegin(id) {
				calls.Go(func() { times.end(id, n.exchangeWith(ctx, id)) })
			}

			_, alive := n.heartbeats.Alive(id, time.Now())
			if !alive && time.Since(began) > missingAfter {
				anyMissing = true
			}
		}

		alone := len(others) == 0 && n.leaderID() == ""
		shouldSearch := n.cfg.FindManagers != nil && (anyMissing || alone)
		if shouldSearch && times.tryBegin("") {
			calls.Go(func() {
				n.searchManagers(ctx, n.cfg.FindManagers(ctx))
				times.end("", true)
			})
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// exchangeWith exchanges addresses with a manager, and reports whether it answered.
func (n *Node) exchangeWith(ctx context.Context, id string) bool {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()

	var theirs transport.AddressExchange
	if err := n.calls.short.Post(ctx, id, pathAddresses, n.addressBook.Message(), &theirs); err != nil {
		n.log.Debug("addresses not exchanged with a manager", "id", id, "error", err)
		return false
	}

	n.addressBook.Merge(id, theirs)
	return true
}

func (n *Node) handleAddresses(
	_ context.Context,
	from rpc.Peer,
	m transport.AddressExchange,
) (transport.AddressExchange, error) {
	n.addressBook.Merge(from.ID, m)
	return n.addressBook.Message(), nil
}

// searchManagers tries addresses and records which managers answer there.
func (n *Node) searchManagers(ctx context.Context, addresses []string) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()

	var calls sync.WaitGroup
	for _, addr := range addresses {
		calls.Go(func() {
			id, err := n.port.Identify(ctx, addr)
			switch {
			case err != nil:
				n.log.Debug("no manager found at an address", "address", addr, "error", err)
			case id != n.cfg.ID:
				n.addressBook.SetReached(id, addr)
				n.exchangeWith(ctx, id)
			}
		})
	}

	calls.Wait()
}

// exchangeTimes stores when each manager last answered. The id "" stands for the search for
// missing managers.
type exchangeTimes struct {
	mu         sync.Mutex // guards both maps; each exchange ends in a goroutine of its own
	answered   map[string]time.Time
	inProgress map[string]bool // an exchange is in progress
}

// tryBegin reports whether an exchange should begin now, and marks it as begun.
func (times *exchangeTimes) tryBegin(id string) bool {
	times.mu.Lock()
	defer times.mu.Unlock()

	if times.inProgress[id] || time.Since(times.answered[id]) < exchangeRepeatEvery {
		return false
	}

	times.inProgress[id] = true
	return true
}

func (times *exchangeTimes) end(id string, answered bool) {
	times.mu.Lock()
	defer times.mu.Unlock()
	times.inProgress[id] = false
	if answered {
		times.answered[id] = time.Now()
	}
}
