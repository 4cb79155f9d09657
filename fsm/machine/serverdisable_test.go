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

func TestDisabledServerRefusesARetry(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("user:adm", &command.DisableServer{ID: "v1"})
	env.Expect("user:adm", &command.RetrySync{IDs: []string{"v1"}}, fsm.Conflict, "bcm server enable sesam-1")
}
