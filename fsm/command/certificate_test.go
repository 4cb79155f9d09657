package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// Expired certificates are dropped. Revoked ones are kept until they can no longer be used
// for a renewal, and the current certificate of a node is always kept.
func TestOldCertificatesAreDropped(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", &command.RevokeCertificate{ID: "cert-b2"})
	issue := func(id string) {
		env.MustApply("node:b1", &command.IssueCertificate{
			Certificate: fsm.Certificate{ID: id, Node: "b1", NotAfter: env.Now.Add(time.Hour)},
		})
	}

	checkStored := func(when string, stored map[string]bool) {
		t.Helper()
		for id, want := range stored {
			if _, got := env.View().Certificates.Get(id); got != want {
				t.Errorf("%s: %s is stored: %v, want %v", when, id, got, want)
			}
		}
	}

	issue("c1")
	env.Now = env.Now.Add(30 * time.Hour)
	issue("c2")

	checkStored("after a day", map[string]bool{"c1": false, "cert-b1": false, "cert-b2": true, "cert-s1": true})

	env.MustApply("user:root", &command.RemoveNode{ID: "s1", Force: true})
	env.Now = env.Now.Add(15 * 24 * time.Hour)
	issue("c3")

	checkStored("after two weeks", map[string]bool{"c2": false, "cert-s1": false, "cert-b2": true, "c3": true})

	fsmtest.CheckInvariants(env)
}
