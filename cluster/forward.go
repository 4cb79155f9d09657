package cluster

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/table"
)

// entriesResponse is the leader's answer to several forwarded entries.
type entriesResponse struct {
	Outcomes []entryOutcome `cbor:"each"` // in the order of the entries
	Commit   commit         `cbor:"commit"`
}

// entryOutcome is the result of one of several forwarded entries.
type entryOutcome struct {
	Status  int        `cbor:"status"` // status code, as if the entry had been sent in a call of its own
	Result  fsm.Result `cbor:"result"`
	Refusal *fsm.Error `cbor:"refusal,omitempty"`
}

// forward sends the entries of this member's callers to the leader in one call. Each caller is
// answered once the state here contains the change.
func (n *Node) forward(ctx context.Context, batch []*proposal) {
	go func() {
		defer n.forwards.ReleaseSlot()
		leader := n.leaderID()
		if leader == "" || leader == n.cfg.ID {
			failProposals(batch, &rpc.LeaderError{Cause: raft.ErrNotLeader})
			return
		}

		n.forwardTo(ctx, leader, batch)
	}()
}

// forwardTo sends a batch to the leader and delivers its answers. A change that the leader has
// applied also reaches this manager, even if another manager leads by then.
func (n *Node) forwardTo(ctx context.Context, leader string, batch []*proposal) {
	callCtx, stop := n.withDefaultTimeout(ctx)
	defer stop()

	callCtx, cancel := n.untilLeaderChanges(callCtx, leader)
	defer cancel()

	response, err := n.sendBatch(callCtx, leader, batch)
	if err != nil {
		failProposals(batch, err)
		return
	}

	n.answerWhenVisible(ctx, leader, batch, response)
}

// sendBatch sends the entries in one call.
func (n *Node) sendBatch(
	ctx context.Context,
	leader string,
	batch []*proposal,
) (response entriesResponse, err error) {
	entries := make([][]byte, len(batch))
	for i, p := range batch {
		if entries[i], err = table.Encode(p.Entry); err != nil {
			return response, fsm.Errorf(fsm.Internal, "entries cannot be encoded: %v", err)
		}
	}

	err = n.calls.changes.Post(ctx, leader, pathEntries, entries, &response)
	if err == nil && len(response.Outcomes) != len(batch) {
		err = &rpc.LeaderError{
			Cause: fmt.Errorf("manager %s answered %d of %d entries",
				leader, len(response.Outcomes), len(batch)),
			OutcomeUnknown: true,
		}
	}

	return response, err
}

// answerWhenVisible delivers the leader's answers once the state here contains all applied entries.
func (n *Node) answerWhenVisible(
	ctx context.Context,
	leader string,
	batch []*proposal,
	response entriesResponse,
) {
	var newest uint64
	for _, o := range response.Outcomes {
		if o.Status == http.StatusOK {
			newest = max(newest, o.Result.Index)
		}
	}

	waitCtx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	if _, waitErr := n.waitForIndex(waitCtx, newest, leader, response.Commit); waitErr == nil {
		answerAll(leader, batch, response, nil)
		return
	}

	go func() { // a manager that has just started may lag; other entries must not wait for it
		ctx, cancel := context.WithTimeout(ctx, visibilityTimeout)
		defer cancel()
		_, waitErr := n.state.View(ctx, newest)
		answerAll(leader, batch, response, waitErr)
	}()
}

// visibilityTimeout is how long callers can wait until the state here contains a change. Most of
// them give up earlier.
const visibilityTimeout = time.Minute

// answerAll delivers the leader's answers. waitErr says why the changes are not visible here.
func answerAll(leader string, batch []*proposal, response entriesResponse, waitErr error) {
	for i, p := range batch {
		o := response.Outcomes[i]
		err := rpc.ErrorOf(leader, o.Status, o.Refusal)
		if err == nil && waitErr != nil {
			err = fsm.Errorf(fsm.OutcomeUnknown, "the change was made at index %d, but cannot be seen here yet; "+
				"ask again with the same request id", o.Result.Index)
		}

		p.Resolve(o.Result, err)
	}
}

// handleEntries applies several entries of another manager, as the leader. Each has a separate
// encoding, so that an unreadable one does not affect the others.
func (n *Node) handleEntries(ctx context.Context, from rpc.Peer, entries [][]byte) (entriesResponse, error) {
	if err := n.requireLeader(from); err != nil {
		return entriesResponse{}, err
	}

	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	proposals := make([]*proposal, len(entries))
	errs := make([]error, len(entries))
	for i, data := range entries {
		var e fsm.Entry
		if err := table.Decode(data, &e); err != nil {
			errs[i] = fsm.Errorf(fsm.Invalid, "the entry cannot be read: %v", err)
			continue
		}

		proposals[i], errs[i] = n.enqueue(ctx, e)
	}

	all := entriesResponse{Outcomes: make([]entryOutcome, len(entries))}
	for i, p := range proposals {
		var result fsm.Result
		if errs[i] == nil {
			result, errs[i] = n.proposals.Wait(ctx, p)
		}

		status, refusal := rpc.StatusOf(errs[i])
		all.Outcomes[i] = entryOutcome{status, result, refusal}
	}

	all.Commit = n.latestCommit()
	return all, nil
}
