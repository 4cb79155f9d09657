package machine_test

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("zone and evidence", func(env *fsmtest.Env) {
		zone := &fsm.Zone{Name: "Asia/Tokyo", Offsets: []fsm.ZoneOffset{{From: env.Now, Offset: 9 * time.Hour}}}
		settings := fsm.ProviderSettings{Issuer: "https://gold.test", ClientID: "bcm", Factors: []string{"gold"}}

		env.MustApply("user:root",
			&command.ChangeSettings{Zone: zone},
			&command.PutProvider{ID: "gold", Name: "gold", Settings: settings},
			&command.CreateClient{
				ID: "pc", Name: "pc", Repository: fsm.NewRepository{ID: "r-pc", Password: []byte("x")},
			},
			&command.UpdateClient{ID: "pc", AwaitAgent: true})
		env.MustApply("system:provider", &command.ReportProvider{ID: "gold", Refusal: new("no group")})
	})
}
