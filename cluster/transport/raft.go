package transport

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const (
	raftTimeout = 5 * time.Second
	raftConns   = 3 // connections kept open to each member

	// noPipelining disables raft's pipelining. In raft 1.7.3, a leader can deadlock when it
	// learns of a newer term from one answer while it sends the next message. The goroutine
	// then never ends, and neither does shutting down raft.
	noPipelining = 1
)

// Raft limits the number of entries in a message to a follower, and gives each message the
// same timeout. Entries have between a few hundred bytes and megabytes, so a follower behind a
// slow connection would never receive a message of large ones completely.
const (
	maxMessageBytes   = 256 << 10 // bytes of entries in a message, unless a single entry is larger
	minBytesPerSecond = 32 << 10  // a message gets as much time as it needs at this speed

	entryOverhead = 64 // approximate size of an entry in a message, in addition to its data
)

// Raft is raft's transport to the other members. It can also pass messages to raft that
// this member has created itself.
type Raft struct {
	*raft.NetworkTransport
	inbox chan raft.RPC
	done  chan struct{}
	once  sync.Once
	muted atomic.Bool
}

// NewRaft returns the transport of the member with an id, over its port. It passes incoming
// messages on to raft, unless the function intercept has answered them.
func NewRaft(p *Port, id string, intercept func(raft.RPC) bool, log hclog.Logger) *Raft {
	under := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:                  raftStream{p.listeners[ALPNRaft], p, id},
		MaxPool:                 raftConns,
		MaxRPCsInFlight:         noPipelining,
		Timeout:                 raftTimeout,
		Logger:                  log,
		MsgpackUseNewTimeFormat: true,
	})

	t := &Raft{
		NetworkTransport: under,
		inbox:            make(chan raft.RPC),
		done:             make(chan struct{}),
	}

	go func() {
		for {
			select {
			case rpc := <-under.Consumer():
				if !t.refuse(rpc) && !intercept(rpc) {
					t.put(rpc)
				}
			case <-t.done:
				return
			}
		}
	}()

	return t
}

var errMuted = errors.New("the manager takes no part at the moment")

// SetMuted says whether to drop all messages, in both directions. It returns the previous setting.
func (t *Raft) SetMuted(muted bool) bool { return t.muted.Swap(muted) }

// Muted reports whether messages are dropped.
func (t *Raft) Muted() bool { return t.muted.Load() }

// refuse answers an incoming message with an error if the transport is muted.
func (t *Raft) refuse(rpc raft.RPC) bool {
	muted := t.Muted()
	if muted {
		rpc.Respond(nil, errMuted)
	}

	return muted
}

// SetHeartbeatHandler implements [raft.Transport].
func (t *Raft) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		if !t.refuse(rpc) {
			handle(rpc)
		}
	})
}

// RequestPreVote implements [raft.WithPreVote]. Each election of a follower begins with it.
func (t *Raft) RequestPreVote(
	id raft.ServerID,
	to raft.ServerAddress,
	args *raft.RequestPreVoteRequest,
	resp *raft.RequestPreVoteResponse,
) error {
	if t.Muted() {
		return errMuted
	}
	return t.NetworkTransport.RequestPreVote(id, to, args, resp)
}

// Consumer implements [raft.Transport].
func (t *Raft) Consumer() <-chan raft.RPC { return t.inbox }

func (t *Raft) put(rpc raft.RPC) {
	select {
	case t.inbox <- rpc:
	case <-t.done:
	}
}

// Close closes the transport. Raft calls it, too.
func (t *Raft) Close() error {
	t.once.Do(func() { close(t.done) })
	return t.NetworkTransport.Close()
}

// InjectCommit passes a commit to raft in a message like those of the leader. Raft checks its
// term and entry as usual, and refuses outdated ones.
func (t *Raft) InjectCommit(ctx context.Context, leader string, index, term uint64) {
	answer := make(chan raft.RPCResponse, 1)
	t.put(raft.RPC{
		RespChan: answer,
		Command: &raft.AppendEntriesRequest{
			RPCHeader:         headerOf(leader),
			Term:              term,
			PrevLogEntry:      index,
			PrevLogTerm:       term,
			LeaderCommitIndex: index,
		},
	})

	select {
	case <-answer:
	case <-ctx.Done():
	case <-t.done:
	}
}

// FollowerReply is a member's answer to a raft heartbeat.
type FollowerReply struct {
	Term      uint64
	LastIndex uint64 // last index of its log
}

// Heartbeat sends an append message without entries, as a leader does regularly.
func (t *Raft) Heartbeat(to, leader string, term uint64) (FollowerReply, error) {
	var answer raft.AppendEntriesResponse
	err := t.AppendEntries(raft.ServerID(to), raft.ServerAddress(to),
		&raft.AppendEntriesRequest{RPCHeader: headerOf(leader), Term: term}, &answer)
	return FollowerReply{answer.Term, answer.LastLog}, err
}

// StartElection tells a follower to start an election at once.
func (t *Raft) StartElection(to, leader string) error {
	return t.TimeoutNow(raft.ServerID(to), raft.ServerAddress(to),
		&raft.TimeoutNowRequest{RPCHeader: headerOf(leader)}, &raft.TimeoutNowResponse{})
}

func headerOf(id string) raft.RPCHeader {
	return raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax,
		ID:              []byte(id),
		Addr:            []byte(id),
	}
}

// AppendEntries implements [raft.Transport]. It sends as many of the entries as fit into a
// message. Raft reads from args afterwards which ones were sent, and continues after them.
func (t *Raft) AppendEntries(
	id raft.ServerID,
	to raft.ServerAddress,
	args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) error {
	if t.Muted() {
		return errMuted
	}

	if n := fittingEntries(args.Entries); n < len(args.Entries) {
		args.Entries = args.Entries[:n]
		args.LeaderCommitIndex = min(args.LeaderCommitIndex, args.Entries[n-1].Index)
	}
	return t.NetworkTransport.AppendEntries(id, to, args, resp)
}

// fittingEntries returns how many entries fit into a message.
func fittingEntries(entries []*raft.Log) int {
	size := 0
	for i, l := range entries {
		size += len(l.Data) + entryOverhead
		if size > maxMessageBytes && i > 0 {
			return i
		}
	}

	return len(entries)
}

// sizeAwareConn is a connection of raft to another member. Each write extends the deadline of the
// message according to its size.
type sizeAwareConn struct {
	net.Conn
	deadline time.Time
}

// SetDeadline starts a new message.
func (c *sizeAwareConn) SetDeadline(t time.Time) error {
	c.deadline = t
	return c.Conn.SetDeadline(t)
}

// Write implements [io.Writer].
func (c *sizeAwareConn) Write(b []byte) (int, error) {
	if !c.deadline.IsZero() {
		c.deadline = c.deadline.Add(time.Duration(len(b)) * time.Second / minBytesPerSecond)
		if err := c.Conn.SetDeadline(c.deadline); err != nil {
			return 0, err
		}
	}

	return c.Conn.Write(b)
}

// raftStream is the [raft.StreamLayer] on the port. Raft uses the ids of members as their
// addresses, so a member that moves needs no change of raft's configuration.
type raftStream struct {
	*protocolListener
	port *Port
	id   string
}

func (s raftStream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	conn, err := s.port.Dial(ctx, string(address), ALPNRaft)
	if err != nil {
		return nil, err
	}

	return &sizeAwareConn{Conn: conn}, nil
}

func (s raftStream) Addr() net.Addr { return idAddr(s.id) }

// idAddr is the address that raft uses for a member: its id.
type idAddr string

func (idAddr) Network() string  { return "bcm" }
func (a idAddr) String() string { return string(a) }
