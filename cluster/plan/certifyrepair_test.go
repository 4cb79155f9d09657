package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
	"bcm/pki/pkitest"
)

// repairEnv has the server v1 with the certificate p1, and its agent h1.
type repairEnv struct{ *fsmtest.Env }

func newRepairEnv(t *testing.T, imported bool) repairEnv {
	t.Helper()

	return withCertificate(fsmtest.WithServer(t), imported)
}

func withCertificate(withServer *fsmtest.Env, imported bool) repairEnv {
	env := repairEnv{withServer}
	env.AddAgent()

	pair := env.PairFor("p1")
	pair.Certificate.Imported = imported
	env.MustApply("user:adm", pair)
	env.Install("p1", fsm.Outcome{Status: fsm.Succeeded})

	return env
}

// lose makes the server present a new certificate of its own.
func (env repairEnv) lose() {
	seen := fsm.ObservedPort{Fingerprint: fmt.Sprintf("f%063x", len(env.Log))}
	env.MustApply("node:h1", &command.ObservePort{Server: "v1", Address: env.Server().Address, Observed: seen},
		&command.ObserveServer{ID: "v1", Error: "another certificate"})
}

// repair carries out the planned restore.
func (env repairEnv) repair(status fsm.Status) {
	env.T.Helper()

	cmd := onlyPlanned[*command.RestoreKeyPair](env)
	env.MustApply("plan:certify", cmd, &command.AssignJob{ID: cmd.Job, From: fsm.Queued, Node: "h1"})
	env.MustApply("node:h1", &command.FinishJob{ID: cmd.Job, Attempt: 1, Outcome: fsm.Outcome{Status: status}})
}

func onlyPlanned[C fsm.Command](env repairEnv) (cmd C) {
	env.T.Helper()

	cmds, _ := plan.Certify(env.View(), env.Now.Time())
	if len(cmds) == 1 {
		if cmd, ok := cmds[0].(C); ok {
			return cmd
		}
	}

	env.T.Fatalf("got %#v, want one %T", cmds, cmd)
	return cmd
}

// wantWait checks that nothing is planned, and that the REST port says why.
func (env repairEnv) wantWait(why string) {
	env.T.Helper()

	cmds, _ := plan.Certify(env.View(), env.Now.Time())
	target := fsm.CertificateTarget{Node: env.Node("v1"), Server: env.Server()}
	verdict := sesamsync.JudgePort(env.View().Tables, target, env.Now)
	if len(cmds) > 0 || !strings.Contains(verdict.Explanation(), why) {
		env.T.Errorf("got %#v and %q, want no command and %q", cmds, verdict.Explanation(), why)
	}
}

func TestCertificateOutlastsTrustInAnother(t *testing.T) {
	env := newRepairEnv(t, true)
	wanted := env.Server().Fingerprint
	env.lose()
	env.MustApply("user:root", &command.UpdateServer{ID: "v1", Fingerprint: new(env.Server().Ports.REST.Fingerprint)})
	env.repair(fsm.Succeeded)

	if got := env.Server().Fingerprint; got != wanted {
		t.Errorf("the cluster trusts %s, want %s", got, wanted)
	}
}

func TestCertificateRepairsPause(t *testing.T) {
	env := newRepairEnv(t, true)
	for range 5 {
		env.lose()
		env.repair(fsm.Succeeded)
	}

	env.lose()
	env.wantWait("keeps replacing")
	env.Now = env.Now.Add(time.Hour)
	env.repair(fsm.Failed)

	env.lose() // by the reload of the failed attempt
	env.wantWait("the last installation failed")
	env.Now = env.Now.Add(time.Hour)
	env.repair(fsm.Succeeded)

	env.lose()
	env.Now = env.Now.Add(month)
	env.wantWait("has expired")
}

func TestCertificateOfOldImageIsNoRenewal(t *testing.T) {
	env := newRepairEnv(t, true)
	present := func(age time.Duration) {
		env.MustApply("node:h1", &command.ObservePort{
			Server:    "v1",
			Address:   env.Server().Address,
			NotBefore: env.Now.Add(-age),
			Observed: fsm.ObservedPort{
				Fingerprint: fsmtest.Fingerprint,
				NotAfter:    env.Now.Add(2 * month),
				Verified:    true,
			},
		})
	}

	present(0)
	env.wantWait("renewed on the server")
	present(month)
	env.repair(fsm.Succeeded)
}

func TestCertificateOfDisabledServer(t *testing.T) {
	env := newRepairEnv(t, false)
	env.lose()
	env.MustApply("user:root", &command.DisableServer{ID: "v1"})
	env.Now = env.Now.Add(month)
	env.wantWait("disabled")

	if _, err := env.Try("user:adm", env.PairFor("p2")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("got %v, want a conflict", err)
	}
}

func TestCertificateOfDataPort(t *testing.T) {
	env := newRepairEnv(t, true)
	pinned, pair := env.Server().Fingerprint, env.PairFor("d1")
	pair.Certificate.Port = fsm.DataPort

	env.MustApply("user:adm", pair)
	env.Install("d1", fsm.Outcome{Status: fsm.Succeeded})
	if env.Server().Fingerprint != pinned || !env.View().Certificates.Has("p1") {
		t.Error("the data port's certificate has replaced that of the REST port")
	}

	env.Now = env.Now.Add(21 * fsm.Day)
	renewal := onlyPlanned[*command.InstallKeyPair](env)
	if renewal.RenewedID != "d1" || renewal.Certificate.Port != fsm.DataPort {
		t.Errorf("got %+v, want the renewal of d1", renewal)
	}
}

func TestCertificateForLaterServers(t *testing.T) {
	env := newRepairEnv(t, true)
	for _, c := range [][2]string{{"old", "*.a.test"}, {"new", "*.a.test"}, {"b", "*.b.test"}} {
		row := env.PairFor(c[0]).Certificate
		row.PEM = []byte(pkitest.Server(t, nil, c[1], row.NotAfter.Time()).PEM)
		env.MustApply("user:adm", &command.ShareKeyPair{Certificate: row})
	}

	if env.View().Certificates.Has("old") || env.Server().KeyPair.Shared != "" {
		t.Error("a replaced wildcard was kept, or a server got one that is not valid for it")
	}

	add := &command.AddServer{
		ID:          "v2",
		Name:        "v2",
		Address:     "https://x.a.test:11401",
		Via:         "h1",
		Account:     "bcm",
		Password:    []byte("x"),
		Fingerprint: fsmtest.Fingerprint,
	}
	if _, err := env.Try("user:op", add); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("an operator chooses the node that gets the key: got %v, want a denial", err)
	}

	env.MustApply("user:adm", add)
	env.MustApply("plan:sync", &command.AssignMonitor{ID: "v2", To: "h1"})
	env.MustApply("node:h1", &command.ObservePort{
		Server: "v2", Address: add.Address, Observed: fsm.ObservedPort{Fingerprint: fsmtest.Fingerprint},
	})

	if cmds, _ := plan.Certify(env.View(), env.Now.Time()); len(cmds) > 0 {
		t.Errorf("got %#v, although the agent's files may be those of v1", cmds)
	}

	env.MustApply("user:root", &command.RemoveNode{ID: "v1", Force: true})
	if got := onlyPlanned[*command.InstallKeyPair](env).Certificate.CopyOf; got != "new" {
		t.Errorf("the server gets a copy of %q, want new", got)
	}
}
