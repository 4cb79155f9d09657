package founding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/cluster/gossip"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/pki"
)

const (
	roundPause   = time.Second
	repeatEvery  = time.Minute // of an unchanged reason in the log
	maxClockSkew = 5 * time.Minute
)

// Config describes a manager without a cluster.
type Config struct {
	Dir      string
	Identity *agent.Identity
	Node     fsm.NewNode
	Hosts    []string // for its certificate
	Secret   pki.Token

	Founders []string // addresses of their APIs; a host may also be the name of a node that gossip finds
	Others   []string // further addresses at which a cluster may be running
	Seeds    []string // for gossip

	Network transport.Network
	Listen  fsm.Addresses // [Wait] opens and closes the ports API, Member and Gossip

	PasswordHash func() (string, error) // of the first administrator

	// Join tries once to join the cluster at the addresses. After an error, retry tells whether waiting may help.
	Join func(ctx context.Context, addresses []string) (retry bool, err error)

	Log hclog.Logger
}

// waiter is a manager without a cluster.
type waiter struct {
	Config
	client  *http.Client
	ring    *gossip.Ring
	csr     []byte
	started time.Time

	mu      sync.Mutex
	agreed  []string
	reason  string   // why it waits
	heard   string   // address of the last node of an existing cluster
	callers []string // addresses to ask in the next round
}

// Wait returns when the directory is that of a member, because the manager has founded or joined a cluster.
func Wait(ctx context.Context, cfg Config) (err error) {
	w := &waiter{
		Config:  cfg,
		client:  newClient(cfg.Secret, cfg.Network),
		started: time.Now(),
		reason:  "waiting for " + strings.Join(slices.Concat(cfg.Founders, cfg.Others), ", "),
	}
	defer w.client.CloseIdleConnections()

	if w.csr, err = cfg.Identity.SigningRequest(cfg.Hosts...); err != nil {
		return err
	}

	w.Log.Info(w.reason)
	return w.withPorts(ctx, w.run)
}

func (w *waiter) run(ctx context.Context) error {
	for logged := time.Now(); ; {
		agreed, reason, err := w.round(ctx)
		if err != nil || reason == "" || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}

		if reason != w.reason || time.Since(logged) >= repeatEvery {
			w.Log.Warn(reason)
			logged = time.Now()
		}

		w.mu.Lock()
		w.agreed, w.reason = agreed, reason
		w.mu.Unlock()

		if err := backoff.Sleep(ctx, roundPause); err != nil {
			return err
		}
	}
}

// answer is the result of asking one manager.
type answer struct {
	status
	address string
	err     error
}

// round asks all managers and acts on their answers. The reason to go on waiting is empty for a new member.
func (w *waiter) round(ctx context.Context) (agreed []string, reason string, err error) {
	answers := w.askAll(ctx)

	var members []string
	for _, a := range answers {
		switch {
		case a.Charter != nil && w.Identity.Cluster() == "":
			w.Log.Info("the founders have created the cluster", "cluster", a.Cluster)
			return nil, "", a.Charter.accept(w.Dir, w.Identity)
		case a.Cluster != "":
			members = append(members, a.address)
			w.hear(a.address)
		case errors.Is(a.err, pki.ErrSecret):
			w.hear(a.address)
		}
	}

	switch {
	case len(members) == 0 && len(w.Founders) == 0:
		return nil, strings.TrimSuffix("waiting for a manager with a cluster; to create one, set founders on all "+
			"managers. Not usable: "+whoIsMissing(answers), ". Not usable: "), nil
	case len(members) == 0:
		return w.agree(answers[:len(w.Founders)], answers[len(w.Founders):])
	}

	retry, err := w.Join(ctx, members)
	if retry {
		return nil, "waiting to join the existing cluster (if most of its managers are lost, " +
			"see bcm manager recover --help): " + strings.ReplaceAll(err.Error(), "\n", "; "), nil
	}

	return nil, "", err
}

// askAll returns the answers of the founders, followed by those of the others.
func (w *waiter) askAll(ctx context.Context) []answer {
	w.mu.Lock()
	addresses := slices.Concat(w.Founders, w.Others, w.callers)
	w.callers = nil
	w.mu.Unlock()

	answers := make([]answer, len(addresses))

	var asking sync.WaitGroup
	for i, address := range addresses {
		asking.Go(func() {
			answers[i] = w.ask(ctx, address)

			name, _, _ := net.SplitHostPort(address)
			found := w.ring.APIAddress(name)
			if found != "" && answers[i].err != nil && !errors.Is(answers[i].err, pki.ErrSecret) {
				answers[i] = w.ask(ctx, found)
			}
		})
	}

	asking.Wait()
	return answers
}

func (w *waiter) ask(ctx context.Context, address string) answer {
	a := answer{address: address}
	header := http.Header{"Authorization": {w.Secret.Secret}}
	a.err = get(ctx, w.client, address+statusPath+"?node="+w.Node.ID, header, &a.status)
	return a
}

// agree is the rest of a round in which no manager has a cluster.
func (w *waiter) agree(answers, others []answer) (agreed []string, reason string, err error) {
	if missing := whoIsMissing(answers); missing != "" {
		return nil, "waiting for " + missing, nil
	}

	var founders []status
	for _, a := range answers {
		founders, agreed = append(founders, a.status), append(agreed, a.Node.ID)
	}

	slices.Sort(agreed)
	for i, a := range slices.Concat(answers, others) {
		mustAgree := i < len(answers) || len(a.Agreed) > 0 // another manager may be about to found a cluster too
		if mustAgree && !slices.Equal(a.Agreed, agreed) {
			if a.Node.ID == w.Node.ID {
				return agreed, "all founders are there", nil
			}

			return agreed, fmt.Sprintf("waiting until %s has found the same founders; if this lasts, see its log. "+
				"Its founders %v must mean the same hosts as here", a.Node.Name, a.Founders), nil
		}
	}

	if agreed[0] != w.Node.ID {
		return agreed, "waiting for the founders to create the cluster", nil
	}

	hash, err := w.PasswordHash()
	if err != nil {
		return nil, "", err
	}

	c, err := newCharter(w.Secret, founders, hash)
	if err != nil {
		return nil, "", fmt.Errorf("creating the cluster: %w", err)
	}

	w.Log.Info("all founders are there; creating the cluster")
	return nil, "", c.accept(w.Dir, w.Identity)
}

// whoIsMissing names the founders that are away or unfit, and otherwise the first obstacle.
func whoIsMissing(answers []answer) string {
	var missing, obstacles []string
	for i, a := range answers {
		isNamesake := func(other answer) bool { return strings.EqualFold(other.Node.Name, a.Node.Name) }

		switch {
		case a.err != nil:
			missing = append(missing, fmt.Sprintf("founder %s (%v)", a.address, withoutAddresses(a.err)))
		case slices.ContainsFunc(answers[:i], isNamesake):
			missing = append(missing, fmt.Sprintf("founder %s (it is called %s, like another one; "+
				"list each host once, and give each a name of its own)", a.address, a.Node.Name))
		case time.Since(a.Clock).Abs() > maxClockSkew:
			missing = append(missing, fmt.Sprintf("founder %s (its clock and this one differ by more than %v; "+
				"set them, for example with NTP)", a.address, maxClockSkew))
		case a.Obstacle != "":
			obstacles = append(obstacles, fmt.Sprintf("founder %s: %s", a.Node.Name, a.Obstacle))
		}
	}

	return cmp.Or(strings.Join(missing, ", "), cmp.Or(obstacles...))
}

// withoutAddresses drops the local ports from an error, with which each round would have a new reason to log.
func withoutAddresses(err error) error {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("neither DNS nor gossip finds this name")
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		return failed.Err
	}

	return err
}
