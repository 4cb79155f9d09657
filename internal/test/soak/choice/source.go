package choice

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// Source answers the questions of one step.
type Source struct {
	// Noise is for details that tell no story, such as the content of a file.
	Noise *rand.Rand

	named    map[string]string // the answers that are not used yet; nil if the seed chooses
	asked    map[string]int
	made     []string
	mistakes []error
}

// Seeded returns a source that chooses at random.
func Seeded(seed uint64) *Source {
	return &Source{Noise: rand.New(rand.NewPCG(seed, 1)), asked: map[string]int{}}
}

// Named returns a source with answers such as "harm=changed,scrub", in which "scrub" means "scrub=yes". Any other
// question gets its first option, which is "no" or the lowest number.
func Named(answers string) *Source {
	s := Seeded(0)
	s.named = map[string]string{}
	for answer := range strings.FieldsFuncSeq(answers, func(r rune) bool { return r == ',' }) {
		question, option, hasOption := strings.Cut(answer, "=")
		if !hasOption {
			option = "yes"
		}

		s.named[question] = option
	}

	return s
}

// Made returns the choices so far, in the form that [Named] takes.
func (s *Source) Made() string { return strings.Join(s.made, ",") }

// Check returns an error if a named answer was not among the options, or if nobody has asked for it.
func (s *Source) Check() error {
	mistakes := s.mistakes
	for _, question := range slices.Sorted(maps.Keys(s.named)) {
		mistakes = append(mistakes, fmt.Errorf("it has not asked for %s", question))
	}

	return errors.Join(mistakes...)
}

// decide returns the position of the answer among some options. drawn is the one that the seed has chosen.
// A question that is repeated gets a number: machine, machine2.
func (s *Source) decide(question string, options []string, drawn int) int {
	s.asked[question]++
	if count := s.asked[question]; count > 1 {
		question += strconv.Itoa(count)
	}

	chosen := drawn
	if s.named != nil {
		chosen = s.takeAnswer(question, options)
	}

	option := options[chosen]
	if option != options[0] || !isDefault(option) {
		s.made = append(s.made, strings.TrimSuffix(question+"="+option, "=yes"))
	}

	return chosen
}

// isDefault reports whether a first option is too obvious to be named.
func isDefault(option string) bool { return option == "no" || option == "0" }

func (s *Source) takeAnswer(question string, options []string) int {
	answer, isNamed := s.named[question]
	delete(s.named, question)

	chosen := slices.Index(options, answer)
	if isNamed && chosen < 0 {
		s.mistakes = append(s.mistakes, fmt.Errorf("%s=%s is none of %v", question, answer, options))
	}

	return max(chosen, 0)
}

// OneIn answers yes once in so many times.
func (s *Source) OneIn(times int, question string) bool {
	drawn := 0
	if s.Noise.IntN(times) == 0 {
		drawn = 1
	}

	return s.decide(question, []string{"no", "yes"}, drawn) == 1
}

// Number returns a number from least to most.
func (s *Source) Number(question string, least, most int) int {
	var numbers []int
	for n := least; n <= most; n++ {
		numbers = append(numbers, n)
	}

	return Of(s, question, numbers...)
}

// Of returns one of some values, which go by the way they print. A repeated value is likelier.
func Of[T any](s *Source, question string, values ...T) T {
	return By(s, question, values, func(value T) string { return fmt.Sprint(value) })
}

// By returns one of some values, which go by a name.
func By[T any](s *Source, question string, values []T, nameOf func(T) string) T {
	names := make([]string, len(values))
	for i, value := range values {
		names[i] = strings.ReplaceAll(nameOf(value), " ", "-")
	}

	return values[s.decide(question, names, s.Noise.IntN(len(values)))]
}

// Nth returns one of some values without lasting names. They go by their positions, from 1.
func Nth[T any](s *Source, question string, values []T) T {
	return values[s.Number(question, 1, len(values))-1]
}

// Option is a value with a name.
type Option[T any] struct {
	Name  string
	Value T
}

// Among returns the value of one of some options.
func Among[T any](s *Source, question string, options []Option[T]) T {
	return By(s, question, options, func(o Option[T]) string { return o.Name }).Value
}

// Drawn is like [Among] for a caller that has drawn one of the options in a way of its own.
func Drawn[T comparable](s *Source, question string, options []Option[T], drawn Option[T]) T {
	names := make([]string, len(options))
	for i, o := range options {
		names[i] = o.Name
	}

	return options[s.decide(question, names, slices.Index(options, drawn))].Value
}
