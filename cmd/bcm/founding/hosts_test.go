package founding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/agentapi"
	"bcm/cluster"
	"bcm/cluster/clustertest"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/pki"
	"bytes"
)

// site is a network of hosts with equal files, in a bubble.
type site struct {
	t     *testing.T
	net   *clustertest.Net
	hosts []*host

	// withoutRaft lets members stay at the first state, and call nobody. That is faster, and leaves only the
	// agreement of the founders to prevent a second cluster.
	withoutRaft bool
}

// host runs a manager: first Wait, and then a raft node with real files. It has no API.
type host struct {
	site     *site
	ip       string
	cfg      Config
	node     atomic.Pointer[cluster.Node]
	isMember atomic.Bool
	kill     func() // nil while it is off
}

// inSite runs a test with hosts of which the first ones are the founders.
func inSite(t *testing.T, founders, further int, test func(*site)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // see package clustertest

	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, net: clustertest.NewNet(1)}
		file := Config{Secret: pki.NewManagerSecret(), Log: hclog.NewNullLogger()}
		file.PasswordHash = func() (string, error) { return "none", nil }
		for i := range founders {
			file.Founders = append(file.Founders, fmt.Sprintf("10.0.0.%d:7443", i+1))
			file.Seeds = append(file.Seeds, fmt.Sprintf("10.0.0.%d:7445", i+1))
		}

		for i := range founders + further {
			h := &host{site: s, ip: fmt.Sprint("10.0.0.", i+1), cfg: file}
			h.cfg.Dir, h.cfg.Network = t.TempDir(), s.net.ForHost(h.ip)
			h.cfg.Join = h.join
			h.cfg.Listen = fsm.Addresses{API: h.ip + ":7443", Member: h.ip + ":7444", Gossip: h.ip + ":7445"}
			h.cfg.Node = fsm.NewNode{
				Name:        fmt.Sprint("manager-", i+1),
				Roles:       []string{fsm.RoleManager},
				Addresses:   h.cfg.Listen,
				Understands: fsm.Version,
			}
			s.hosts = append(s.hosts, h)
		}

		defer time.Sleep(time.Minute) // lets time-outs of libraries end their goroutines
		defer s.each((*host).stop)
		test(s)
	})
}

func (s *site) each(do func(*host)) {
	for _, h := range s.hosts {
		do(h)
	}
}

func (h *host) start() {
	if h.kill != nil {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		err := h.run(ctx)
		if ctx.Err() == nil {
			h.site.t.Errorf("%s has stopped: %v", h.ip, err)
		}
	})

	h.kill = func() {
		cancel()
		h.site.net.Crash(h.ip)
		running.Wait()
	}
}

func (h *host) stop() {
	if h.kill != nil {
		h.kill()
		h.kill = nil
	}
}

func (h *host) empty() {
	h.stop()
	h.site.clusters() // the last chance to see this disk
	h.cfg.Dir = h.site.t.TempDir()
}

func (h *host) run(ctx context.Context) (err error) {
	if h.cfg.Identity, err = datadir.OpenIdentity(h.cfg.Dir, h.cfg.Node.Name); err != nil {
		return err
	}

	id := h.cfg.Identity
	h.cfg.Node.ID = id.ID()
	err = Resume(h.cfg.Dir, id)
	if err == nil && raftstore.CheckNew(h.cfg.Dir) == nil {
		err = Wait(ctx, h.cfg)
	}
	if err != nil {
		return err
	}

	secrets, err := datadir.LoadSecrets(h.cfg.Dir)
	if err != nil {
		return err
	}

	h.isMember.Store(true)
	defer h.isMember.Store(false)

	if h.site.withoutRaft {
		return h.serveFirstState(ctx, pki.Key(secrets.ClusterKey))
	}

	c := cluster.DefaultConfig()
	c.DataDir, c.Network = h.cfg.Dir, h.cfg.Network
	c.ID, c.Name = id.ID(), id.Name()
	c.Cluster, c.Identity = id.Cluster(), id.Holder
	c.Bind, c.GossipBind = h.cfg.Listen.Member, h.cfg.Listen.Gossip
	c.Key, c.GossipKeys = pki.Key(secrets.ClusterKey), secrets.GossipKeys
	c.Seeds, c.Machine = h.cfg.Seeds, h.ip
	c.StableFor, c.LogStore = time.Second, "bolt"

	node, err := cluster.Open(c, machine.New(h.cfg.Log), func() map[string]cluster.Plan { return nil }, h.cfg.Log)
	if err != nil {
		return err
	}

	defer h.serve(c.Key, node.View)()

	h.node.Store(node)
	defer h.node.Store(nil)

	ended := make(chan error, 1)
	go func() { ended <- node.Run(context.WithoutCancel(ctx)) }()

	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return errors.Join(node.Close(), <-ended)
	}
}

func (h *host) serveFirstState(ctx context.Context, key pki.Key) error {
	c, err := charterIn(h.cfg.Dir, datadir.CharterFile).Read()
	if err != nil {
		return err
	}

	v, err := fsm.ReadSnapshot(bytes.NewReader(c.State))
	defer h.serve(key, func(context.Context, fsm.Freshness) (*fsm.View, error) { return v, err })()

	<-ctx.Done()
	return nil
}

func (h *host) serve(key pki.Key, view func(context.Context, fsm.Freshness) (*fsm.View, error)) (stop func()) {
	listener, err := h.cfg.Network.Listen(h.cfg.Listen.API)
	bcmtest.Check(h.site.t, err)

	server := &http.Server{Handler: http.NotFoundHandler(), TLSConfig: h.cfg.Identity.Holder.HTTPSTLS(nil)}
	server.ErrorLog = h.cfg.Log.StandardLogger(nil)
	Member{h.cfg.Dir, key, view}.Attach(server)
	go func() { _ = server.ServeTLS(listener, "", "") }()

	return func() {
		listener.Close()
		server.Close()
	}
}

// join applies the command of POST /v1/join at one of the managers that have answered.
func (h *host) join(ctx context.Context, addresses []string) (retry bool, err error) {
	at := h.site.hosts[slices.IndexFunc(h.site.hosts, func(o *host) bool { return o.cfg.Listen.API == addresses[0] })]
	node := at.node.Load()
	if node == nil {
		return true, net.ErrClosed
	}

	secrets, noSecrets := datadir.LoadSecrets(at.cfg.Dir)
	csr, noRequest := h.cfg.Identity.SigningRequest()
	v, noLeader := node.View(ctx, fsm.Linearizable())
	if err := cmp.Or(noSecrets, noRequest, noLeader); err != nil {
		return true, err
	}

	self, issuer := h.cfg.Node, agentapi.Issuer{Key: pki.Key(secrets.ClusterKey), Now: time.Now}
	cert, err := issuer.Sign(v, csr, agentapi.Subject{ID: self.ID, Roles: self.Roles})
	if err != nil {
		return false, err
	}

	cmd := &command.JoinNode{Token: h.cfg.Secret.ID, Secret: h.cfg.Secret.Hash(), Node: self}
	cmd.Key, cmd.Certificate = cert.Key, cert
	old, ok := v.Nodes.Named(self.Name)
	if ok && old.ID != self.ID {
		cmd.Replaces = old.ID
	}

	result, err := node.Apply(ctx, "system:join", cmd)
	if err == nil {
		v, err = node.View(ctx, fsm.Linearizable())
	}
	if err != nil {
		return true, err
	}

	issued, _ := v.Certificates.Get(result.ID)
	member := raftstore.Metadata{Cluster: string(v.Setting(fsm.ClusterID)), ID: self.ID, Name: self.Name}
	return false, errors.Join(h.cfg.Identity.Accept(member.Cluster, issued.PEM, v.Setting(fsm.CACertificate), nil),
		secrets.Save(h.cfg.Dir), raftstore.Create(h.cfg.Dir, member))
}

// clusters returns the number of clusters on all disks, and fails if there are two.
func (s *site) clusters() int {
	found := map[string]bool{}
	s.each(func(h *host) {
		if m, err := raftstore.Load(h.cfg.Dir); err == nil {
			found[m.Cluster] = true
		}
	})

	if len(found) > 1 {
		s.t.Fatalf("got two clusters: %v", found)
	}

	return len(found)
}

// awaitCluster starts all hosts, and waits until all are members with a leader.
func (s *site) awaitCluster() {
	s.each((*host).start)

	isOutside := func(h *host) bool {
		if s.withoutRaft { // nobody can be admitted
			return !h.isMember.Load() && !strings.Contains(fmt.Sprint(h.get(h.cfg.Secret, "/readyz", nil)), "to join")
		}

		node := h.node.Load()
		return node == nil || node.Status().Leader == "" || len(node.Status().Members) != len(s.hosts)
	}

	for end := time.Now().Add(3 * time.Minute); s.clusters() == 0 || slices.ContainsFunc(s.hosts, isOutside); {
		if time.Sleep(time.Second / 2); time.Now().After(end) {
			s.each(func(h *host) {
				if node := h.node.Load(); node != nil {
					s.t.Logf("%s: %+v", h.ip, node.Status())
				} else {
					s.t.Logf("%s: %v", h.ip, h.get(h.cfg.Secret, "/readyz", nil))
				}
			})
			s.t.Fatal("the managers form no cluster")
		}
	}
}

// get calls the host with a secret.
func (h *host) get(secret pki.Token, path string, out any) error {
	c := newClient(secret, h.cfg.Network)
	defer c.CloseIdleConnections()
	return get(context.Background(), c, h.cfg.Listen.API+path, http.Header{"Authorization": {secret.Secret}}, out)
}

// wantReason checks why the host waits.
func (h *host) wantReason(want string) {
	h.site.t.Helper()
	if got := fmt.Sprint(h.get(h.cfg.Secret, "/readyz", nil)); !strings.Contains(got, want) {
		h.site.t.Errorf("%s: got %s, want %q", h.ip, got, want)
	}
}

// pass lets time pass in the bubble.
func (*site) pass(d time.Duration) { time.Sleep(d) }
