package sesamsync_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

// Before format 15, an equal name counted as the same object, and no step waited for a person.
func TestReplayedStepsLeadToTheWantedState(t *testing.T) {
	for seed := range uint64(4) {
		rnd := rand.New(rand.NewPCG(seed, 7))
		env := fsmtest.AtFormat(t, 14)
		env.AddServer()
		manageAtRandom(env, rnd)

		for round := range 4 {
			changeAtRandom(env, rnd, round)
			id := fmt.Sprint("sync", round)
			if steps := sesamsync.Differences(env.View(), env.Server()); len(steps) > 0 {
				env.Sync(id)
			}
			if left := env.Steps(); len(left) > 0 {
				t.Fatalf("seed %d: left %v", seed, left)
			}

			for _, k := range fsm.SyncedKinds {
				for name, want := range sesamsync.WantedObjects(env.View().Tables, env.Server(), k.Kind) {
					m, ok := env.View().RemoteObject("v1", k.Kind, name)
					if !ok || len(m.Facts.Diff(&want.Facts)) > 0 {
						t.Fatalf("seed %d: %s %s is %+v, wanted %+v", seed, k.Kind, name, m, want.Facts)
					}
				}
			}

			env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
		}

		fsmtest.CheckInvariants(env)
	}
}
