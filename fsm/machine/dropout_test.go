package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("weak network", func(env *fsmtest.Env) {
		n, _ := env.View().Nodes.Get("m1")
		from := n.Status
		for _, to := range []fsm.NodeStatus{fsm.Online, fsm.Offline, n.Status} {
			env.MustApply("plan:members", &command.MarkNode{ID: n.ID, From: from, To: to})
			from = to
		}
	})
}
