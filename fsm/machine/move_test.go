package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// The tests of moves and stripes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("volumes that are striped and moved", func(env *fsmtest.Env) {
		moves := map[string][]fsm.Move{"r-wide": {{From: "shelf-1", To: "shelf-2"}}}
		env.MustApply("user:root", &command.UpdateClient{ID: "wide", Stripes: new(2)})
		env.MustApply("plan:volumes",
			&command.SetStripes{ID: "r-wide", Stripes: []string{"r-wide"}, Add: []string{"shelf-2"}},
			&command.NoteBalanceGain{Gain: fsm.BalanceGain{Bytes: 1, Storage: "shelf-1", Before: 200}})
		env.MustApply("user:root",
			&command.ChangeSettings{AutoBalance: new(true)}, command.NewPlanMoves(env.View().Tables, moves))
		env.MustApply("plan:move", &command.AdvanceMove{ID: "r-wide"})
	})
}
