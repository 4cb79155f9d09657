package fsm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestPack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	noise := make([]ListedWarning, 60_000) // does not fit: such names can't be compressed
	for i := range noise {
		noise[i] = ListedWarning{fmt.Sprintf("%016x%016x", random.Uint64(), random.Uint64()), "permission denied"}
	}

	var deep []ListedWarning
	for i := range 20_000 {
		deep = append(deep, ListedWarning{
			fmt.Sprintf("srv/projects/%03d/reports/file-%05d.pdf", i/100, i),
			"permission denied",
		})
	}

	for name, c := range map[string]struct {
		all   []ListedWarning
		whole bool
	}{
		"none":          {nil, true},
		"one":           {[]ListedWarning{{"a", "b"}}, true},
		"odd names":     {[]ListedWarning{{"", ""}, {"a\nb", "x"}, {"\xff", "ü"}, {"c", ""}}, true},
		"many":          {deep, true},
		"noise":         {noise, false},
		"large texts":   {[]ListedWarning{{"a", strings.Repeat("x", maxUnpacked)}}, false},
		"after a large": {[]ListedWarning{{"a", "b"}, {"c", strings.Repeat("x", maxUnpacked)}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			packed, err := PackWarnings(c.all)
			if err != nil {
				t.Fatal(err)
			}
			got, err := packed.Warnings()
			if err != nil {
				t.Fatal(err)
			}

			switch {
			case !slices.Equal(got, c.all[:len(got)]):
				t.Errorf("got %+v, want %+v", got, c.all[:len(got)])
			case int(packed.Count) != len(got):
				t.Errorf("listed = %v, want %v", int(packed.Count), len(got))
			case int(packed.Count+packed.Omitted) != len(c.all):
				t.Errorf("listed and omitted = %v, want %v", int(packed.Count+packed.Omitted), len(c.all))
			}

			whole := len(got) == len(c.all)
			if whole != c.whole || len(packed.Packed) > MaxPackedWarnings {
				t.Errorf("%d of %d warnings fit, in %d bytes", len(got), len(c.all), len(packed.Packed))
			}
		})
	}

	if _, err := (&PackedWarnings{Packed: []byte("no list")}).Warnings(); err == nil {
		t.Error("a damaged list was accepted")
	}
}
