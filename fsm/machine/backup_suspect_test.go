package machine

import (
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/grid"
)

func init() {
	addGoldenStep("suspect", func(l *testEnv) {
		l.join("rotten", grid.RoleStorage)

		repository := catalog.NewRepository{ID: "r-rotten", Password: []byte("sealed")}
		l.mustApply("user:root", &catalogcmd.CreateClient{ID: "c-rotten", Name: "c-rotten", Repository: repository})
		l.mustApply("plan:assign", &catalogcmd.PutAssignment{Client: "c-rotten", Storages: []string{"rotten"}})
		l.mustApply("system:download", &catalogcmd.SuspectCopy{ID: "r-rotten", Storage: "rotten"})
	})
}
