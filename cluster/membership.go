package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// While a manager was offline, it may have been removed, or the cluster may have been
// recovered without it. The others then refuse its connections, and it would wait for a
// leader forever. Worse, several removed managers could form a majority and lead the old
// cluster beside the new one. So each manager asks the managers that send it no heartbeats whether
// it is still a member.

const (
	firstMembershipCheck = time.Second
	membershipCheckEvery = 10 * time.Second
	membershipTimeout    = 5 * time.Second
	maxMembershipBytes   = 1 << 10
)

// membershipResponse tells a manager whether it is still a member.
type membershipResponse struct {
	Member     bool   `cbor:"member"`
	Generation uint64 `cbor:"generation"` // of the responder's cluster; a recovery raises it
}

// serveProtocol calls answer for each connection of a protocol that has one question and one answer.
func (n *Node) serveProtocol(ctx context.Context, alpn string, answer func(context.Context, net.Conn) error) error {
	listener := n.port.Listener(alpn)
	for {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			return err
		}

		go func() {
			defer conn.Close()
			if err := answer(ctx, conn); err != nil {
				n.log.Debug("cannot answer a node", "protocol", alpn, "error", err)
			}
		}()
	}
}

func (n *Node) answerMembership(ctx context.Context, conn net.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, membershipTimeout)
	defer cancel()

	if err := conn.SetDeadline(time.Now().Add(membershipTimeout)); err != nil {
		return err
	}

	peer, key, err := peerKey(conn)
	if err != nil {
		return err
	}

	v, err := n.View(ctx, fsm.Linearizable()) // the local state may be outdated
	if err != nil {
		return err
	}

	answer, err := table.Encode(membershipResponse{isMember(v, peer.ID, key), v.Generation()})
	if err != nil {
		return err
	}

	_, err = conn.Write(answer)
	return err
}

// peerKey returns the identity of the peer and the digest of its public key.
func peerKey(conn net.Conn) (pki.Identity, []byte, error) {
	c, ok := conn.(*tls.Conn)
	if !ok {
		return pki.Identity{}, nil, fmt.Errorf("connection of type %T", conn)
	}

	state := c.ConnectionState()
	peer, err := pki.PeerOf(state)
	if err != nil {
		return peer, nil, err
	}

	return peer, pki.KeyDigest(state.PeerCertificates[0].RawSubjectPublicKeyInfo), nil
}

// watchMembership checks this manager's own membership until ctx ends. It returns an error
// that wraps [ErrRemoved] if the manager was removed.
func (n *Node) watchMembership(ctx context.Context) error {
	next := time.NewTimer(firstMembershipCheck)
	defer next.Stop()
	for {
		select {
		case <-next.C:
		case <-ctx.Done():
			return nil
		}

		for _, s := range n.raft.GetConfiguration().Configuration().Servers {
			id := string(s.ID)
			_, alive := n.heartbeats.Alive(id, time.Now())
			if alive || id == n.cfg.ID {
				continue
			}

			answer, err := n.askMembership(ctx, id)
			if err != nil {
				n.log.Debug("cannot ask a manager whether this one is still a member", "id", id, "error", err)
				continue
			}

			if err := n.checkMembership(answer); err != nil {
				return err
			}
		}

		next.Reset(membershipCheckEvery)
	}
}

func (n *Node) askMembership(ctx context.Context, id string) (membershipResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, membershipTimeout)
	defer cancel()

	conn, err := n.port.Dial(ctx, id, transport.ALPNMembership)
	if err != nil {
		return membershipResponse{}, err
	}
	defer conn.Close()

	if err := conn.SetDeadline(time.Now().Add(membershipTimeout)); err != nil {
		return membershipResponse{}, err
	}

	data, err := io.ReadAll(io.LimitReader(conn, maxMembershipBytes))
	if err != nil {
		return membershipResponse{}, err
	}

	var answer membershipResponse
	return answer, table.Decode(data, &answer)
}

// checkMembership returns an error if this manager has to stop. While it has a leader, only a
// newer generation of the cluster counts: it would learn of its removal from the leader.
func (n *Node) checkMembership(answer membershipResponse) error {
	mine := n.state.Now().Generation()
	switch {
	case answer.Member, n.leaderID() != "" && answer.Generation <= mine:
		return nil
	case answer.Generation > mine:
		return fmt.Errorf(
			"%w: the cluster was recovered without it at %s; "+
				"empty %s and join again (bcm token create --roles %s prints the command)",
			ErrRemoved, time.Unix(int64(answer.Generation), 0).UTC().Format(time.DateTime+" MST"),
			n.cfg.DataDir, fsm.RoleManager)
	default:
		return fmt.Errorf("%w; remove %s to join again", ErrRemoved, n.cfg.DataDir)
	}
}

// checkAdmission returns an error if a peer may not use a protocol of the members' port now.
func (n *Node) checkAdmission(peer pki.Identity, cert *x509.Certificate, alpn string) error {
	err := checkAdmission(n.state.Now(), peer, cert, alpn)
	servesElections := alpn == transport.ALPNRaft || alpn == transport.ALPNRPC
	if err != nil && servesElections && n.needsRemovedVoter(peer.ID) {
		return nil // the leader still refuses its changes; see [checkKnownManager]
	}

	return err
}

// needsRemovedVoter reports whether a removed manager still has a vote without which there is no majority. If the
// others shut it out now and lost their leader, they could never elect one that takes it out of the group.
func (n *Node) needsRemovedVoter(id string) bool {
	v := n.state.Now()
	voters := slices.DeleteFunc(slices.Clone(n.servers()), isNonvoter)

	var removed []string
	for _, s := range voters {
		if wasRemoved(v, string(s.ID)) {
			removed = append(removed, string(s.ID))
		}
	}

	othersAreMajority := len(voters)-len(removed) > len(voters)/2
	return slices.Contains(removed, id) && !othersAreMajority
}

// awaitsRemoval reports whether raft still calls a removed manager. That manager cannot call
// others any more, and stays in the group until it knows of its removal (see
// [removalLimit]). Only the leader can tell it.
func (n *Node) awaitsRemoval(id string) bool {
	v := n.state.Now()
	if _, ok := v.Nodes.Get(id); ok {
		return false
	}

	for c := range v.Certificates.By("node", id) {
		if c.RevokedAt != 0 && time.Since(c.RevokedAt.Time()) < removalLimit {
			return true
		}
	}

	return false
}

// removalReported reports whether another manager has said that this one was removed. It must
// also have had no leader for a while: if it has just rejoined, managers that lag do not know
// it yet.
func (n *Node) removalReported(now time.Time) bool {
	since := n.leader.MissingSince()
	noticed := n.port.RemovalNoticeAt()
	return !since.IsZero() && now.Sub(since) >= removalLimit && now.Sub(noticed) < removalLimit
}
