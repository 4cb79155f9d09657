package command_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestServerGetsCertificate(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.AddAgent()
	first := env.PairFor("p1")
	env.MustApply("user:adm", first)
	env.MustApply("plan:certify", &command.AssignJob{ID: "job-p1", From: fsm.Queued, Node: "h1"})
	orders := dispatch.Orders(env.View(), "h1").Items

	at := slices.IndexFunc(orders, func(o fsm.Order) bool { return o.Kind == fsm.CertifyOrder })
	switch {
	case at < 0:
		t.Fatalf("no order installs the certificate: %+v", orders)
	case orders[at].Role != fsm.RoleSesam:
		t.Fatalf("orders: orders[at].Role = %q, want %q", orders[at].Role, fsm.RoleSesam)
	case orders[at].Pair == nil:
		t.Fatal("orders: orders[at].Pair is nil, want a value")
	case string(orders[at].Pair.Sealed) != "sealed":
		t.Fatalf("orders: orders[at].Pair.Sealed = %q, want sealed", string(orders[at].Pair.Sealed))
	case orders[at].Servers[0].Fingerprint != fsmtest.Fingerprint:
		t.Fatalf("orders: orders[at].Servers[0].Fingerprint = %q, want %q",
			orders[at].Servers[0].Fingerprint, fsmtest.Fingerprint)
	}

	_, err := env.Try("user:adm", &command.UpdateServer{ID: "v1", Fingerprint: new(strings.Repeat("a", 64))})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("another certificate was trusted during the installation: got %v, want the code %q", err, fsm.Conflict)
	}
	if _, err := env.Try("user:adm", &command.CancelJob{ID: "job-p1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the installation was cancelled: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("node:h1", &command.FinishJob{ID: "job-p1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	s := env.Server()
	n := env.Node("v1")
	c := certificate(env, "p1")

	switch {
	case s.Fingerprint != first.Certificate.Fingerprint:
		t.Errorf("the server: s.Fingerprint = %q, want %q", s.Fingerprint, first.Certificate.Fingerprint)
	case s.KeyPair.Certificate != "p1":
		t.Errorf("the server: s.KeyPair.Certificate = %q, want p1", s.KeyPair.Certificate)
	case n.NotAfter != first.Certificate.NotAfter:
		t.Errorf("the server: n.NotAfter = %v, want %v", n.NotAfter, first.Certificate.NotAfter)
	case n.Certificate != "":
		t.Errorf("the server: n.Certificate = %q, want none", n.Certificate)
	}

	switch {
	case c == nil:
		t.Error("the certificate: c is nil, want a value")
	case c.InstalledAt != env.Now:
		t.Errorf("the certificate: c.InstalledAt = %v, want %v", c.InstalledAt, env.Now)
	case string(c.Sealed) != "sealed": // so that it can be installed again
		t.Errorf("the certificate: c.Sealed = %q, want sealed", c.Sealed)
	}

	env.MustApply("user:adm", env.PairFor("p2"))
	env.Install("p2", fsm.Outcome{Status: fsm.Failed, Error: "it shows another one"})
	s, c = env.Server(), certificate(env, "p2")
	switch {
	case s.Fingerprint != first.Certificate.Fingerprint:
		t.Errorf("after a failure: s.Fingerprint = %q, want %q", s.Fingerprint, first.Certificate.Fingerprint)
	case s.KeyPair.Certificate != "p1":
		t.Errorf("after a failure: s.KeyPair.Certificate = %q, want p1", s.KeyPair.Certificate)
	case s.KeyPair.Failures != 1:
		t.Errorf("after a failure: s.KeyPair.Failures = %v, want 1", s.KeyPair.Failures)
	case s.KeyPair.Error != "it shows another one":
		t.Errorf("after a failure: s.KeyPair.Error = %q, want %q", s.KeyPair.Error, "it shows another one")
	case s.KeyPair.RetryAt <= env.Now:
		t.Errorf("after a failure: s.KeyPair.RetryAt = %v, want more than %v", s.KeyPair.RetryAt, env.Now)
	}

	switch {
	case c == nil:
		t.Error("one that was not installed: c is nil, want a value")
	case c.Error != "it shows another one":
		t.Errorf("one that was not installed: c.Error = %q, want %q", c.Error, "it shows another one")
	case len(c.Sealed) > 0:
		t.Errorf("one that was not installed: c.Sealed = %q, want none", c.Sealed)
	}

	env.MustApply("user:adm", env.PairFor("p3"))
	if certificate(env, "p2") != nil || certificate(env, "p1") == nil {
		t.Error("the next certificate must replace the failed one, but not the one in use")
	}

	env.Install("p3", fsm.Outcome{Status: fsm.Succeeded})
	s = env.Server()
	switch {
	case s.KeyPair.Certificate != "p3":
		t.Errorf("after the next one: s.KeyPair.Certificate = %q, want p3", s.KeyPair.Certificate)
	case s.KeyPair.Failures != 0:
		t.Errorf("after the next one: s.KeyPair.Failures = %v, want 0", s.KeyPair.Failures)
	case certificate(env, "p1") != nil:
		t.Errorf("after the next one: certificate(env, p1) = %+v, want nil", certificate(env, "p1"))
	}

	fsmtest.CheckInvariants(env)
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Fingerprint: new(strings.Repeat("b", 64))})
	if env.Server().KeyPair.Certificate != "p3" || certificate(env, "p3") == nil {
		t.Error("the cluster has forgotten the wanted certificate of a server that got one from elsewhere")
	}

	env.MustApply("user:adm", env.PairFor("p4"))
	env.MustApply("plan:certify", &command.AssignJob{ID: "job-p4", From: fsm.Queued, Node: "h1"})
	env.MustApply("user:adm", &command.RemoveNode{ID: "v1", Force: true})

	if certificate(env, "p4") != nil {
		t.Error("the certificate of a removed server is still stored")
	}

	env.MustApply("node:h1", &command.FinishJob{ID: "job-p4", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
}

func certificate(env *fsmtest.Env, id string) *fsm.Certificate {
	c, ok := env.View().Certificates.Get(id)
	if !ok {
		return nil
	}
	return c
}

func TestBadPairs(t *testing.T) {
	env := fsmtest.WithServer(t)
	_, err := env.Try("user:adm", env.PairFor("p1"))
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "via") {
		t.Errorf("no agent on the host: got %v, want the code %q and %q in the error", err, fsm.Conflict, "via")
	}

	env.AddAgent()
	env.MustApply("node:h1", &command.ObserveServer{
		ID:                  "v1",
		MissingCapabilities: map[string]string{fsm.CanCertificates: "no sesam.ini_dir"},
	})

	_, err = env.Try("user:adm", env.PairFor("p1"))
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "no sesam.ini_dir") {
		t.Errorf("an agent that does not know the server's directory: got %v, want the code %q and %q in the error",
			err, fsm.Conflict, "no sesam.ini_dir")
	}

	env.MustApply("node:h1", &command.ObserveServer{ID: "v1"})
	for name, bad := range map[string]func(c *command.InstallKeyPair){
		"no server":       func(c *command.InstallKeyPair) { c.Certificate.Node = "b1" },
		"nobody":          func(c *command.InstallKeyPair) { c.Certificate.Node = "nobody" },
		"no PEM":          func(c *command.InstallKeyPair) { c.Certificate.PEM = nil },
		"no key":          func(c *command.InstallKeyPair) { c.Certificate.Sealed = nil },
		"odd fingerprint": func(c *command.InstallKeyPair) { c.Certificate.Fingerprint = "AB" },
		"it has ended":    func(c *command.InstallKeyPair) { c.Certificate.NotAfter = env.Now },
		"renews none":     func(c *command.InstallKeyPair) { c.RenewedID = "p0" },
		"an id in use":    func(c *command.InstallKeyPair) { c.Certificate.ID = "cert-m1" },
		"a job in use":    func(c *command.InstallKeyPair) { c.Job = "verify" },
	} {
		cmd := env.PairFor("p1")
		bad(cmd)
		if _, err := env.Try("user:adm", cmd); err == nil {
			t.Errorf("%s is taken", name)
		}
	}

	if _, err := env.Try("user:op", env.PairFor("p1")); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("by an operator: got %v, want the code %q", err, fsm.Denied)
	}

	env.MustApply("user:adm", env.PairFor("p1"))
	if _, err := env.Try("user:adm", env.PairFor("p2")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("two at once: got %v, want the code %q", err, fsm.Conflict)
	}
	if _, err := env.Try("user:op", &command.CancelJob{ID: "job-p1"}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("cancelled by an operator: got %v, want the code %q", err, fsm.Denied)
	}

	env.Install("p1", fsm.Outcome{Status: fsm.Succeeded})
	for node, code := range map[string]fsm.Code{"v1": fsm.Conflict, "b1": fsm.Conflict, "nobody": fsm.NotFound} {
		_, err := env.Try("plan:certify", &command.PostponeKeyPair{Node: node, RenewedID: "p0"})
		if fsm.CodeOf(err) != code {
			t.Errorf("%s with the renewal of another certificate: got %v, want the code %q", node, err, code)
		}
	}

	if _, err := env.Try("user:adm", &command.RevokeCertificate{ID: "p1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("revoked: got %v, want the code %q", err, fsm.Conflict)
	}

	if _, err := env.Try("user:root", &command.ChangeSettings{
		RenewalPercent: new(0),
	}); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("a renewal limit of 0 percent: got %v, want the code %q", err, fsm.Invalid)
	}
}

func TestRenewalTimes(t *testing.T) {
	c := fsm.Certificate{
		Kind:      fsm.HTTPSCertificate,
		NotBefore: fsmtest.StartTime,
		NotAfter:  fsmtest.StartTime.Add(90 * fsm.Day),
	}
	if got := c.RenewAt(); got != fsmtest.StartTime.Add(60*fsm.Day) {
		t.Errorf("at %s", got)
	}
	c.Imported = true
	if c.RenewAt() != 0 || (&fsm.Certificate{NotAfter: fsmtest.StartTime}).RenewAt() != 0 {
		t.Error("imported certificates and those of members must not be renewed")
	}

	var last time.Duration
	for failures := range 40 {
		pause := fsm.InstallRetryDelay(failures + 1)
		switch {
		case pause < last:
			t.Errorf("after %d failures: pause = %v, want at least %v", failures+1, pause, last)
		case pause < time.Hour:
			t.Errorf("after %d failures: pause = %v, want at least %v", failures+1, pause, time.Hour)
		case pause > fsm.Day:
			t.Errorf("after %d failures: pause = %v, want at most %v", failures+1, pause, fsm.Day)
		}
		last = pause
	}
}
