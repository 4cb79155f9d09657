package moves_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"bcm/fsm/sesamclient"
	"bcm/internal/test/testenv"
)

var (
	firstSeed = flag.Uint64("seed", testenv.FirstSeed()+1, "seed of the first pair of servers")
	seeds     = flag.Uint64("seeds", 4, "number of seeds")
	sample    = flag.Int("sample", testenv.Size(1, 0), "interruptions for each history and fault; 0 takes all calls")
)

// interrupt runs a history without a fault, and then with each fault after each call of its jobs. The monitor's
// reads are much alike, so only a part of them counts. The history calls arm where the faults may begin.
func interrupt(t *testing.T, s setting, faults []fault, history func(w *world, f fault, arm func())) {
	run := func(t *testing.T, f fault, at int) (calls []call) {
		live(t, s, func(w *world) {
			reads := 0
			count := func(c call) fault {
				reads++
				if !c.isJob && reads%23 != 0 {
					return ""
				}
				if calls = append(calls, c); len(calls) == at+1 {
					return f
				}

				return ""
			}

			history(w, f, func() { w.onCall = count })
			// The number of reads varies a little, so the last call of one run may be missing in the next.
			w.expect(len(calls) >= at, "the history has ended before the fault")
		})

		return calls
	}

	calls, random := run(t, "", 0), rand.New(rand.NewPCG(s.seed, 1))
	for _, f := range faults {
		taken := 0
		for _, at := range random.Perm(len(calls)) {
			// A sample prefers writes, which are the riskiest places.
			if *sample == 0 || taken < *sample && (calls[at].isWrite || at%5 == 0) {
				t.Run(fmt.Sprint(f, "/", at), func(t *testing.T) { run(t, f, at) })
				taken++
			}
		}
	}
}

func TestInterruptedMoves(t *testing.T) {
	faults := []fault{lostAnswer, killedLeader, sourceDies, targetDies, sourceRestarts, targetRestarts}
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		s := setting{seed, []string{"B", "", "AB", "A"}[seed%4]}
		t.Run(fmt.Sprint(seed), func(t *testing.T) { interrupt(t, s, faults, interruptedMove) })
	}
}

func interruptedMove(w *world, f fault, arm func()) {
	r := assign(w.a, w.b)
	allLive := func() bool { return w.a.diedAt.IsZero() && w.b.diedAt.IsZero() }

	arm()
	for i := 0; i < 10 && !w.hasEnded() && allLive(); i++ {
		w.move(r)
		if !w.hasEnded() && allLive() {
			w.expect(w.strict != "", "a move between lenient servers needs a person: %s", w.status().Detail)
			w.obey(w.b)
		}
	}

	w.onCall = nil
	w.rest()
	w.expect(w.status().Status != sesamclient.Running, "the move stands still, but counts as running")

	switch f {
	case targetDies:
		w.finish(assign(w.a, w.a))
		w.expectOnlyOn(w.a)
		return
	case sourceDies:
		w.finish(r)
		w.expectMoved(w.b)
	}

	w.a.comeBack()
	w.b.comeBack()
	if w.sometimes() { // else the person repeats the command while bcm goes on by itself
		w.rest()
	}
	for !sesamclient.IsReached(w.state.Now().Tables, "B") {
		w.pass(100 * time.Millisecond)
	}

	w.finish(r)
	w.expectStatus(sesamclient.Done, "")
	w.expectMoved(w.b)
}
