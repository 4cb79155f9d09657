package machine_test

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func init() {
	addGoldenStep("controls", func(l *fsmtest.Env) {
		l.MustApply(
			"user:root",
			&command.ChangeSettings{Approval: new(true)},
			newAdministrator("second"),
			newAPIToken("lent", "second"),
			&command.CreateGroup{ID: "g-raised", Name: "raised"},
			&command.UpdateGroup{ID: "g-raised", Rank: new(1)},
		)

		err := l.RequestApproval("alone", "user:root", &command.ChangeSettings{Approval: new(false)})
		if err != nil {
			l.T.Fatal(err)
		}

		l.MustApply("user:root2", &machine.GrantApproval{ID: "alone"})
	})
}

func init() {
	addGoldenStep("clock", func(l *fsmtest.Env) {
		l.MustApply("plan:clock", &command.Tick{})
		l.Skip(fsmtest.Year)
		l.Now = l.Now.Add(-fsmtest.Year)
		l.MustApply("plan:clock", &command.UnskipTime{})
		l.MustApply("user:root", &command.ConfirmTime{Time: l.Now})
	})
}

// claimTwice lets two processes claim the node b1, the second one with a copied directory.
func claimTwice(l *fsmtest.Env) {
	l.T.Helper()
	l.MustApply("node:b1", &fsm.ClaimNode{ID: "b1", Instance: "i1", Place: "host-1 (10.0.0.1, /var/lib/bcm)"},
		&fsm.ClaimNode{
			ID:       "b1",
			Instance: "i2",
			Before:   "i1",
			Place:    "host-2 (10.0.0.2, /var/lib/bcm)",
		})

	l.Now = l.Now.Add(time.Second)
	l.MustApply("node:b1", &fsm.ClaimNode{ID: "b1", Instance: "i1"})
}

func init() {
	addGoldenStep("maintenance", func(l *fsmtest.Env) {
		l.Join("resting", fsm.RoleStorage)
		l.MustApply("user:root", &command.UpdateNode{ID: "resting", Mode: new(fsm.Maintenance)})
	})
}

func init() {
	addGoldenStep("reads", func(l *fsmtest.Env) {
		l.MustApply("user:root", &command.AddServer{
			ID:          "v-read",
			Name:        "sesam-read",
			Address:     "https://sesam-read:11401",
			Account:     "bcm",
			Password:    []byte("sealed"),
			Fingerprint: fsmtest.Fingerprint,
		})

		l.MustApply("plan:sync", &command.AssignMonitor{ID: "v-read", To: "m1"})
		l.MustApply("node:m1", &command.ObserveServer{ID: "v-read"}, &command.ConfirmRead{ID: "v-read"})
		s, _ := l.View().Servers.Get("v-read")
		l.MustApply("plan:sync", &command.MarkUnread{ID: "v-read", ReadAt: s.ReadAt})
	})
}
