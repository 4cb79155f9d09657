package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
)

// addAgent adds an agent on the server's host, h1.
func (l *testEnv) addAgent() {
	l.t.Helper()
	l.join("h1", fsm.RoleSesam)
	l.mustApply("user:root", &command.UpdateServer{ID: "v1", Via: ptr("name-h1")})
	l.mustApply("plan:sync", &command.AssignMonitor{ID: "v1", From: l.server().Monitor, To: "h1"})
	l.mustApply("node:h1", &command.ObserveServer{ID: "v1", Release: "5.2"})
}

// pairFor returns the command that gives the server a certificate for thirty days.
func (l *testEnv) pairFor(id string) *command.InstallKeyPair {
	return &command.InstallKeyPair{
		Job: "job-" + id,
		Certificate: fsm.Certificate{
			Meta:        table.Meta{ID: id},
			Node:        "v1",
			PEM:         []byte("pem " + id),
			Sealed:      []byte("sealed"),
			NotBefore:   l.now,
			NotAfter:    l.now.Add(30 * fsm.Day),
			Fingerprint: fmt.Sprintf("%064x", len(l.log)),
		},
	}
}

// install makes h1 carry out the order.
func (l *testEnv) install(id string, out fsm.Outcome) {
	l.t.Helper()
	l.finishPair("h1", id, out)
}

func (l *testEnv) finishPair(node, id string, out fsm.Outcome) {
	l.t.Helper()
	l.mustApply("plan:certify", &command.AssignJob{ID: "job-" + id, From: fsm.Queued, Node: node})
	l.mustApply("node:"+node, &command.FinishJob{ID: "job-" + id, Attempt: 1, Outcome: out})
}

func TestServerGetsCertificate(t *testing.T) {
	l := serverEnv(t)
	l.addAgent()
	first := l.pairFor("p1")
	l.mustApply("user:adm", first)
	l.mustApply("plan:certify", &command.AssignJob{ID: "job-p1", From: fsm.Queued, Node: "h1"})
	orders := dispatch.Orders(l.view(), "h1").Items

	at := slices.IndexFunc(orders, func(o fsm.Order) bool { return o.Kind == fsm.CertifyOrder })
	if at < 0 ||
		orders[at].Role != fsm.RoleSesam ||
		orders[at].Pair == nil ||
		string(orders[at].Pair.Sealed) != "sealed" ||
		orders[at].Servers[0].Fingerprint != finger {
		t.Fatalf("orders: %+v", orders)
	}

	_, err := l.try("user:adm", &command.UpdateServer{ID: "v1", Fingerprint: ptr(strings.Repeat("a", 64))})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("another certificate was trusted during the installation: %v", err)
	}
	if _, err := l.try("user:adm", &command.CancelJob{ID: "job-p1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the installation was cancelled: %v", err)
	}

	l.mustApply("node:h1", &command.FinishJob{ID: "job-p1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	s := l.server()
	n := l.node("v1")
	c := l.certificate("p1")

	if s.Fingerprint != first.Certificate.Fingerprint ||
		s.KeyPair.Certificate != "p1" ||
		n.NotAfter != first.Certificate.NotAfter ||
		n.Certificate != "" {
		t.Errorf("the server: %+v, its node %+v", s, n)
	}

	if c == nil || c.InstalledAt != l.now || len(c.Sealed) > 0 {
		t.Errorf("the certificate: %+v", c)
	}

	l.mustApply("user:adm", l.pairFor("p2"))
	l.install("p2", fsm.Outcome{Status: fsm.Failed, Error: "it shows another one"})
	s, c = l.server(), l.certificate("p2")
	if s.Fingerprint != first.Certificate.Fingerprint ||
		s.KeyPair.Certificate != "p1" ||
		s.KeyPair.Failures != 1 ||
		s.KeyPair.Error != "it shows another one" ||
		s.KeyPair.RetryAt <= l.now {
		t.Errorf("after a failure: %+v", s)
	}

	if c == nil || c.Error != "it shows another one" || len(c.Sealed) > 0 {
		t.Errorf("one that was not installed: %+v", c)
	}

	l.mustApply("user:adm", l.pairFor("p3"))
	if l.certificate("p2") != nil || l.certificate("p1") == nil {
		t.Error("the next certificate must replace the failed one, but not the one in use")
	}

	l.install("p3", fsm.Outcome{Status: fsm.Succeeded})
	s = l.server()
	if s.KeyPair.Certificate != "p3" || s.KeyPair.Failures != 0 || l.certificate("p1") != nil {
		t.Errorf("after the next one: %+v", s)
	}

	checkInvariants(l)
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Fingerprint: ptr(strings.Repeat("b", 64))})
	if l.server().KeyPair != (fsm.KeyPairState{}) || l.certificate("p3") != nil || l.node("v1").NotAfter != 0 {
		t.Error("the cluster still has a certificate for a server that got one from elsewhere")
	}

	l.mustApply("user:adm", l.pairFor("p4"))
	l.mustApply("plan:certify", &command.AssignJob{ID: "job-p4", From: fsm.Queued, Node: "h1"})
	l.mustApply("user:adm", &command.RemoveNode{ID: "v1", Force: true})

	if l.certificate("p4") != nil {
		t.Error("the certificate of a removed server is still stored")
	}

	l.mustApply("node:h1", &command.FinishJob{ID: "job-p4", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
}

func (l *testEnv) node(id string) *fsm.Node {
	n, _ := l.view().Nodes.Get(id)
	return n
}

func (l *testEnv) certificate(id string) *fsm.Certificate {
	c, ok := l.view().Certificates.Get(id)
	if !ok {
		return nil
	}
	return c
}

func TestBadPairs(t *testing.T) {
	l := serverEnv(t)
	_, err := l.try("user:adm", l.pairFor("p1"))
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "via") {
		t.Errorf("no agent on the host: %v", err)
	}

	l.addAgent()
	l.mustApply("node:h1", &command.ObserveServer{
		ID:                  "v1",
		MissingCapabilities: map[string]string{fsm.CanCertificates: "no sesam.ini_dir"},
	})

	_, err = l.try("user:adm", l.pairFor("p1"))
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "no sesam.ini_dir") {
		t.Errorf("an agent that does not know the server's directory: %v", err)
	}

	l.mustApply("node:h1", &command.ObserveServer{ID: "v1"})
	for name, bad := range map[string]func(c *command.InstallKeyPair){
		"no server":       func(c *command.InstallKeyPair) { c.Certificate.Node = "b1" },
		"nobody":          func(c *command.InstallKeyPair) { c.Certificate.Node = "nobody" },
		"no PEM":          func(c *command.InstallKeyPair) { c.Certificate.PEM = nil },
		"no key":          func(c *command.InstallKeyPair) { c.Certificate.Sealed = nil },
		"odd fingerprint": func(c *command.InstallKeyPair) { c.Certificate.Fingerprint = "AB" },
		"it has ended":    func(c *command.InstallKeyPair) { c.Certificate.NotAfter = l.now },
		"renews none":     func(c *command.InstallKeyPair) { c.RenewedID = "p0" },
		"an id in use":    func(c *command.InstallKeyPair) { c.Certificate.ID = "cert-m1" },
		"a job in use":    func(c *command.InstallKeyPair) { c.Job = "verify" },
	} {
		cmd := l.pairFor("p1")
		bad(cmd)
		if _, err := l.try("user:adm", cmd); err == nil {
			t.Errorf("%s is taken", name)
		}
	}

	if _, err := l.try("user:op", l.pairFor("p1")); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("by an operator: %v", err)
	}

	l.mustApply("user:adm", l.pairFor("p1"))
	if _, err := l.try("user:adm", l.pairFor("p2")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("two at once: %v", err)
	}
	if _, err := l.try("user:op", &command.CancelJob{ID: "job-p1"}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("cancelled by an operator: %v", err)
	}

	l.install("p1", fsm.Outcome{Status: fsm.Succeeded})
	for node, code := range map[string]fsm.Code{"v1": fsm.Conflict, "b1": fsm.Conflict, "nobody": fsm.NotFound} {
		_, err := l.try("plan:certify", &command.PostponeKeyPair{Node: node, RenewedID: "p0"})
		if fsm.CodeOf(err) != code {
			t.Errorf("%s with the renewal of another certificate: %v", node, err)
		}
	}

	if _, err := l.try("user:adm", &command.RevokeCertificate{ID: "p1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("revoked: %v", err)
	}

	if _, err := l.try("user:root", &command.ChangeSettings{
		RenewalPercent: ptr(0),
	}); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("a renewal limit of 0 percent: %v", err)
	}
}

func TestRenewalTimes(t *testing.T) {
	c := fsm.Certificate{Kind: fsm.HTTPSCertificate, NotBefore: startTime, NotAfter: startTime.Add(90 * fsm.Day)}
	if got := c.RenewAt(); got != startTime.Add(60*fsm.Day) {
		t.Errorf("at %s", got)
	}
	c.Imported = true
	if c.RenewAt() != 0 || (&fsm.Certificate{NotAfter: startTime}).RenewAt() != 0 {
		t.Error("imported certificates and those of members must not be renewed")
	}

	var last time.Duration
	for failures := range 40 {
		pause := fsm.InstallRetryDelay(failures + 1)
		if pause < last || pause < time.Hour || pause > fsm.Day {
			t.Errorf("after %d failures: %s", failures+1, pause)
		}
		last = pause
	}
}
