package manifests_test

import (
	"slices"
	"testing"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
)

func TestPathsOnTheClientAreFoundInSnapshots(t *testing.T) {
	tests := []struct {
		source []string
		given  string
		want   []string
	}{
		{source: nil, given: "/dump.sql", want: []string{"/dump.sql"}},
		{source: []string{"/srv/www"}, given: "/srv/www/a", want: []string{"/srv/www/a", "/a"}},
		{source: []string{"/srv/www"}, given: "/srv/www2/a", want: []string{"/srv/www2/a"}},
		{source: []string{"/etc", "/srv/www"}, given: "/srv/www/a", want: []string{"/srv/www/a", "/www/a"}},
		{source: []string{"/a/data", "/b/data"}, given: "/b/data/x", want: []string{"/b/data/x", "/b_data/x"}},
	}

	for _, test := range tests {
		m := &snapshot.Manifest{Tags: map[string]string{}, RootEntry: &snapshot.DirEntry{Name: "www"}}
		if len(test.source) != 1 {
			m.RootEntry.Name = tree.VirtualRoot
		}
		if err := manifests.SetSourcePaths(m.Tags, test.source); err != nil {
			t.Fatal(err)
		}

		if got := manifests.CandidatePaths(m, test.given); !slices.Equal(got, test.want) {
			t.Errorf("%s in a backup of %q: got %q, want %q", test.given, test.source, got, test.want)
		}
	}
}
