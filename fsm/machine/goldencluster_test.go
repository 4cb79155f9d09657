package machine_test

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func init() {
	addGoldenStep("controls", func(env *fsmtest.Env) {
		env.MustApply(
			"user:root",
			&command.ChangeSettings{Approval: new(true)},
			newAdministrator("second"),
			newAPIToken("lent", "second"),
			&command.CreateGroup{ID: "g-raised", Name: "raised"},
			&command.UpdateGroup{ID: "g-raised", Rank: new(1)},
		)

		err := env.RequestApproval("alone", "user:root", &command.ChangeSettings{Approval: new(false)})
		if err != nil {
			env.T.Fatal(err)
		}

		env.MustApply("user:root2", &machine.GrantApproval{ID: "alone"})
	})
}

func init() {
	addGoldenStep("clock", func(env *fsmtest.Env) {
		env.MustApply("plan:clock", &command.Tick{})
		env.Skip(fsmtest.Year)
		env.Now = env.Now.Add(-fsmtest.Year)
		env.MustApply("plan:clock", &command.UnskipTime{})
		env.MustApply("user:root", &command.ConfirmTime{Time: env.Now})
	})
}

// claimTwice lets two processes claim the node b1, the second one with a copied directory.
func claimTwice(env *fsmtest.Env) {
	env.T.Helper()
	env.MustApply("node:b1", &fsm.ClaimNode{ID: "b1", Instance: "i1", Place: "host-1 (10.0.0.1, /var/lib/bcm)"},
		&fsm.ClaimNode{
			ID:       "b1",
			Instance: "i2",
			Before:   "i1",
			Place:    "host-2 (10.0.0.2, /var/lib/bcm)",
		})

	env.Now = env.Now.Add(time.Second)
	env.MustApply("node:b1", &fsm.ClaimNode{ID: "b1", Instance: "i1"})
}

func init() {
	addGoldenStep("maintenance", func(env *fsmtest.Env) {
		env.Join("resting", fsm.RoleStorage)
		env.MustApply("user:root", &command.UpdateNode{ID: "resting", Mode: new(fsm.Maintenance)})
	})
}

func init() {
	addGoldenStep("reads", func(env *fsmtest.Env) {
		env.MustApply("user:root", &command.AddServer{
			ID:          "v-read",
			Name:        "sesam-read",
			Address:     "https://sesam-read:11401",
			Account:     "bcm",
			Password:    []byte("sealed"),
			Fingerprint: fsmtest.Fingerprint,
		})

		env.MustApply("plan:sync", &command.AssignMonitor{ID: "v-read", To: "m1"})
		env.MustApply("node:m1", &command.ObserveServer{ID: "v-read"}, &command.ConfirmRead{ID: "v-read"})
		s, _ := env.View().Servers.Get("v-read")
		env.MustApply("plan:sync", &command.MarkUnread{ID: "v-read", ReadAt: s.ReadAt})
		env.MustApply("node:m1", &command.ObserveServer{ID: "v-read", Error: "no answer", NoRoute: true})
	})
}
