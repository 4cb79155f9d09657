package daemon

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http/httptrace"
	"slices"
	"sync/atomic"
	"time"

	"bcm/internal/advice"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/api/agentclient"
	"bcm/cluster/gossip"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/internal/admission"
	"bcm/internal/backoff"
	"bcm/pki"
)

// describeNode describes this node to the managers when it joins.
func describeNode(c config.Config, at service.Endpoints, id *agent.Identity, roles []string) fsm.NewNode {
	return fsm.NewNode{
		ID:          id.ID(),
		Name:        id.Name(),
		Roles:       roles,
		Site:        c.Site,
		Labels:      c.Labels,
		Addresses:   at.Addresses(),
		Version:     Version,
		Understands: fsm.Version,
		Slots:       c.Slots,
		Removable:   c.Storage.Removable,
	}
}

// joinGrid joins the grid with the token and addresses in arguments, and saves the node's new
// identity. find, which may be nil, returns further addresses of managers for each attempt.
//
// hosts are the names for the certificate of a manager.
func joinGrid(
	ctx context.Context,
	arguments []string,
	id *agent.Identity,
	self fsm.NewNode,
	find func(context.Context) ([]string, error),
	hosts []string,
	log hclog.Logger,
) (agentclient.Admission, error) {
	token, addresses, err := agentclient.SplitJoin(arguments)
	if err != nil {
		return agentclient.Admission{}, usage.Errorf("--join: %v", err)
	}
	if token == nil {
		return agentclient.Admission{}, usage.Errorf("--join: this node has not joined yet and needs a " +
			"join token; create one with: bcm token create --roles …. " +
			"If it has joined before, check that the disk with its data directory is mounted")
	}

	if len(addresses) == 0 && find == nil {
		return agentclient.Admission{}, usage.Errorf("--join: give the address of a manager with the " +
			"token (host:7443), or a gossip key and an address to start from")
	}

	csr, err := id.SigningRequest(hosts...)
	if err != nil {
		return agentclient.Admission{}, err
	}

	log.Info("joining the grid", "node", self.Name, "roles", self.Roles, "managers", addresses)

	for pauses := backoff.New(time.Second/2, maxJoinPause); ; {
		var found []string
		if find != nil {
			if found, err = find(ctx); err != nil {
				return agentclient.Admission{}, err
			}
		}

		a, retry, err := joinOnce(ctx, *token, slices.Concat(addresses, found), id, self, csr)
		if !retry {
			return a, err
		}

		wait := admission.WaitAfter(err)
		if wait > 0 {
			log.Info("the managers are busy; joining later", "after", wait.Round(time.Second))
		} else {
			log.Warn("joining failed; retrying", "error", err)
		}

		if token.Lasting || wait > 0 {
			service.Ready(log) // systemd would give up; the managers may even be installed after this host
		}

		pause := pauses.Next()
		if backoff.Sleep(ctx, cmp.Or(wait, pause/2+rand.N(pause))) != nil {
			return a, joinError(ctx, errors.Join(ctx.Err(), err))
		}
	}
}

const maxJoinPause = 10 * time.Second

// joinOnce asks each manager once, and saves the node's new identity. After an error, retry tells whether a later
// attempt may succeed.
func joinOnce(
	ctx context.Context,
	token pki.Token,
	addresses []string,
	id *agent.Identity,
	self fsm.NewNode,
	csr []byte,
) (a agentclient.Admission, retry bool, err error) {
	if len(addresses) == 0 {
		return a, true, errors.New("no manager was found")
	}

	round, endRound := context.WithCancelCause(ctx)
	defer endRound(nil)

	a, err = agentclient.Join(round, token, addresses, csr, self, endRound)
	switch {
	case err != nil && round.Err() != nil && ctx.Err() == nil:
		return a, true, context.Cause(round)
	case err != nil:
		return a, false, joinError(ctx, explainTakenName(err, self.Name))
	}

	if err := id.Accept(a.Cluster, a.Certificate, a.CA, a.Peers()); err != nil {
		return a, false, err
	}

	return a, false, id.SetJoinTokenID(token.ID)
}

// explainTakenName adds the next step to the refusal of a name that another node has, as happens to
// machines made from one template. It returns other errors unchanged.
func explainTakenName(err error, name string) error {
	refused, ok := errors.AsType[*fsm.Error](err)
	if !ok || refused.Code != fsm.Conflict {
		return err
	}

	if !slices.ContainsFunc(refused.Fields, func(f fsm.FieldError) bool { return f.Field == "name" }) {
		return err
	}

	return fsm.Errorf(fsm.Conflict, "%s; join with another --name, or set name in the configuration "+
		"(the default is the host name). "+
		"If this machine is that node, check that the disk with its data directory is mounted. "+
		"If this machine replaces a lost node, remove that one first: bcm node remove %s",
		refused.Message, advice.Quote(name))
}

// joinError returns the error for a node that did not join, because ctx has ended or the managers
// refuse it.
func joinError(ctx context.Context, err error) error {
	wrapped := fmt.Errorf("joining the grid: %w", err)
	if fsm.CodeOf(err) == fsm.Unauthorized { // hides the hint to log in, because the join token was rejected
		wrapped = fmt.Errorf("joining the grid: %v", err) //nolint:errorlint // wrapping it would show the hint
	}
	if ctx.Err() != nil {
		return wrapped
	}

	return service.Permanent(wrapped)
}

// join joins the grid with the configured token.
func (n *node) join(ctx context.Context) error {
	find := n.findByGossip
	if n.cfg.Gossip.KeyFile == "" {
		find = nil
	}

	self := describeNode(n.cfg, n.endpoints, n.identity, n.roles())
	_, err := joinGrid(ctx, n.cfg.Join, n.identity, self, find, nil, n.log)

	return err
}

// findByGossip gives up soon, so that an outdated key doesn't keep the node from the addresses that it has.
func (n *node) findByGossip(ctx context.Context) ([]string, error) {
	limit := 2 * time.Second
	if len(n.cfg.Join) == 1 { // only the token
		limit = gossipTimeout
	}

	asking, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	found, err := n.discover(asking, gossip.Discover)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, nil // the search has logged the reason
	}

	return found, err
}

// renewExpired renews the expired certificate of a node. If no manager can decide yet, for
// example because the whole grid is starting, the node starts anyway and asks again
// later. If the renewal is refused, the node joins again if it has a new join token.
func (n *node) renewExpired(ctx context.Context) error {
	csr, err := n.identity.SigningRequest()
	if err != nil {
		return err
	}

	asking, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()

	cert, ca, err := agentclient.New(n.identity.Holder, n.identity.Managers(), nil).Renew(asking, csr)
	if err == nil {
		n.log.Info("renewed the expired certificate", "ended", n.identity.Holder.Certificate().NotAfter.UTC())
		return n.identity.Accept(n.identity.Cluster(), cert, ca, nil)
	}

	if n.hasNewToken() {
		n.log.Warn("the certificate has expired and was not renewed; joining again", "error", err)
		return n.join(ctx)
	}

	if fsm.CodeOf(err) == fsm.Denied {
		return fmt.Errorf("the node's certificate has expired, and the managers refuse to renew it: %w", err)
	}

	n.log.Warn("the certificate has expired, and no manager has renewed it yet; retrying", "error", err)
	return nil
}

// hasNewToken reports whether the node has a join token that it has not used before. A lasting
// one doesn't count, because it stays in the files of a removed node.
func (n *node) hasNewToken() bool {
	token, _, err := agentclient.SplitJoin(n.cfg.Join)
	return err == nil && token != nil && !token.Lasting && token.ID != n.identity.JoinTokenID()
}

// rejoinTimeout limits how long a start waits for the node to join again.
const rejoinTimeout = 30 * time.Second

// rejoin lets a node join again with its old identity if the managers no longer know it: it
// was removed, or an older snapshot was restored. This needs a new token, so that a removed node
// does not return with the one that is still in its configuration. If joining fails, the node
// continues, since it may still belong to the grid.
func (n *node) rejoin(ctx context.Context) {
	if !n.hasNewToken() || !n.hasOtherRoots() && !n.isLockedOut(ctx) {
		return
	}

	n.log.Warn("the managers no longer know this node; joining again")
	ctx, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()

	if err := n.join(ctx); err != nil {
		n.log.Warn("joining again failed; continuing as before", "error", err)
	}
}

// hasOtherRoots reports whether the join token names other roots than the node trusts now: it has missed a rotation,
// or the managers were rebuilt from a state before one. The start has checked that it is for the same cluster.
func (n *node) hasOtherRoots() bool {
	token, _, err := agentclient.SplitJoin(n.cfg.Join)
	pin, _ := pki.Pin(n.identity.Holder.Bundle())

	return err == nil && token != nil && token.Pin != pin
}

// isLockedOut reports whether a manager closes the connection of this node after the TLS
// handshake, as managers do for removed nodes. A busy manager closes connections before the
// handshake.
func (n *node) isLockedOut(ctx context.Context) bool {
	var handshakeDone atomic.Bool
	trace := &httptrace.ClientTrace{
		TLSHandshakeDone: func(_ tls.ConnectionState, err error) {
			if err == nil {
				handshakeDone.Store(true)
			}
		},
	}

	ctx = httptrace.WithClientTrace(ctx, trace)

	managers := agentclient.New(n.identity.Holder, n.identity.Managers(), nil)
	defer managers.Refresh()

	_, err := managers.Orders(ctx, n.identity.ID(), 0)
	return err != nil && handshakeDone.Load()
}
