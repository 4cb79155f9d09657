package cluster

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/cluster/transport"
	"bcm/internal/backoff"
)

// Paths of the calls between managers. All use POST, since net/http may repeat a GET by
// itself.
const (
	pathEntries     = "/v1/entries"  // several encoded fsm.Entry -> entriesResponse
	pathIndex       = "/v1/index"    // empty -> indexResponse
	pathHeartbeat   = "/v1/soft"     // heartbeat.Message -> heartbeat.Reply
	pathAddresses   = "/v1/meet"     // transport.AddressExchange -> transport.AddressExchange
	pathTryLogin    = "/v1/try"      // loginlimit.Login -> loginPermit
	pathLoginResult = "/v1/told"     // loginResult -> empty
	pathTransfer    = "/v1/transfer" // memberRequest -> empty
	pathRemove      = "/v1/remove"   // memberRequest -> empty
	pathRestore     = "/v1/restore"  // a snapshot -> empty
	pathFolder      = "/v1/folder"   // folderResponse -> empty
	pathUnlock      = "/v1/unlock"   // loginlimit.Login, without a network -> empty
	pathProbe       = "/v1/probe"    // probeRequest -> empty
	pathRevoked     = "/v1/revoked"  // tokenList -> tokenList
	pathClocks      = "/v1/clocks"   // several clock.Reading -> clock.Reading
)

const (
	// maxCallConns limits the connections to one member. When the leader changes, all waiting
	// callers turn to the new one at once. Without a limit, each would open a connection:
	// the handshakes would take longer than the changes themselves, and the port would
	// refuse most of them.
	maxCallConns = 16

	// maxShortCallConns limits the connections for short calls, and separately those for
	// heartbeats. They are kept apart from maxCallConns, since changes that wait for a slow disk at
	// the leader may occupy all of those, and nodes must not appear offline meanwhile.
	maxShortCallConns = 2
)

// memberRequest identifies a member.
type memberRequest struct {
	ID string `cbor:"id"`
}

// callClients has the clients for calls to other managers.
type callClients struct {
	changes    *rpc.Client // forwarded changes and requests for a read index
	heartbeats *rpc.Client
	clocks     *rpc.Client
	short      *rpc.Client // calls that are answered without using the log
	probes     *rpc.Client // calls that may take long, such as for servers outside the grid
}

func newCallClients(p *transport.Port) *callClients {
	return &callClients{
		changes:    rpc.NewClient(p, maxCallConns),
		heartbeats: rpc.NewClient(p, maxShortCallConns),
		clocks:     rpc.NewClient(p, maxShortCallConns),
		short:      rpc.NewClient(p, maxShortCallConns),
		probes:     rpc.NewClient(p, maxCallConns),
	}
}

func (c *callClients) close() {
	for _, client := range []*rpc.Client{c.changes, c.heartbeats, c.clocks, c.short, c.probes} {
		client.Close()
	}
}

// serveCalls serves the calls of other managers until ctx ends or the port is closed.
func (n *Node) serveCalls(ctx context.Context) error {
	server := &http.Server{
		Handler:           n.handler(),
		ReadHeaderTimeout: 5 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    16 << 10,
		ErrorLog:          n.log.Named("calls").StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}

	stop := context.AfterFunc(ctx, func() { server.Close() })
	defer stop()

	err := server.Serve(transport.OverTLS(server, n.port.Listener(transport.ALPNRPC)))
	closeErr := server.Close()
	select {
	case <-n.done:
		return nil
	case <-ctx.Done():
		return nil
	default:
		return errors.Join(err, closeErr)
	}
}

func (n *Node) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+pathEntries, rpc.Handle(n.log, n.handleEntries))
	mux.HandleFunc("POST "+pathIndex, rpc.Handle(n.log, n.handleIndex))
	mux.HandleFunc("POST "+pathHeartbeat, rpc.Handle(n.log, n.handleHeartbeat))
	mux.HandleFunc("POST "+pathClocks, rpc.Handle(n.log, n.handleClocks))
	mux.HandleFunc("POST "+pathAddresses, rpc.Handle(n.log, n.handleAddresses))
	mux.HandleFunc("POST "+pathTryLogin, rpc.Handle(n.log, n.handleTryLogin))
	mux.HandleFunc("POST "+pathLoginResult, rpc.Handle(n.log, n.handleLoginResult))
	mux.HandleFunc("POST "+pathTransfer, rpc.Handle(n.log, n.handleTransfer))
	mux.HandleFunc("POST "+pathRemove, rpc.Handle(n.log, n.handleRemove))
	mux.HandleFunc("POST "+pathRestore, n.handleRestore)
	mux.HandleFunc("POST "+pathFolder, rpc.Handle(n.log, n.handleFolder))
	mux.HandleFunc("POST "+pathProbe, rpc.Handle(n.log, n.handleProbe))
	mux.HandleFunc("POST "+pathRevoked, rpc.Handle(n.log, n.handleRevoked))
	mux.HandleFunc("POST "+pathUnlock, rpc.Handle(n.log, n.handleUnlock))
	mux.HandleFunc("POST "+rootLoginPath, rpc.Handle(n.log, n.handleRootLogin))
	mux.HandleFunc("POST "+passwordResetPath, rpc.Handle(n.log, n.handlePasswordReset))

	return mux
}

// requireLeader returns an error for a call that only the leader can serve, if this node does not
// lead or the peer is no longer a manager.
func (n *Node) requireLeader(from rpc.Peer) error {
	if !n.isLeader() {
		return &rpc.LeaderError{Cause: raft.ErrNotLeader}
	}

	err := checkKnownManager(n.state.Now(), from.Identity, from.Certificate)
	if err != nil && n.leader.ReadyTerm.Load() != n.raft.CurrentTerm() {
		return &rpc.LeaderError{Cause: raft.ErrNotLeader} // the state here may not contain the peer yet
	}

	return err
}

// emptyBody is the body of a request or response that carries no data.
type emptyBody struct{}

// handleIndex returns an index that covers every write acknowledged so far.
func (n *Node) handleIndex(ctx context.Context, _ rpc.Peer, _ emptyBody) (indexResponse, error) {
	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()
	index, err := n.confirmedIndex(ctx)
	return indexResponse{index, n.latestCommit()}, err
}

// runOnLeader calls local if this node leads, and otherwise sends a request to the leader. Without
// a leader it waits for one.
func (n *Node) runOnLeader(ctx context.Context, path string, in, out any, local func(context.Context) error) error {
	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	retry := backoff.New(firstRetryPause, maxRetryPause)
	for {
		changed := n.leader.Changed()
		var err error
		switch leader := n.leaderID(); {
		case n.isLeader():
			err = local(ctx)
		case leader == "" || leader == n.cfg.ID:
			err = &rpc.LeaderError{Cause: raft.ErrNotLeader}
		default:
			err = n.calls.short.Post(ctx, leader, path, in, out)
		}

		var leaderErr *rpc.LeaderError
		if !errors.As(err, &leaderErr) {
			return err
		}

		noMajority := n.noMajority()
		if noMajority != nil && !leaderErr.OutcomeUnknown {
			return noMajority
		}

		waitUntil(ctx, changed, time.Now().Add(retry.Next()))
		if leaderErr.OutcomeUnknown || ctx.Err() != nil || n.closed() {
			return leaderErr.AsFSMError()
		}
	}
}
