package kopia

import (
	"testing"

	"bcm/agent/backup"
)

func TestOriginalPaths(t *testing.T) {
	t.Parallel()

	w, base, one, several := client(t)

	for name, c := range map[string]struct {
		in               backup.Snapshot
		from, path       string
		original, source string
	}{
		"one source": {
			in:       one,
			from:     "/",
			path:     "/sub/deep",
			original: "/srv/data/sub/deep",
			source:   "/srv/data",
		},
		"from a folder": {
			in:       one,
			from:     "/sub",
			path:     "/sub/deep",
			original: "/srv/data/sub/deep",
			source:   "/srv/data",
		},
		"by path on the client": {
			in:       one,
			from:     base + "/srv/data/sub",
			path:     base + "/srv/data/sub/deep",
			original: "/srv/data/sub/deep",
			source:   "/srv/data",
		},
		"several sources": {
			in:       several,
			from:     "/",
			path:     "/etc2/hosts",
			original: "/etc2/hosts",
			source:   "/etc2",
		},
		"a single file": {
			in:       several,
			from:     "/",
			path:     "/motd",
			original: "/motd",
			source:   "/motd",
		},
		"equal names": {
			in:       several,
			from:     base + "/old/data",
			path:     base + "/old/data/f",
			original: "/old/data/f",
			source:   "/old/data",
		},
	} {
		origins, err := w.engine.Origins(t.Context(), w.repo, c.in.ID, c.from)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		want := backup.Origin{Path: c.path, Original: base + c.original, Source: base + c.source}
		if got := origins.Of(c.path); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
		got := origins.Of("/etc22")
		if c.in.ID == several.ID && got != (backup.Origin{}) {
			t.Errorf("%s: got %+v for a path outside the sources, want nothing", name, got)
		}
	}
}
