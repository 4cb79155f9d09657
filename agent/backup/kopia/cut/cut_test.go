package cut_test

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"bcm/agent/backup/kopia/cut"
)

// surveyOf returns a survey of a tree in memory, and how many folders it has listed.
func surveyOf(t *testing.T, content func(folder string) (files, folders []string)) (cut.Item, int) {
	listed := 0
	s := &cut.Survey{}
	s.Each = func(n int, work func(int)) {
		for i := range n {
			work(i)
		}
	}

	s.List = func(folder string, found func(string, bool) bool) {
		listed++
		files, folders := content(folder)
		for i, name := range slices.Concat(files, folders) {
			found(name, i >= len(files))
		}
	}

	s.Run(t.Context())
	return s.Tree(0, true), listed
}

func numbered(prefix string, n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprint(prefix, i))
	}
	return all
}

// Each path belongs to exactly one piece, even if it didn't exist at the cut.
func TestPiecesCoverAllPaths(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	names := []string{"a", "a b", "a.", "a0", "b", "ü", "!"}
	randomPath := func() string {
		at := "."
		for range 1 + random.IntN(4) {
			at = path.Join(at, names[random.IntN(len(names))])
		}
		return at
	}

	for readers := 2; readers < 12; readers++ {
		root, _ := surveyOf(t, func(folder string) (files, folders []string) {
			if strings.Count(folder, "/") == 1 {
				return names[:random.IntN(len(names))], nil
			}
			return names[2:4], names[:2]
		})

		pieces, err := cut.Divide(root, cut.Range{}, root.Cost, slices.Repeat([]int64{1}, readers))
		if err != nil {
			t.Fatal(err)
		}

		for range 200 {
			at := randomPath()
			var having, containing, overlapping int
			for _, p := range pieces {
				if p.Has(at) {
					having++
				}
				if p.Contains(at) {
					containing++
				}
				if p.Overlaps(at) {
					overlapping++
				}
			}

			isCut := slices.ContainsFunc(pieces, func(p cut.Piece) bool { return p.Splits(at) })
			wantContaining := 1
			if isCut {
				wantContaining = 0
			}

			if having != 1 {
				t.Fatalf("%q: got %d pieces that have it in %v, want 1", at, having, pieces)
			}
			if containing != wantContaining {
				t.Fatalf("%q: got %d pieces that contain it in %v, want %d", at, containing, pieces, wantContaining)
			}
			if overlapping == 0 || (overlapping > 1) != isCut {
				t.Fatalf("%q: got %d pieces that overlap it in %v, want several if it is cut, and otherwise 1",
					at, overlapping, pieces)
			}
		}
	}
}

// A short listing finds the size of a large tree, and cuts it evenly.
func TestSurveyOfLargeTrees(t *testing.T) {
	tests := []struct {
		name              string
		content           func(folder string) (files, folders []string)
		files, mostListed int
	}{
		{
			name: "deep",
			content: func(folder string) (files, folders []string) {
				if strings.Count(folder, "/") == 3 {
					return numbered("f", 5), nil
				}
				return nil, numbered("d", 10)
			},
			files:      50_000,
			mostListed: 140,
		},
		{
			name:       "flat",
			content:    func(string) (files, folders []string) { return numbered("f", 100_000), nil },
			files:      100_000,
			mostListed: 1,
		},
		{
			name: "wide",
			content: func(folder string) (files, folders []string) {
				if folder == "." {
					return nil, numbered("d", 20_000)
				}
				return numbered("f", 2), nil
			},
			files:      40_000,
			mostListed: 140,
		},
	}

	for _, test := range tests {
		root, listed := surveyOf(t, test.content)
		pieces, err := cut.Divide(root, cut.Range{}, root.Cost, slices.Repeat([]int64{1}, 8))
		if err != nil {
			t.Fatal(err)
		}

		if listed > test.mostListed || len(pieces) != 8 {
			t.Errorf("%s: got %d listings and %d pieces, want at most %d and 8",
				test.name, listed, len(pieces), test.mostListed)
		}

		for _, p := range pieces {
			ratio := float64(p.Files) / float64(test.files/8)
			if ratio < 0.9 || ratio > 1.1 {
				t.Errorf("%s: got %d files %v, want about %d", test.name, p.Files, p.Range, test.files/8)
			}
		}
	}
}

// Each folder has two more. Only a fifth of the tree reaches the twelfth level.
func TestSurveyOfATreeWithADeeperRegion(t *testing.T) {
	const all, readers = 5000, 4

	root, _ := surveyOf(t, func(folder string) (files, folders []string) {
		number, _ := strconv.ParseInt("1"+strings.NewReplacer(".", "", "/", "").Replace(folder), 2, 64)
		if 2*number < all {
			folders = []string{"0", "1"}
		}
		return numbered("f", 3), folders
	})

	pieces, err := cut.Divide(root, cut.Range{}, root.Cost, slices.Repeat([]int64{1}, readers))
	if err != nil {
		t.Fatal(err)
	}

	for _, p := range pieces {
		got := 0
		for number := int64(2); number < all; number++ {
			if p.Has(strings.Join(strings.Split(strconv.FormatInt(number, 2)[1:], ""), "/")) {
				got++
			}
		}

		if most := all / readers * 6 / 5; got > most {
			t.Errorf("got %d folders %v, want at most %d", got, p.Range, most)
		}
	}
}
