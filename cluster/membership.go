package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/grid"
	"bcm/fsm/sesamsync"
	"bcm/pki"
)

// While a manager was offline, it may have been removed, or the cluster may have been
// recovered without it. The others then refuse its connections, and it would wait for a
// leader forever. Worse, several removed managers could form a majority and lead the old
// cluster beside the new one. So each manager asks those that send it no heartbeats whether
// it is still a member.

const (
	firstMembershipCheck = time.Second
	membershipEvery      = 10 * time.Second
	membershipTimeout    = 5 * time.Second
	maxMembershipBytes   = 1 << 10
)

// membership tells a manager whether it is still a member.
type membership struct {
	Member     bool   `cbor:"member"`
	Generation uint64 `cbor:"generation"` // of the cluster to which the answering manager belongs
}

// serveMembership answers managers that ask about their membership.
func (n *Node) serveMembership(ctx context.Context) error {
	listener := n.port.Listener(transport.ALPNStanding)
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
			if err := n.answerMembership(ctx, conn); err != nil {
				n.log.Debug("cannot answer a manager that asks for its membership", "error", err)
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

	answer, err := fsm.Encode(membership{isMember(v, peer.ID, key), v.Generation()})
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

// isMember reports whether a manager with that id and key is a member. A rebuilt manager has
// the id of the lost one, but another key.
func isMember(v *fsm.View, id string, key []byte) bool {
	m, ok := v.Nodes.Get(id)
	if !ok || !m.Has(grid.RoleManager) {
		return false
	}

	cert, ok := v.Certificates.Get(m.Certificate)
	return !ok || len(cert.Key) == 0 || string(cert.Key) == string(key)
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

		next.Reset(membershipEvery)
	}
}

func (n *Node) askMembership(ctx context.Context, id string) (membership, error) {
	ctx, cancel := context.WithTimeout(ctx, membershipTimeout)
	defer cancel()

	conn, err := n.port.Dial(ctx, id, transport.ALPNStanding)
	if err != nil {
		return membership{}, err
	}
	defer conn.Close()

	if err := conn.SetDeadline(time.Now().Add(membershipTimeout)); err != nil {
		return membership{}, err
	}

	data, err := io.ReadAll(io.LimitReader(conn, maxMembershipBytes))
	if err != nil {
		return membership{}, err
	}

	var answer membership
	return answer, fsm.Decode(data, &answer)
}

// checkMembership returns an error if this manager has to stop. While it has a leader, only a
// newer generation of the cluster counts: it would learn of its removal from the leader.
func (n *Node) checkMembership(answer membership) error {
	mine := n.state.Now().Generation()
	switch {
	case answer.Member, n.leaderID() != "" && answer.Generation <= mine:
		return nil
	case answer.Generation > mine:
		return fmt.Errorf(
			"%w: the cluster was recovered without it at %s; "+
				"empty %s and join again (bcm token create --roles %s prints the command)",
			ErrRemoved, time.Unix(int64(answer.Generation), 0).UTC().Format(time.DateTime+" MST"),
			n.cfg.DataDir, grid.RoleManager)
	default:
		return fmt.Errorf("%w; remove %s to join again", ErrRemoved, n.cfg.DataDir)
	}
}

// admits returns an error if a peer may not use a protocol of the members' port. The certificate
// is verified already; admits checks what a certificate cannot say.
//
// A member that lags or has just joined does not know all others yet, but must still listen to a
// new leader. So an unknown manager with a valid certificate is admitted, while a removed one is
// refused.
func (n *Node) admits(peer pki.Identity, cert *x509.Certificate, alpn string) error {
	switch alpn {
	case transport.ALPNTunnel:
		return n.mayTunnel(peer.ID, serial(cert))
	case transport.ALPNRenew:
		return nil // the HTTP handler decides, and can tell the node why it was refused
	}

	if alpn != transport.ALPNAgent && !isManager(peer) {
		return fsm.Errorf(fsm.Denied, "%s %s is not a manager and may not use %s", peer.Kind, peer.ID, alpn)
	}
	if alpn == transport.ALPNStanding {
		return nil // removed managers may ask, too
	}

	v := n.state.Now()
	if wasRemoved(v, peer.ID) {
		return fsm.Errorf(fsm.Denied, "node %s was removed from the grid", peer.ID)
	}

	c, ok := v.Certificates.Get(serial(cert))
	if ok && c.RevokedAt != 0 {
		return fsm.Errorf(fsm.Denied, "certificate %s of node %s was revoked", serial(cert), peer.ID)
	}

	member, ok := v.Nodes.Get(peer.ID)
	if ok && alpn != transport.ALPNAgent && !member.Has(grid.RoleManager) {
		return fsm.Errorf(fsm.Denied, "node %s is no longer a manager", peer.ID)
	}

	return nil
}

// mayTunnel refuses nodes that provide no access to any SEP sesam server.
func (n *Node) mayTunnel(id, serial string) error {
	v := n.state.Now()
	if err := v.Admits(id, serial); err != nil {
		return err
	}

	member, _ := v.Nodes.Get(id)
	if !member.Does(grid.RoleSesam) || !sesamsync.Reaches(v, id) {
		return fsm.Errorf(fsm.Denied, "no SEP sesam server is reached through node %s", member.Name)
	}

	return nil
}

// requireKnownManager refuses managers that are missing from the state. It is for calls that change the state:
// the leader serves them, and its state is up to date.
func (n *Node) requireKnownManager(peer pki.Identity, cert *x509.Certificate) error {
	if err := n.admits(peer, cert, transport.ALPNRPC); err != nil {
		return err
	}
	return n.state.Now().Admits(peer.ID, serial(cert))
}

// wasRemoved reports whether a node has been removed. Its certificates remain in the state, as
// revoked.
func wasRemoved(v *fsm.View, id string) bool {
	if _, ok := v.Nodes.Get(id); ok {
		return false
	}

	for c := range v.Certificates.By("node", id) {
		if c.RevokedAt != 0 {
			return true
		}
	}

	return false
}

// awaitsRemoval reports whether raft still calls a removed manager. That manager cannot call
// others any more, and stays in the group until it knows of its removal (see
// [reconciler.removalDelivered]). Only the leader can tell it.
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

// serial returns the id that a certificate has in the state.
func serial(cert *x509.Certificate) string { return cert.SerialNumber.Text(16) }

// removalReported reports whether another manager has said that this one was removed. It must
// also have had no leader for a while: if it has just rejoined, managers that lag do not know
// it yet.
func (n *Node) removalReported(now time.Time) bool {
	since := n.leader.missingSince()
	noticed := n.port.RemovalNoticed()
	return !since.IsZero() && now.Sub(since) >= removalLimit && now.Sub(noticed) < removalLimit
}
