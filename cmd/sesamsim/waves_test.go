package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/sesam"
	"bcm/agent/sesam/rest"
	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// fleetEnv is many simulated servers, each with an agent on its host, and the plan that renews
// their certificates.
type fleetEnv struct {
	t     *testing.T
	state *machine.FSM
	ca    *pki.CA
	sims  map[string]*testEnv
	hosts map[string]*sesam.Role
	keys  map[string]string // of certificates, by id; replaces encryption
	index uint64
	now   time.Time
}

func (f *fleetEnv) apply(by string, cmd fsm.Command) {
	f.t.Helper()
	e, err := machine.NewEntry(context.Background(), by, cmd)
	if err != nil {
		f.t.Fatal(err)
	}

	e.At = table.At(f.now)
	f.index++
	answers, err := f.state.Replay(f.index, e)
	if err == nil {
		_, err = answers.At(0)
	}
	if err != nil {
		f.t.Fatalf("%s by %s: %v", machine.KindOf(cmd), by, err)
	}
}

// sign completes a certificate like a manager does.
func (f *fleetEnv) sign(row *fsm.Certificate) {
	f.t.Helper()
	p, err := f.ca.NewPair([]string{"127.0.0.1"}, f.now, pki.HTTPSLifetime)
	if err != nil {
		f.t.Fatal(err)
	}

	f.keys[row.ID] = string(p.KeyPEM())
	row.PEM = p.CertPEM
	row.Sealed = []byte("sealed")
	row.Fingerprint = p.Fingerprint()
	row.NotBefore = table.At(p.Leaf.NotBefore)
	row.NotAfter = table.At(p.Leaf.NotAfter)
}

func newFleetEnv(t *testing.T, servers int, reload func(id, url string) []string) *fleetEnv {
	t.Helper()
	now := time.Now()
	ca, err := pki.NewCA("cl", now)
	if err != nil {
		t.Fatal(err)
	}

	f := &fleetEnv{
		t:     t,
		state: machine.New(hclog.NewNullLogger()),
		ca:    ca,
		sims:  make(map[string]*testEnv),
		hosts: make(map[string]*sesam.Role),
		keys:  make(map[string]string),
		now:   now,
	}

	f.apply("system:init", &command.InitCluster{
		Format:  fsm.Version,
		Cluster: "cl",
		Admin: command.CreateUser{
			ID:       "u",
			Name:     "admin",
			Groups:   []string{fsm.Superusers},
			Password: "x",
		},
		Manager:     fsm.NewNode{ID: "m1", Name: "m1", Roles: []string{fsm.RoleManager}},
		Certificate: fsm.Certificate{ID: "cert-m1"},
	})

	f.apply("system:test", &command.CreateToken{
		ID:    "token",
		Kind:  fsm.JoinToken,
		Hash:  []byte("x"),
		Roles: []string{fsm.RoleSesam},
		Uses:  servers,
		TTL:   time.Hour,
	})

	for i := range servers {
		id := fmt.Sprintf("v%02d", i)
		host := fmt.Sprintf("h%02d", i)
		ini := t.TempDir()
		env := newTestEnv(t, "--ini-dir", ini)
		first := fsm.Certificate{ID: "first-" + id, Node: id}
		f.sign(&first)

		f.apply("system:join", &command.JoinNode{
			Token:       "token",
			Secret:      []byte("x"),
			Key:         []byte(host),
			Node:        fsm.NewNode{ID: host, Name: host, Roles: []string{fsm.RoleSesam}},
			Certificate: fsm.Certificate{ID: "cert-" + host},
		})

		f.apply("plan:members", &command.MarkNode{ID: host, From: fsm.Joining, To: fsm.Online})
		f.apply("user:admin", &command.AddServer{
			ID:          id,
			Name:        id,
			Address:     env.url(),
			Account:     "Administrator",
			Password:    []byte("x"),
			Fingerprint: first.Fingerprint,
			Via:         host,
		})

		f.apply("plan:sync", &command.AssignMonitor{ID: id, To: host})
		f.apply("node:"+host, &command.ObserveServer{ID: id})
		f.sims[id] = env
		f.hosts[host] = sesam.New(sesam.Config{
			Log:          hclog.NewNullLogger(),
			ReadInterval: time.Hour,
			Report:       func(context.Context, fsm.Command) error { return nil },
			Host:         sesam.Host{IniDir: ini, Reload: reload(id, env.url()), PresentTimeout: 20 * time.Second},
		})
		t.Cleanup(f.hosts[host].Close)
		f.apply("user:admin", &command.InstallKeyPair{Job: "job-" + id, Certificate: first})
	}

	return f
}

// wave runs the plan once and lets the hosts carry out their orders.
func (f *fleetEnv) wave() (carried int) {
	f.t.Helper()
	for range 2 { // the second run hands out what the first one decided
		do, _ := plan.Certify(f.state.Now(), f.now)
		for _, cmd := range do {
			if c, ok := cmd.(*command.InstallKeyPair); ok {
				f.sign(&c.Certificate)
			}
			f.apply("plan:certify", cmd)
		}
	}

	var group sync.WaitGroup
	ends := make(chan func(), len(f.hosts))
	for host, role := range f.hosts {
		for _, o := range dispatch.Orders(f.state.Now(), host).Items {
			if o.Kind != fsm.CertifyOrder {
				continue
			}

			carried++
			o.Pair.Key = f.keys[o.Pair.ID]
			o.Servers[0].Password = "sesam"
			group.Go(func() {
				out := fsm.Outcome{Status: fsm.Succeeded}
				if _, err := role.Do(f.t.Context(), o, func(fsm.Progress) {}); err != nil {
					out = fsm.Outcome{Status: fsm.Failed, Error: err.Error()}
				}
				ends <- func() { f.apply("node:"+host, &command.FinishJob{ID: o.ID, Attempt: o.Attempt, Outcome: out}) }
			})
		}
	}

	group.Wait()
	close(ends)

	for end := range ends {
		end()
	}

	return carried
}

// Fifty servers are renewed, at most five at a time. Each must present its new certificate,
// except one that refuses to load it and keeps the old one.
func TestFiftyServersAreRenewed(t *testing.T) {
	t.Parallel()

	const servers, broken = 50, "v07"
	refuses := filepath.Join(t.TempDir(), "refuses")
	f := newFleetEnv(t, servers, func(id, url string) []string {
		look := []string{
			"env",
			endsAtOnce,
			reloadAt + "=" + strings.Replace(url, "//", "//Administrator:sesam@", 1) + controlPath + "reload",
			os.Args[0],
		}
		if id == broken {
			return append([]string{"sh", "-c", `rm "$0" 2>/dev/null && exit 1; exec "$@"`, refuses}, look...)
		}

		return look
	})

	shown := func(id string) string {
		t.Helper()
		is, err := rest.Probe(t.Context(), f.sims[id].url())
		if err != nil {
			t.Fatal(err)
		}

		return is.Fingerprint
	}

	renew := func() (waves int) {
		t.Helper()
		for n := f.wave(); n > 0; n = f.wave() {
			if waves++; n > servers/10 {
				t.Fatalf("%d servers at once", n)
			}
		}

		for id := range f.sims {
			if s, _ := f.state.Now().Servers.Get(id); s.Fingerprint != shown(id) {
				t.Fatalf("%s presents %s, the cluster has %s: got %s, want s.Fingerprint %q",
					id, shown(id), s.Fingerprint, s.KeyPair.Error, shown(id))
			}
		}

		return waves
	}

	renew() // the first certificates are installed in waves, too
	f.now = f.now.Add(pki.HTTPSLifetime/3*2 + time.Minute)
	if err := os.WriteFile(refuses, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if waves := renew(); waves != 10 {
		t.Errorf("%d waves", waves)
	}

	for id := range f.sims {
		s, _ := f.state.Now().Servers.Get(id)
		if renewed := s.KeyPair.Certificate != "first-"+id; renewed != (id != broken) {
			t.Errorf("%s is renewed: got %t, want %v", id, renewed, (id != broken))
		}
	}

	s, _ := f.state.Now().Servers.Get(broken)
	if s.KeyPair.Failures != 1 || s.KeyPair.Error == "" {
		t.Errorf("the server that refuses: %+v", s.KeyPair)
	}
}
