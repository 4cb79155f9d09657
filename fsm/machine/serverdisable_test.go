package machine_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("disabled server", func(env *fsmtest.Env) {
		env.MustApply("user:root",
			&command.AddServer{
				ID:          "v-off",
				Name:        "sesam-off",
				Address:     "https://sesam-off:11401",
				Account:     "bcm",
				Password:    []byte("sealed"),
				Fingerprint: fsmtest.Fingerprint,
			},
			&command.DisableServer{ID: "v-off"},
			&command.EnableServer{ID: "v-off"},
			&command.DisableServer{ID: "v-off"})
	})
}

// During an upgrade, older managers write the same refusal into their audit trail.
func TestRefusalKeepsItsWordsUntilTheUpgrade(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("node:m1", &command.ReportNode{ID: "m1", Understands: fsm.Version})
	env.MustApply("plan:members", &fsm.RaiseVersion{To: 15})
	env.MustApply("user:adm", &command.DisableServer{ID: "v1"})

	retry := &command.RetrySync{IDs: []string{"v1"}}
	env.Expect("user:adm", retry, fsm.Conflict, "bcm node enable sesam-1")
	env.Upgrade()
	env.Expect("user:adm", retry, fsm.Conflict, "bcm server enable sesam-1")
}
