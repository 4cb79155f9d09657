package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// managerPair returns the command that gives manager m1 a certificate for thirty days.
func managerPair(env *fsmtest.Env, id string) *command.InstallKeyPair {
	cmd := env.PairFor(id)
	cmd.Certificate.Node = "m1"
	return cmd
}

// installOnManager makes m1 carry out the order.
func installOnManager(env *fsmtest.Env, id string, out fsm.Outcome) {
	env.T.Helper()
	env.FinishPair("m1", id, out)
}

func TestManagerGetsCertificate(t *testing.T) {
	env := fsmtest.WithServer(t)
	before := env.Node("m1")
	env.MustApply("user:root", managerPair(env, "p1"))
	env.MustApply("plan:certify", &command.AssignJob{ID: "job-p1", From: fsm.Queued, Node: "m1"})
	orders := dispatch.Orders(env.View(), "m1").Items

	at := slices.IndexFunc(orders, func(o fsm.Order) bool { return o.Kind == fsm.CertifyOrder })
	switch {
	case at < 0:
		t.Fatalf("no order installs the certificate: %+v", orders)
	case orders[at].Role != fsm.RoleManager:
		t.Fatalf("orders: orders[at].Role = %q, want %q", orders[at].Role, fsm.RoleManager)
	case orders[at].Pair == nil:
		t.Fatal("orders: orders[at].Pair is nil, want a value")
	case string(orders[at].Pair.Sealed) != "sealed":
		t.Fatalf("orders: orders[at].Pair.Sealed = %q, want sealed", string(orders[at].Pair.Sealed))
	case len(orders[at].Servers) > 0:
		t.Fatalf("orders: orders[at].Servers = %+v, want none", orders[at].Servers)
	}

	env.MustApply("node:m1", &command.FinishJob{ID: "job-p1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	n, c := env.Node("m1"), certificate(env, "p1")
	switch {
	case n.KeyPair != (fsm.KeyPairState{Certificate: "p1"}):
		t.Errorf("the manager: n.KeyPair = %+v, want %+v", n.KeyPair, (fsm.KeyPairState{Certificate: "p1"}))
	case n.Certificate != before.Certificate:
		t.Errorf("the manager: n.Certificate = %q, want %q", n.Certificate, before.Certificate)
	case n.NotAfter != before.NotAfter:
		t.Errorf("the manager: n.NotAfter = %v, want %v", n.NotAfter, before.NotAfter)
	}

	switch {
	case c == nil:
		t.Error("its certificates: c is nil, want a value")
	case c.InstalledAt != env.Now:
		t.Errorf("its certificates: c.InstalledAt = %v, want %v", c.InstalledAt, env.Now)
	case len(c.Sealed) > 0:
		t.Errorf("its certificates: c.Sealed = %q, want none", c.Sealed)
	case certificate(env, "cert-m1") == nil:
		t.Error("its certificates: certificate(env, cert-m1) is nil, want a value")
	}

	env.MustApply("user:root", managerPair(env, "p2"))
	if _, err := env.Try("user:root", managerPair(env, "p3")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("two at once: got %v, want the code %q", err, fsm.Conflict)
	}

	installOnManager(env, "p2", fsm.Outcome{Status: fsm.Failed, Error: "it shows another one"})
	n = env.Node("m1")
	switch {
	case n.KeyPair.Certificate != "p1":
		t.Errorf("after a failure: n.KeyPair.Certificate = %q, want p1", n.KeyPair.Certificate)
	case n.KeyPair.Failures != 1:
		t.Errorf("after a failure: n.KeyPair.Failures = %v, want 1", n.KeyPair.Failures)
	case n.KeyPair.Error != "it shows another one":
		t.Errorf("after a failure: n.KeyPair.Error = %q, want %q", n.KeyPair.Error, "it shows another one")
	case n.KeyPair.RetryAt <= env.Now:
		t.Errorf("after a failure: n.KeyPair.RetryAt = %v, want more than %v", n.KeyPair.RetryAt, env.Now)
	}

	env.MustApply("user:root", managerPair(env, "p3"))
	installOnManager(env, "p3", fsm.Outcome{Status: fsm.Succeeded})
	if certificate(env, "p1") != nil || certificate(env, "p2") != nil || certificate(env, "cert-m1") == nil {
		t.Error("the next certificate must replace the others, but not the manager's member certificate")
	}

	// The manager renews its member certificate long after the HTTPS certificate has
	// expired.
	env.Now = env.Now.Add(40 * fsm.Day)
	env.MustApply("node:m1", &command.IssueCertificate{
		Certificate: fsm.Certificate{ID: "next-m1", Node: "m1", NotAfter: env.Now.Add(fsm.Day)},
	})

	if certificate(env, "p3") == nil || certificate(env, "cert-m1") != nil {
		t.Error("the HTTPS certificate must be kept, and the old member certificate must not")
	}

	fsmtest.CheckInvariants(env)
}

func TestCertificateTargets(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.AddAgent()

	for id, want := range map[string]string{
		"v1":     fsm.RoleSesam,
		"m1":     fsm.RoleManager,
		"b1":     "",
		"h1":     "",
		"nobody": "",
	} {
		h, err := env.View().CertificateTarget(id)
		if (err == nil) != (want != "") || err == nil && h.InstallerRole() != want {
			t.Errorf("%s: %+v, %v", id, h, err)
		}
	}

	_, err := env.Try("user:adm", &command.InstallKeyPair{
		Job:         "j",
		Certificate: fsm.Certificate{ID: "p", Node: "b1"},
	})
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(fmt.Sprint(err), "renews") {
		t.Errorf("a node that renews its certificate itself: %v", err)
	}

	for wave, want := range map[string]int{fsm.RoleSesam: 1, fsm.RoleManager: 1} {
		got := 0
		for h := range env.View().CertificateTargets(wave) {
			if got++; h.InstallerRole() != wave {
				t.Errorf("%s in the wave of %s", h.Description(), wave)
			}
		}

		if got != want || env.View().RenewalLimit(wave) != 1 {
			t.Errorf("%s: %d, room for %d", wave, got, env.View().RenewalLimit(wave))
		}
	}

	env.Join("m2", fsm.RoleManager)
	cmd := managerPair(env, "gone")
	cmd.Certificate.Node = "m2"
	env.MustApply("user:root", cmd)
	env.MustApply("plan:certify", &command.AssignJob{ID: "job-gone", From: fsm.Queued, Node: "m1"})
	env.MustApply("user:root", &command.RemoveNode{ID: "m2", Force: true})

	if certificate(env, "gone") != nil {
		t.Error("the key of a removed manager is still stored")
	}

	env.MustApply("node:m1", &command.FinishJob{ID: "job-gone", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
}
