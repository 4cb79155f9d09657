package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
)

// managerPair returns the command that gives manager m1 a certificate for thirty days.
func (l *testEnv) managerPair(id string) *command.InstallKeyPair {
	cmd := l.pairFor(id)
	cmd.Certificate.Node = "m1"
	return cmd
}

// installOnManager makes m1 carry out the order.
func (l *testEnv) installOnManager(id string, out fsm.Outcome) {
	l.t.Helper()
	l.finishPair("m1", id, out)
}

func TestManagerGetsCertificate(t *testing.T) {
	l := serverEnv(t)
	before := l.node("m1")
	l.mustApply("user:adm", l.managerPair("p1"))
	l.mustApply("plan:certify", &command.AssignJob{ID: "job-p1", From: fsm.Queued, Node: "m1"})
	orders := dispatch.Orders(l.view(), "m1").Items

	at := slices.IndexFunc(orders, func(o fsm.Order) bool { return o.Kind == fsm.CertifyOrder })
	if at < 0 ||
		orders[at].Role != fsm.RoleManager ||
		orders[at].Pair == nil ||
		string(orders[at].Pair.Sealed) != "sealed" ||
		len(orders[at].Servers) > 0 {
		t.Fatalf("orders: %+v", orders)
	}

	l.mustApply("node:m1", &command.FinishJob{ID: "job-p1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	n, c := l.node("m1"), l.certificate("p1")
	if n.KeyPair != (fsm.KeyPairState{Certificate: "p1"}) ||
		n.Certificate != before.Certificate ||
		n.NotAfter != before.NotAfter {
		t.Errorf("the manager: %+v", n)
	}

	if c == nil || c.InstalledAt != l.now || len(c.Sealed) > 0 || l.certificate("cert-m1") == nil {
		t.Errorf("its certificates: %+v", c)
	}

	l.mustApply("user:adm", l.managerPair("p2"))
	if _, err := l.try("user:adm", l.managerPair("p3")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("two at once: %v", err)
	}

	l.installOnManager("p2", fsm.Outcome{Status: fsm.Failed, Error: "it shows another one"})
	n = l.node("m1")
	if n.KeyPair.Certificate != "p1" ||
		n.KeyPair.Failures != 1 ||
		n.KeyPair.Error != "it shows another one" ||
		n.KeyPair.RetryAt <= l.now {
		t.Errorf("after a failure: %+v", n.KeyPair)
	}

	l.mustApply("user:adm", l.managerPair("p3"))
	l.installOnManager("p3", fsm.Outcome{Status: fsm.Succeeded})
	if l.certificate("p1") != nil || l.certificate("p2") != nil || l.certificate("cert-m1") == nil {
		t.Error("the next certificate must replace the others, but not the manager's member certificate")
	}

	// The manager renews its member certificate long after the HTTPS certificate has
	// expired.
	l.now = l.now.Add(40 * fsm.Day)
	l.mustApply("node:m1", &command.IssueCertificate{
		Certificate: fsm.Certificate{Meta: table.Meta{ID: "next-m1"}, Node: "m1", NotAfter: l.now.Add(fsm.Day)},
	})

	if l.certificate("p3") == nil || l.certificate("cert-m1") != nil {
		t.Error("the HTTPS certificate must be kept, and the old member certificate must not")
	}

	checkInvariants(l)
}

func TestCertificateTargets(t *testing.T) {
	l := serverEnv(t)
	l.addAgent()

	for id, want := range map[string]string{
		"v1":     fsm.RoleSesam,
		"m1":     fsm.RoleManager,
		"b1":     "",
		"h1":     "",
		"nobody": "",
	} {
		h, err := l.view().CertificateTarget(id)
		if (err == nil) != (want != "") || err == nil && h.InstallerRole() != want {
			t.Errorf("%s: %+v, %v", id, h, err)
		}
	}

	_, err := l.try("user:adm", &command.InstallKeyPair{
		Job:         "j",
		Certificate: fsm.Certificate{Meta: table.Meta{ID: "p"}, Node: "b1"},
	})
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(fmt.Sprint(err), "renews") {
		t.Errorf("a node that renews its certificate itself: %v", err)
	}

	for wave, want := range map[string]int{fsm.RoleSesam: 1, fsm.RoleManager: 1} {
		got := 0
		for h := range l.view().CertificateTargets(wave) {
			if got++; h.InstallerRole() != wave {
				t.Errorf("%s in the wave of %s", h.Description(), wave)
			}
		}

		if got != want || l.view().RenewalLimit(wave) != 1 {
			t.Errorf("%s: %d, room for %d", wave, got, l.view().RenewalLimit(wave))
		}
	}

	l.join("m2", fsm.RoleManager)
	cmd := l.managerPair("gone")
	cmd.Certificate.Node = "m2"
	l.mustApply("user:adm", cmd)
	l.mustApply("plan:certify", &command.AssignJob{ID: "job-gone", From: fsm.Queued, Node: "m1"})
	l.mustApply("user:adm", &command.RemoveNode{ID: "m2", Force: true})

	if l.certificate("gone") != nil {
		t.Error("the key of a removed manager is still stored")
	}

	l.mustApply("node:m1", &command.FinishJob{ID: "job-gone", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
}
