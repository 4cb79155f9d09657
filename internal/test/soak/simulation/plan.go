package simulation

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"bcm/internal/test/soak/choice"
)

// action is what a step does. An error that is no [Finding] means that it was not possible now.
type action func(*Simulation, *choice.Source) error

// routine has the steps that all plans use, with their weights.
var routine = []struct {
	name   string
	weight int
	do     action
}{
	{"change", 3, changeFiles},
	{"backup", 3, backUp},
	{"days", 5, passDays},
	{"wait", 1, waitMinutes},
	{"repair", 4, repairOneFault},
	{"look", 3, judgeStatus},
	{"heal", 0, judgeHealing},
	{"bin-prunes", 0, judgeBinDuringPrunes},
	{"scrub", 0, scrubDamage},
	{"on-disks", 0, avoidBucket},
	{"free", 0, judgeSpace},
	{"database", 0, judgeDatabase},
	{"attack", 0, judgeAttack},
	{"week", 0, weekOf(10)},
	{"week-of-one", 0, weekOf(1)},
}

func actionOf(name string) action {
	for _, r := range routine {
		if r.name == name {
			return r.do
		}
	}

	if cause, ok := faults[name]; ok {
		return cause.strike
	}

	if event, ok := harmlessEvents[name]; ok {
		return event
	}

	return operations[name]
}

const (
	stepsPerRound   = 32
	kindsPerPlan    = 6 // of operations, and of faults
	operationWeight = 2
	faultWeight     = 2
)

// lasting has operations that change the grid for long. Plans begin with them, so that all faults meet
// their effects.
var lasting = []string{"hold", "extend", "add-client"}

// Plan returns the steps of a seed. It uses a few kinds of operations and faults often, which finds more
// than all kinds at once. After each round, all faults end and the grid must heal.
func Plan(seed uint64, rounds int) (steps []Step) {
	r := rand.New(rand.NewPCG(seed, 0))
	if IsHarmless(seed) {
		return harmlessPlan(r, rounds)
	}

	var urn []string
	for _, step := range routine {
		urn = append(urn, slices.Repeat([]string{step.name}, step.weight)...)
	}

	urn = append(urn, slices.Repeat(someNames(seed, operations), operationWeight)...)
	urn = append(urn, slices.Repeat(someNames(seed, faults), faultWeight)...)

	// Some operations, such as older-state, only prepare something the first time.
	for _, name := range append(someNames(seed, operations), lasting...) {
		if r.IntN(3) > 0 {
			steps = append(steps, seededStep(name, r))
		}
	}

	for range rounds {
		for range stepsPerRound {
			steps = append(steps, seededStep(pick(r, urn), r))
		}
		steps = append(steps, Step{Name: "look"}, Step{Name: "heal"})
	}

	return append(steps, Step{Name: "free"})
}

// IsHarmless reports whether a seed has harmless events instead of faults.
func IsHarmless(seed uint64) bool { return seed%16 == 0 }

const eventsPerRound = 4

func harmlessPlan(r *rand.Rand, rounds int) (steps []Step) {
	events := slices.Sorted(maps.Keys(harmlessEvents))
	for range rounds * eventsPerRound {
		steps = append(steps, seededStep("backup", r), seededStep(pick(r, events), r))
	}

	return steps
}

// someNames chooses by a rank that doesn't depend on the other names, so that a new operation or fault
// leaves most plans as they are.
func someNames[T any](seed uint64, all map[string]T) []string {
	rank := func(name string) []byte {
		sum := sha256.Sum256(fmt.Append(nil, seed, name))
		return sum[:]
	}

	byRank := func(a, b string) int { return bytes.Compare(rank(a), rank(b)) }
	return slices.SortedFunc(maps.Keys(all), byRank)[:kindsPerPlan]
}
