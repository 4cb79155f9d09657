package sesam_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/sesam"
	"bcm/agent/sesam/rest"
	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/machine"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// The package must compile for the command line of all systems, so it can't say this itself.
var _ agent.Keeper = (*sesam.Role)(nil)

// cluster is a cluster's state with the plan for SEP sesam servers and the role sesam-server,
// which it runs like a manager's agent.
type cluster struct {
	t     *testing.T
	state *machine.FSM
	role  *sesam.Role

	losesReports atomic.Bool // as while a leader is elected

	mu      sync.Mutex
	index   uint64
	secrets map[string]string // sealed → plain
	begun   map[string]bool   // orders already started; used only by the goroutine of lead
	work    sync.WaitGroup
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	return newClusterOn(t, sesam.Host{})
}

// newClusterOn returns a cluster whose manager runs on the host of a server.
func newClusterOn(t *testing.T, host sesam.Host) *cluster {
	t.Helper()
	c := &cluster{
		t:       t,
		state:   machine.New(hclog.NewNullLogger()),
		secrets: make(map[string]string),
		begun:   make(map[string]bool),
	}

	c.role = sesam.New(sesam.Config{
		Log:          hclog.NewNullLogger(),
		ReadInterval: 50 * time.Millisecond,
		Host:         host,
		Node:         "m1",
		Report: func(_ context.Context, cmd fsm.Command) error {
			if c.losesReports.Load() {
				return errors.New("no leader")
			}

			_, err := c.try("node:m1", cmd)
			return err
		},
	})

	c.do("system:init", &command.InitCluster{
		Format:  fsm.Version,
		Cluster: "cl",
		Admin: command.CreateUser{
			ID:       "u-root",
			Name:     "chief",
			Groups:   []string{fsm.Superusers},
			Password: "hash",
		},
		Manager: fsm.NewNode{
			ID:          "m1",
			Name:        "manager-1",
			Roles:       []string{fsm.RoleManager},
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-m1"},
	})

	c.do("plan:members", &command.MarkNode{ID: "m1", From: fsm.Joining, To: fsm.Online})
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go c.lead(ctx, done)

	t.Cleanup(func() {
		stop()
		<-done
		c.work.Wait()
		c.role.Close()
	})

	return c
}

func (c *cluster) view() *fsm.View { return c.state.Now() }

func (c *cluster) try(by string, cmd fsm.Command) (fsm.Result, error) {
	e, err := machine.NewEntry(context.Background(), by, cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.index++
	e.At = table.At(time.Now())
	answers, err := c.state.Replay(c.index, e)
	if err != nil {
		return fsm.Result{}, err
	}

	return answers.At(0)
}

func (c *cluster) do(by string, cmd fsm.Command) {
	c.t.Helper()
	if _, err := c.try(by, cmd); err != nil {
		c.t.Fatalf("%s by %s: %v", machine.KindOf(cmd), by, err)
	}
}

// restore restores an older state in a new epoch.
func (c *cluster) restore(old io.Reader) {
	c.t.Helper()
	c.mu.Lock()
	err := c.state.Restore(io.NopCloser(old))
	c.mu.Unlock()

	if err != nil {
		c.t.Fatal(err)
	}

	c.do("system:restore", &command.PutSetting{
		Name:  fsm.RecoveryEpoch,
		Value: strconv.AppendUint(nil, c.view().Epoch()+1, 10),
	})
}

// lead carries out the plan and hands out the orders until ctx ends.
func (c *cluster) lead(ctx context.Context, done chan struct{}) {
	defer close(done)
	look := plan.All()["sync"]
	for ctx.Err() == nil {
		v := c.view() // use one view throughout, so that the wait below misses no change
		cmds, next := look(v, time.Now())
		certify, _ := plan.Certify(v, time.Now())
		for _, cmd := range append(cmds, certify...) {
			_, _ = c.try("plan:sync", cmd) // a refused command is planned again
		}

		c.hand(ctx, dispatch.Orders(v, "m1"))
		wait := time.Second
		if !next.IsZero() {
			wait = max(time.Millisecond, min(wait, time.Until(next)))
		}

		t := time.NewTimer(wait)
		select {
		case <-v.Stale():
		case <-t.C:
		case <-ctx.Done():
		}

		t.Stop()
	}
}

func (c *cluster) hand(ctx context.Context, o fsm.Orders) {
	for _, order := range o.Items {
		for i := range order.Servers {
			order.Servers[i].Password = c.open(order.Servers[i].Sealed)
		}

		if order.Kind.Standing() {
			c.role.Keep(order, o.At())
			continue
		}

		id := fmt.Sprint(order.ID, order.Attempt)
		if c.begun[id] {
			continue
		}
		c.begun[id] = true
		if p := order.Pair; p != nil {
			p.Key = c.open(p.Sealed)
		}

		order.Steps = slices.Clone(order.Steps)
		for i := range order.Steps {
			order.Steps[i].Secret = c.open(order.Steps[i].Sealed)
		}

		c.work.Go(func() {
			out, err := c.role.Do(ctx, order, func(fsm.Progress) {})
			switch {
			case err != nil:
				out.Status, out.Error = fsm.Failed, err.Error()
			case out.Status == "":
				out.Status = fsm.Succeeded
			}

			_, _ = c.try("node:m1", &command.FinishJob{ID: order.ID, Attempt: order.Attempt, Outcome: out})
		})
	}
}

// seal replaces encryption with the cluster's key.
func (c *cluster) seal(secret string) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	sealed := fmt.Sprint("sealed-", len(c.secrets))
	c.secrets[sealed] = secret
	return []byte(sealed)
}

func (c *cluster) open(sealed []byte) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.secrets[string(sealed)]
}

// until waits until ok returns true, for at most a minute.
func (c *cluster) until(what string, ok func(v *fsm.View) bool) {
	c.t.Helper()
	limit := time.NewTimer(time.Minute)
	defer limit.Stop()

	again := time.NewTicker(20 * time.Millisecond)
	defer again.Stop()

	for {
		v := c.view()
		if ok(v) {
			return
		}

		select {
		case <-v.Stale():
		case <-again.C: // ok may depend on the server's state
		case <-limit.C:
			for s := range v.Servers.All() {
				c.t.Logf("%s: mode %s, error %q, sync %+v", s.ID, s.Mode, s.Error, s.Sync)
			}
			c.t.Fatalf("%s: not within a minute", what)
		}
	}
}

// fingerprint returns the fingerprint of the certificate that a server presents.
func (c *cluster) fingerprint(s *server) string {
	c.t.Helper()
	cert, err := rest.Probe(c.t.Context(), s.URL)
	if err != nil {
		c.t.Fatal(err)
	}

	return cert.Fingerprint
}

// add registers a server and waits until it has been read.
func (c *cluster) add(id string, s *server) {
	c.t.Helper()
	c.do("user:chief", &command.AddServer{
		ID:          id,
		Name:        id,
		Address:     s.URL,
		Account:     "Administrator",
		Password:    c.seal("sesam"),
		Fingerprint: c.fingerprint(s),
	})

	c.until(id+" is seen", func(v *fsm.View) bool {
		n, ok := v.Nodes.Get(id)
		return ok && n.Status == fsm.Online
	})
}

// manage makes the cluster manage a server.
func (c *cluster) manage(id string, change func(*command.UpdateServer)) {
	c.t.Helper()
	mode := fsm.Managed
	cmd := &command.UpdateServer{ID: id, Mode: &mode}
	if change != nil {
		change(cmd)
	}

	c.do("user:chief", cmd)
}

// inSync waits until a server has everything that the cluster wants.
func (c *cluster) inSync(id string) {
	c.t.Helper()
	c.until(id+" is in sync", func(v *fsm.View) bool {
		s, ok := v.Servers.Get(id)
		return ok &&
			s.Sync.At != 0 &&
			s.Sync.ReachedRevision == sesamsync.Revision(v.Tables) &&
			len(sesamsync.Differences(v, s)) == 0 &&
			v.Jobs.Count("sync", id) == 0
	})
}

func (c *cluster) user(name, password string, groups ...string) {
	c.t.Helper()
	c.do("user:chief", &command.CreateUser{
		ID:       "u-" + name,
		Name:     name,
		Groups:   groups,
		Password: "hash",
		Secret:   c.seal(password),
	})
}
