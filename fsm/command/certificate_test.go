package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

// Expired certificates are dropped. Revoked ones are kept until they can no longer be used
// for a renewal, and the current certificate of a node is always kept.
func TestOldCertificatesAreDropped(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", &command.RevokeCertificate{ID: "cert-b2"})
	issue := func(id string) {
		env.MustApply("node:b1", &command.IssueCertificate{
			Certificate: fsm.Certificate{Meta: table.Meta{ID: id}, Node: "b1", NotAfter: env.Now.Add(time.Hour)},
		})
	}

	has := func(id string) bool {
		_, ok := env.View().Certificates.Get(id)
		return ok
	}

	issue("c1")
	env.Now = env.Now.Add(30 * time.Hour)
	issue("c2")

	if has("c1") || has("cert-b1") || !has("cert-b2") || !has("cert-s1") {
		t.Error("wrong certificates are stored after a day")
	}

	env.MustApply("user:root", &command.RemoveNode{ID: "s1", Force: true})
	env.Now = env.Now.Add(15 * 24 * time.Hour)
	issue("c3")

	if has("c2") || has("cert-s1") || !has("cert-b2") || !has("c3") {
		t.Error("wrong certificates are stored after two weeks")
	}

	fsmtest.CheckInvariants(env)
}
