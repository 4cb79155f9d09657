package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
)

// applied is the leader's answer to a forwarded entry.
type applied struct {
	Result fsm.Result `cbor:"result"`
	Commit commit     `cbor:"commit"`
}

// appliedAll is the leader's answer to several forwarded entries.
type appliedAll struct {
	Each   []outcome `cbor:"each"` // in the order of the entries
	Commit commit    `cbor:"commit"`
}

// outcome is the result of one of several forwarded entries.
type outcome struct {
	Status  int        `cbor:"status"` // status code, as if the entry had been sent in a call of its own
	Result  fsm.Result `cbor:"result"`
	Refusal *fsm.Error `cbor:"refusal,omitempty"`
}

// forward sends the entries of this member's callers to the leader in one call. Each caller is
// answered once the state here contains the change.
func (n *Node) forward(ctx context.Context, batch []*proposal) {
	go func() {
		defer n.forwards.free()
		leader := n.leaderID()
		if leader == "" || leader == n.cfg.ID {
			refuse(batch, &rpc.LeaderError{Cause: raft.ErrNotLeader})
			return
		}

		n.forwardTo(ctx, leader, batch)
	}()
}

// forwardTo sends a batch to the leader and delivers its answers. A change that the leader has
// applied also reaches this manager, even if another manager leads by then.
func (n *Node) forwardTo(ctx context.Context, leader string, batch []*proposal) {
	asking, stop := n.bounded(ctx)
	defer stop()

	asking, cancel := n.whileLeads(asking, leader)
	defer cancel()

	got, err := n.sendAll(asking, leader, batch)
	m, lost := errors.AsType[*rpc.LeaderError](err)
	switch {
	case lost && errors.Is(m.Cause, rpc.ErrUnknownCall):
		n.sendEach(ctx, asking, leader, batch)
	case err != nil:
		refuse(batch, err)
	default:
		n.settle(ctx, leader, batch, got)
	}
}

// sendAll sends the entries in one call.
func (n *Node) sendAll(ctx context.Context, leader string, batch []*proposal) (got appliedAll, err error) {
	entries := make([][]byte, len(batch))
	for i, p := range batch {
		if entries[i], err = fsm.Encode(p.entry); err != nil {
			return got, fsm.Errorf(fsm.Internal, "entries cannot be encoded: %v", err)
		}
	}

	err = n.calls.changes.Post(ctx, leader, pathEntries, entries, &got)
	if err == nil && len(got.Each) != len(batch) {
		err = &rpc.LeaderError{
			Cause:   fmt.Errorf("manager %s answered %d of %d entries", leader, len(got.Each), len(batch)),
			Unknown: true,
		}
	}

	return got, err
}

// sendEach sends each entry in a separate call, for a leader of an older version. The calls
// end with asking; ctx also covers the wait until the changes are visible here.
func (n *Node) sendEach(ctx, asking context.Context, leader string, batch []*proposal) {
	var wg sync.WaitGroup
	for _, p := range batch {
		wg.Go(func() {
			var got applied
			if err := n.calls.changes.Post(asking, leader, pathApply, p.entry, &got); err != nil {
				p.answer <- answer{err: err}
				return
			}

			n.settle(ctx, leader, []*proposal{p}, appliedAll{[]outcome{{http.StatusOK, got.Result, nil}}, got.Commit})
		})
	}

	wg.Wait()
}

// settle delivers the leader's answers once the state here contains all applied entries.
func (n *Node) settle(ctx context.Context, leader string, batch []*proposal, got appliedAll) {
	var newest uint64
	for _, o := range got.Each {
		if o.Status == http.StatusOK {
			newest = max(newest, o.Result.Index)
		}
	}

	soon, cancel := n.bounded(ctx)
	defer cancel()

	if _, late := n.waitForIndex(soon, newest, leader, got.Commit); late == nil {
		answerAll(leader, batch, got, nil)
		return
	}

	go func() { // a manager that has just started may lag; other entries must not wait for it
		ctx, cancel := context.WithTimeout(ctx, longestLag)
		defer cancel()
		_, late := n.state.View(ctx, newest)
		answerAll(leader, batch, got, late)
	}()
}

// longestLag is how long callers can wait until the state here contains a change. Most of
// them give up earlier.
const longestLag = time.Minute

// answerAll delivers the leader's answers. late says why the changes are not visible here.
func answerAll(leader string, batch []*proposal, got appliedAll, late error) {
	for i, p := range batch {
		o := got.Each[i]
		err := rpc.ErrorOf(leader, o.Status, o.Refusal)
		if err == nil && late != nil {
			err = fsm.Errorf(fsm.OutcomeUnknown, "the change was made at index %d, but cannot be seen here yet; "+
				"ask again with the same request id", o.Result.Index)
		}

		p.answer <- answer{o.Result, err}
	}
}

// handleApply applies an entry of another manager, as the leader.
func (n *Node) handleApply(ctx context.Context, from rpc.Peer, e fsm.Entry) (applied, error) {
	if err := n.leadsFor(from); err != nil {
		return applied{}, err
	}

	ctx, cancel := n.bounded(ctx)
	defer cancel()

	result, err := n.propose(ctx, e)
	return applied{result, n.committed()}, err
}

// handleEntries applies several entries of another manager, as the leader. Each has a separate
// encoding, so that an unreadable one does not affect the others.
func (n *Node) handleEntries(ctx context.Context, from rpc.Peer, entries [][]byte) (appliedAll, error) {
	if err := n.leadsFor(from); err != nil {
		return appliedAll{}, err
	}

	ctx, cancel := n.bounded(ctx)
	defer cancel()

	proposals := make([]*proposal, len(entries))
	errs := make([]error, len(entries))
	for i, data := range entries {
		var e fsm.Entry
		if err := fsm.Decode(data, &e); err != nil {
			errs[i] = fsm.Errorf(fsm.Invalid, "the entry cannot be read: %v", err)
			continue
		}

		proposals[i], errs[i] = n.enqueue(ctx, e)
	}

	all := appliedAll{Each: make([]outcome, len(entries))}
	for i, p := range proposals {
		var result fsm.Result
		if errs[i] == nil {
			result, errs[i] = n.batches.wait(ctx, p)
		}

		status, refusal := rpc.StatusOf(errs[i])
		all.Each[i] = outcome{status, result, refusal}
	}

	all.Commit = n.committed()
	return all, nil
}
