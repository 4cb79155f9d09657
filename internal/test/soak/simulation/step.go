package simulation

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"bcm/internal/test/soak/choice"
)

// Step is an operation, a fault or a judgement.
type Step struct {
	Name    string
	Choices string // a seed, or answers such as "harm=changed,scrub"; see [choice.Named]
}

func seededStep(name string, r *rand.Rand) Step { return Step{name, fmt.Sprint(r.Uint64N(10_000))} }

// IsSeeded reports whether the step leaves its choices to a seed.
func (s Step) IsSeeded() bool {
	_, err := strconv.ParseUint(s.Choices, 10, 64)
	return err == nil
}

func (s Step) source() *choice.Source {
	seed, err := strconv.ParseUint(s.Choices, 10, 64)
	if err != nil {
		return choice.Named(s.Choices)
	}

	return choice.Seeded(seed)
}

// FormatSteps returns steps as words such as "backup:17", "backup:task=task2" or "heal".
func FormatSteps(steps []Step) string {
	words := make([]string, len(steps))
	for i, step := range steps {
		words[i] = strings.TrimSuffix(step.Name+":"+step.Choices, ":")
	}

	return strings.Join(words, " ")
}

// ParseSteps reads the result of [FormatSteps].
func ParseSteps(text string) (steps []Step, err error) {
	for word := range strings.FieldsSeq(text) {
		name, choices, _ := strings.Cut(word, ":")
		if actionOf(name) == nil {
			return nil, fmt.Errorf("%q is not a step; one looks like backup:17 or backup:task=task2", word)
		}

		steps = append(steps, Step{name, choices})
	}

	return steps, nil
}
