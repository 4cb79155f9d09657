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
		"one source":    {one, "/", "/sub/deep", "/srv/data/sub/deep", "/srv/data"},
		"from a folder": {one, "/sub", "/sub/deep", "/srv/data/sub/deep", "/srv/data"},
		"by path on the client": {
			in:       one,
			from:     base + "/srv/data/sub",
			path:     base + "/srv/data/sub/deep",
			original: "/srv/data/sub/deep",
			source:   "/srv/data",
		},
		"several sources": {several, "/", "/etc2/hosts", "/etc2/hosts", "/etc2"},
		"a single file":   {several, "/", "/motd", "/motd", "/motd"},
		"equal names":     {several, base + "/old/data", base + "/old/data/f", "/old/data/f", "/old/data"},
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
