package verify

import (
	"encoding/json"
	"slices"
	"testing"

	"bcm/agent/backup/kopia/cut"
)

// Nodes of different versions exchange parts during an upgrade.
func TestSpecKeepsItsJSON(t *testing.T) {
	const released = `{"version":1,"from":["bcm@c1:/srv/www","a","b.txt"],"to":null,"newest":"1970-01-01T00:00:01Z"}`
	paths := cut.Range{From: pathOf("bcm@c1:/srv/www", "a", "b.txt")}

	got, err := json.Marshal(newPartSpec(paths, 1e9))
	if string(got) != released || err != nil {
		t.Errorf("got %s, %v; want %s", got, err, released)
	}

	var spec partSpec
	err = json.Unmarshal([]byte(released), &spec)
	if spec.paths() != paths || err != nil {
		t.Errorf("got the range %q, %v; want %q", spec.paths(), err, paths)
	}
}

// Older readers compare lists of names. If a newer one ordered paths differently, a file between two
// parts could be read by neither.
func TestPathsAreOrderedLikeListsOfNames(t *testing.T) {
	names := []string{"a", "a b", "a.", "a.b", "a.ü", "a/", "a/b", "a0", "ü"}

	var lists [][]string
	for _, task := range names {
		lists = append(lists, []string{task})
		for _, name := range names {
			lists = append(lists, []string{task, name})
		}
	}

	for _, limit := range lists {
		if got := namesOf(pathOf(limit...)); !slices.Equal(got, limit) {
			t.Errorf("got the names %q, want %q", got, limit)
		}

		for _, file := range lists {
			got := partSpec{From: limit}.paths().Has(pathOf(file...))
			if want := slices.Compare(limit, file) <= 0; got != want {
				t.Errorf("the range from %q has %q: got %v, want %v", limit, file, got, want)
			}
		}
	}
}
