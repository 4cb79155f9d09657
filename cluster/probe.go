package cluster

import (
	"context"
	"strings"

	"bcm/cluster/rpc"
	"bcm/fsm"
)

// probeRequest asks a manager to run [Config.Probe].
type probeRequest struct {
	Body []byte `cbor:"body"`
}

// Probe runs [Config.Probe] on the manager with an id, and returns its error.
func (n *Node) Probe(ctx context.Context, manager string, body []byte) error {
	return n.calls.probes.Post(ctx, manager, pathProbe, probeRequest{body}, &emptyBody{})
}

func (n *Node) handleProbe(ctx context.Context, from rpc.Peer, in probeRequest) (emptyBody, error) {
	if err := checkKnownManager(n.state.Now(), from.Identity, from.Certificate); err != nil {
		return emptyBody{}, err
	}
	if n.cfg.Probe == nil {
		return emptyBody{}, fsm.Errorf(fsm.Unavailable, "this manager runs no tests")
	}

	if err := n.cfg.Probe(ctx, in.Body); err != nil {
		return emptyBody{}, fsm.Errorf(fsm.Invalid, "%s", strings.ToValidUTF8(err.Error(), "?"))
	}

	return emptyBody{}, nil
}
