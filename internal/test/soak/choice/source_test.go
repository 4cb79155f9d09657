package choice_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/internal/test/soak/choice"
)

func tell(s *choice.Source) string {
	return fmt.Sprintln(choice.Of(s, "harm", "missing", "bad sector"), s.OneIn(2, "scrub"),
		s.Number("copies", 0, 3), s.Number("copies", 1, 3))
}

func TestNamedChoicesRepeatThoseOfASeed(t *testing.T) {
	for seed := range uint64(100) {
		seeded := choice.Seeded(seed)
		want := tell(seeded)

		named := choice.Named(seeded.Made())
		named.Noise.Uint64() // as after a change of the step
		got := tell(named)
		if got != want || named.Check() != nil {
			t.Errorf("%s: got %q and %v, want %q", seeded.Made(), got, named.Check(), want)
		}
	}
}

func TestChoiceThatIsNotOfferedIsAMistake(t *testing.T) {
	for answers, want := range map[string]string{
		"harm=bad-sector,scrub,copies2=3": "<nil>",
		"harm=changed":                    "harm=changed is none of [missing bad-sector]",
		"scrub,drain":                     "it has not asked for drain",
	} {
		s := choice.Named(answers)
		tell(s)
		if got := fmt.Sprint(s.Check()); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", answers, got, want)
		}
	}
}
