package cluster

import (
	"context"
	"slices"
	"time"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// A connection to the leader can stay broken for weeks, and so long the state here stays as it was. If the other
// connections then break too, that state serves again. So a manager learns meanwhile which of its tokens have ended.

// maxAskedTokens keeps a request below [rpc.MaxBody].
const maxAskedTokens = 50_000

// tokenList has hashes of tokens, as of the index of a state.
type tokenList struct {
	Index  uint64   `cbor:"index"`
	Hashes [][]byte `cbor:"hashes,omitempty"`
}

// IsRevoked reports whether another manager has said that the token with a hash is no longer valid, although the
// state here still has it.
func (n *Node) IsRevoked(hash []byte) bool {
	revoked := fsm.ValueOf(n.revoked.Load())
	isSame := func(other []byte) bool { return slices.Equal(hash, other) }

	return n.state.Now().Index < revoked.Index && slices.ContainsFunc(revoked.Hashes, isSame)
}

// followRevocations asks a manager with a leader each second while this one has none, until ctx ends.
func (n *Node) followRevocations(ctx context.Context) {
	for backoff.Sleep(ctx, time.Second) == nil {
		v, now := n.state.Now(), time.Now()
		relay, _ := n.relay(now)
		if relay == "" {
			continue
		}

		asked := tokenList{Index: v.Index}
		for t := range v.Tokens.All() {
			if t.Kind != fsm.JoinToken && !t.Revoked && len(asked.Hashes) < maxAskedTokens {
				asked.Hashes = append(asked.Hashes, t.Hash)
			}
		}

		var revoked tokenList
		callCtx, cancel := context.WithTimeout(ctx, 2*time.Second)
		err := n.calls.probes.Post(callCtx, relay, pathRevoked, asked, &revoked)
		cancel()

		if err == nil {
			n.revoked.Store(&revoked)
		}
	}
}

// handleRevoked returns those of some tokens that are not valid here.
func (n *Node) handleRevoked(_ context.Context, from rpc.Peer, asked tokenList) (tokenList, error) {
	v := n.state.Now()
	if err := checkKnownManager(v, from.Identity, from.Certificate); err != nil {
		return tokenList{}, err
	}
	if v.Index < asked.Index { // it may lack new tokens
		return tokenList{}, fsm.Errorf(fsm.Unavailable, "this manager's state is older")
	}

	isValid := func(hash []byte) bool {
		_, _, err := command.Authenticate(v, hash, table.At(n.cfg.Now()))
		return err == nil
	}

	return tokenList{v.Index, slices.DeleteFunc(asked.Hashes, isValid)}, nil
}
