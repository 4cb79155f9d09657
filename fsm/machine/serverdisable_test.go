package machine_test

import (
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
