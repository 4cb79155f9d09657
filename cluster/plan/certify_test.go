package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

const month = 30 * 24 * time.Hour

// withCertificates adds certificates for one month to a plan's renewals, as the leader does.
func (g *testGrid) withCertificates(p plan.Func) plan.Func {
	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		do, next := p(v, now)
		for _, cmd := range do {
			if c, ok := cmd.(*command.InstallKeyPair); ok {
				g.sign(&c.Certificate)
			}
		}

		return do, next
	}
}

func (g *testGrid) sign(c *fsm.Certificate) {
	c.PEM = []byte("pem")
	c.Sealed = []byte("sealed")
	c.Fingerprint = fmt.Sprintf("%064x", g.index+1)
	c.NotBefore = table.At(g.now)
	c.NotAfter = table.At(g.now.Add(month))
}

// servers adds n SEP sesam servers, with an agent on each host and a certificate from the cluster.
func (g *testGrid) servers(n int) (ids []string) {
	g.t.Helper()
	for i := range n {
		id := fmt.Sprintf("v%02d", i)
		g.node("h-"+id, fsm.RoleSesam)
		g.do("user:admin", &command.AddServer{
			ID:          id,
			Name:        id,
			Address:     "https://" + id + ":11401",
			Account:     "bcm",
			Password:    []byte("x"),
			Fingerprint: fmt.Sprintf("%064x", i),
			Via:         "h-" + id,
		})

		g.do("plan:sync", &command.AssignMonitor{ID: id, To: "h-" + id})
		g.do("node:h-"+id, &command.ObserveServer{ID: id})
		cert := fsm.Certificate{ID: "first-" + id, Node: id}
		g.sign(&cert)
		g.do("user:admin", &command.InstallKeyPair{Job: "install-" + id, Certificate: cert})
		g.do("plan:certify", &command.AssignJob{ID: "install-" + id, From: fsm.Queued, Node: "h-" + id})
		g.finishOn("h-"+id, fsm.Succeeded)
		ids = append(ids, id)
	}

	return ids
}

// finishOn finishes the running jobs of a host.
func (g *testGrid) finishOn(host string, status fsm.Status) {
	g.t.Helper()
	for j := range g.view().Jobs.By("active", host) {
		g.do("node:"+host, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: fsm.Outcome{Status: status}})
	}
}

// certifying returns the hosts that are installing a certificate.
func (g *testGrid) certifying() (hosts []string) {
	for _, j := range g.view().Jobs.Walk("certify", false, nil) {
		if j.Status.Live() {
			hosts = append(hosts, j.Node)
		}
	}

	return hosts
}

func (g *testGrid) server(id string) *fsm.SesamServer {
	g.t.Helper()
	s, ok := g.view().Servers.Get(id)
	if !ok {
		g.t.Fatalf("server %s is gone", id)
	}

	return s
}

// Fifty servers are renewed, five at a time. A server whose renewal fails and one whose host is
// offline do not delay the others.
func TestCertificatesAreRenewedInWaves(t *testing.T) {
	g := newEmptyGrid(t)
	ids := g.servers(50)
	plans := plan.All()
	plans["certify"] = g.withCertificates(plans["certify"])

	do, next := g.plan(plan.Certify)
	if len(do) > 0 || !next.Equal(noon.Add(month/3*2)) {
		t.Fatalf("decided %v, next at %s", describe(do), next)
	}

	g.now = noon.Add(month/3*2 + time.Second)
	const broken, away = "v07", "v21"
	waves := 0
	most := 0

	lost := false
	for runPlans(g, plans); len(g.certifying()) > 0; runPlans(g, plans) {
		hosts := g.certifying()
		if most = max(most, len(hosts)); most > 5 {
			t.Fatalf("%d servers at once", len(hosts))
		}

		waves++
		for _, host := range hosts {
			switch host {
			case "h-" + broken:
				g.finishOn(host, fsm.Failed)
			case "h-" + away:
				g.mark(host, fsm.Offline)
				lost = true
			default:
				g.finishOn(host, fsm.Succeeded)
			}
		}

		g.now = g.now.Add(time.Second)
	}

	switch {
	case most != 5:
		t.Errorf("most = %v, want 5", most)
	case waves < 10:
		t.Errorf("waves = %v, want at least 10", waves)
	case waves > 11:
		t.Errorf("waves = %v, want at most 11", waves)
	case !lost:
		t.Error("no host went offline, want one")
	}

	for _, id := range ids {
		s := g.server(id)
		renewed := s.KeyPair.Certificate != "first-"+id
		if want := id != broken && id != away; renewed != want {
			t.Errorf("%s is renewed: got %t, want %v", id, renewed, want)
		}

		c, ok := g.view().Certificates.Get(s.KeyPair.Certificate)
		if !ok || renewed && s.Fingerprint != c.Fingerprint {
			t.Errorf("%s is known by %s, and its certificate is %+v", id, s.Fingerprint, c)
		}
	}

	s := g.server(broken)
	if s.KeyPair.Failures != 1 || s.KeyPair.RetryAt <= table.At(g.now) {
		t.Errorf("the failed renewal: %+v", s.KeyPair)
	}

	g.mark("h-"+away, fsm.Online)
	g.now = g.now.Add(10 * time.Minute)
	runPlans(g, plans)
	hosts := g.certifying()
	if len(hosts) != 1 || hosts[0] != "h-"+away {
		t.Errorf("after its host returned: got %v, want len(hosts) 1 and hosts[0] %q", hosts, "h-"+away)
	}

	g.finishOn("h-"+away, fsm.Succeeded)
	_, next = g.plan(plan.Certify)
	if at := g.server(broken).KeyPair.RetryAt.Time(); !next.Equal(at) {
		t.Errorf("the failed renewal is due again at %s, but the plan runs at %s", at, next)
	}

	g.now = next
	runPlans(g, plans)
	g.finishOn("h-"+broken, fsm.Succeeded)
	s = g.server(broken)
	if s.KeyPair.Failures != 0 || s.KeyPair.Certificate == "first-"+broken {
		t.Errorf("after the retry: %+v", s.KeyPair)
	}
}

// Manual installations are limited to waves, too. A wave always has room for at least one server.
func TestImportedCertificates(t *testing.T) {
	g := newEmptyGrid(t)
	for _, id := range g.servers(3) {
		cert := fsm.Certificate{ID: "second-" + id, Node: id, Imported: true}
		g.sign(&cert)
		g.do("user:admin", &command.InstallKeyPair{Job: "again-" + id, Certificate: cert})
	}

	for _, id := range []string{"v00", "v01", "v02"} {
		g.expect(plan.Certify, "job.assign again-"+id+" queued/0 h-"+id)
		g.finishOn("h-"+id, fsm.Succeeded)
	}

	g.now = noon.Add(2 * month)
	do, next := g.plan(plan.Certify)
	if len(do) > 0 || !next.IsZero() {
		t.Errorf("renews an imported certificate: %v, next at %s", describe(do), next)
	}
}

// If signing a certificate for the most urgent server fails, the others are renewed all the
// same, and that one is retried.
func TestFailedSigningBlocksNoOthers(t *testing.T) {
	g := newEmptyGrid(t)
	ids := g.servers(8)
	odd, tries := ids[0], 0
	for end := g.now.Add(2 * month); g.now.Before(end); g.now = g.now.Add(time.Hour) {
		do, _ := g.withCertificates(plan.Certify)(g.view(), g.now)
		for _, cmd := range do {
			c, ok := cmd.(*command.InstallKeyPair)
			if ok && c.Certificate.Node == odd {
				cmd = &command.PostponeKeyPair{Node: odd, RenewedID: c.RenewedID, Error: "an odd name"}
				tries = tries + 1
			}

			g.do("plan:certify", cmd)
		}

		for _, id := range ids {
			g.finishOn("h-"+id, fsm.Succeeded)
		}
	}

	for _, id := range ids {
		c, _ := g.view().Certificates.Get(g.server(id).KeyPair.Certificate)
		if renewed := c.NotAfter.Time().After(g.now); renewed != (id != odd) {
			t.Errorf("%s: its certificate ends at %s", id, c.NotAfter)
		}
	}

	if tries < 30 || tries > 50 {
		t.Errorf("tried %d times in 40 days", tries)
	}
}

// An agent that has to install a certificate is lost for good, and managers connect to the server
// directly. After the order is cancelled, another certificate can be trusted. If the agent had
// installed its certificate before, the cluster recognises that one.
func TestCancelInstallationWithoutAgent(t *testing.T) {
	for _, installed := range []bool{false, true} {
		t.Run(fmt.Sprint("installed before that: ", installed), func(t *testing.T) {
			g := newEmptyGrid(t)
			id := g.servers(1)[0]
			cert := fsm.Certificate{ID: "second", Node: id}
			g.sign(&cert)
			g.do("user:admin", &command.InstallKeyPair{Job: "job", Certificate: cert})
			runPlans(g, plan.All())

			if err := g.try("user:admin", &command.CancelJob{ID: "job"}); fsm.CodeOf(err) != fsm.Conflict {
				t.Errorf("cancelled while it is installed: got %v, want the code %q", err, fsm.Conflict)
			}

			g.mark("h-"+id, fsm.Offline)
			none := ""
			shown := strings.Repeat("ab", 32)
			wanted := "first-" + id // a certificate from elsewhere doesn't replace the wanted one
			g.do("user:admin", &command.UpdateServer{ID: id, Via: &none})
			g.now = g.now.Add(24 * time.Hour)
			runPlans(g, plan.All())

			if installed {
				shown, wanted = cert.Fingerprint, cert.ID
			}

			trust := &command.UpdateServer{ID: id, Fingerprint: &shown}
			err := g.try("user:admin", trust)
			if err == nil || !strings.Contains(err.Error(), "cancel job job") {
				t.Errorf("the error does not say what to do: got %v, want an error and %q in the error",
					err, "cancel job job")
			}

			g.do("user:admin", &command.CancelJob{ID: "job"})
			c, _ := g.view().Certificates.Get(cert.ID)
			if c.Error == "" || c.Sealed != nil {
				t.Errorf("the certificate: %+v", c)
			}

			g.do("user:admin", trust)
			s := g.server(id)
			if s.Fingerprint != shown || s.KeyPair.Certificate != wanted || s.KeyPair.RetryAt != 0 {
				t.Errorf("the server: got %+v, want Fingerprint %q, certificate %q and no pause", s, shown, wanted)
			}
		})
	}
}

// Managers have separate waves: ten percent of three managers is one at a time, however many
// servers there are.
func TestManagersAreRenewedOneByOne(t *testing.T) {
	g := newEmptyGrid(t)
	g.mark("m1", fsm.Online)
	g.node("m2", fsm.RoleManager)
	g.node("m3", fsm.RoleManager)
	g.servers(20)

	for _, id := range []string{"m1", "m2", "m3"} {
		cert := fsm.Certificate{ID: "first-" + id, Node: id}
		g.sign(&cert)
		g.do("user:admin", &command.InstallKeyPair{Job: "install-" + id, Certificate: cert})
		runPlans(g, map[string]plan.Func{"certify": plan.Certify})
		g.finishOn(id, fsm.Succeeded)
	}

	plans := map[string]plan.Func{"certify": g.withCertificates(plan.Certify)}
	g.now = noon.Add(month/3*2 + time.Second)
	managers, servers := 0, 0
	for runPlans(g, plans); len(g.certifying()) > 0; runPlans(g, plans) {
		now := 0
		for _, host := range g.certifying() {
			if len(host) == 2 {
				now++
			} else {
				servers++
			}

			g.finishOn(host, fsm.Succeeded)
		}

		if now > 1 {
			t.Fatalf("%d managers at once", now)
		}

		managers += now
	}

	if managers != 3 || servers != 20 {
		t.Errorf("%d managers and %d servers were renewed", managers, servers)
	}

	for _, id := range []string{"m1", "m2", "m3"} {
		h, err := g.view().CertificateTarget(id)
		c, ok := g.view().Certificates.Get(h.KeyPair().Certificate)
		switch {
		case err != nil:
			t.Errorf("got %v, want no error", err)
		case !ok:
			t.Error("the certificate is missing")
		case c.ID == "first-"+id:
			t.Errorf("c.ID = %q, want anything but %q", c.ID, "first-"+id)
		case c.InstalledAt == 0:
			t.Error("c.InstalledAt is 0, want a value")
		}
	}
}

// All managers get the certificate of an external authority one after the other, also managers that
// join later. The cluster does not renew it.
func TestManagersShareACertificate(t *testing.T) {
	g := newEmptyGrid(t)
	g.mark("m1", fsm.Online)
	g.node("m2", fsm.RoleManager)
	signs := func() string {
		cert := fsm.Certificate{ID: fmt.Sprint("acme-", g.index)}
		g.sign(&cert)
		g.do("system:acme", &command.RecordACME{
			Directory:   "https://ca.example/dir",
			Domains:     []string{"backup.example.org"},
			Certificate: &cert,
		})

		return cert.Fingerprint
	}

	shared := func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		do, next := plan.DistributeSharedCertificate(v, now)
		for _, cmd := range do {
			c := cmd.(*command.InstallKeyPair)
			row, is := *v.ACME().Certificate, c.Certificate
			row.Meta, row.Node = is.Meta, is.Node
			c.Certificate = row
		}

		return do, next
	}

	plans := map[string]plan.Func{"share": shared, "certify": plan.Certify}
	give := func(want string, names ...string) {
		t.Helper()
		for runPlans(g, plans); len(g.certifying()) > 0; runPlans(g, plans) {
			if hosts := g.certifying(); len(hosts) != 1 {
				t.Fatalf("%q at once", hosts)
			}
			g.finishOn(g.certifying()[0], fsm.Succeeded)
		}

		for _, name := range names {
			h, err := g.view().CertificateTarget(name)
			c, ok := g.view().Certificates.Get(h.KeyPair().Certificate)
			switch {
			case err != nil:
				t.Errorf("got %v, want no error", err)
			case !ok:
				t.Error("the certificate is missing")
			case c.Fingerprint != want:
				t.Errorf("c.Fingerprint = %q, want %q", c.Fingerprint, want)
			case c.Directory == "":
				t.Error("c.Directory is empty, want a value")
			}
		}
	}

	do, next := g.plan(plan.DistributeSharedCertificate)
	if len(do) > 0 || !next.IsZero() {
		t.Fatalf("without a certificate: %v", describe(do))
	}

	first := signs()
	give(first, "m1", "m2")
	g.node("m3", fsm.RoleManager)
	give(first, "m3")
	g.now = noon.Add(month/3*2 + time.Hour)
	runPlans(g, plans)

	if hosts := g.certifying(); len(hosts) > 0 {
		t.Errorf("the cluster renews an external certificate, on %q", hosts)
	}

	give(signs(), "m1", "m2", "m3")

	signs()
	runPlans(g, plans)
	broken := g.certifying()[0]
	g.finishOn(broken, fsm.Failed)
	runPlans(g, plans)

	hosts := g.certifying()
	if len(hosts) != 1 || hosts[0] == broken {
		t.Errorf("a failed installation blocks the other managers: %q", hosts)
	}
}
