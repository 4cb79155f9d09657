package kopia

import (
	"io"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

func TestCommand(t *testing.T) {
	w := newRepository(t, Options{})
	dump := func(script string) (backup.Snapshot, error) {
		return w.engine.Backup(
			t.Context(),
			w.repo,
			fsm.Source{Command: []string{"sh", "-c", script}, Name: "db.sql"},
			backup.BackupOptions{Client: "c", Task: "db"},
			nil,
		)
	}

	snap, err := dump("echo one; seq 1 200000")
	noError(t, err)
	wantEqual(t, "snap.Files", snap.Files, 1)
	if snap.Bytes < 1_000_000 {
		t.Fatalf("snap.Bytes: got %v, want at least 1,000,000", snap.Bytes)
	}
	r, err := w.engine.Open(t.Context(), w.repo, snap.ID, "/db.sql")
	if err != nil {
		t.Fatal(err)
	}

	data, err := io.ReadAll(r)
	noError(t, err)
	if !strings.HasPrefix(string(data), "one\n1\n2\n") {
		t.Fatalf("got %.20q, want the output of the command", data)
	}
	wantEqual(t, "len(data)", int64(len(data)), snap.Bytes)
	noError(t, r.Close())

	snap, err = dump("echo odd >&2; echo x")
	if err != nil || strings.Join(snap.Notes, "\n") != "sh: ‹odd›" {
		t.Errorf("the log lacks the output of a successful command: %q, %v", snap.Notes, err)
	}

	for name, c := range map[string]struct{ script, text string }{
		"fails at once":        {"echo no such database >&2; exit 3", "no such database"},
		"fails after output":   {"seq 1 100000; echo lost connection >&2; exit 1", "lost connection"},
		"killed":               {"seq 1 1000; kill -9 $$", "killed"},
		"long last words":      {"head -c 100000 /dev/zero | tr '\\0' x >&2; echo the end >&2; exit 1", "the end"},
		"closes its output":    {"exec 1>&-; exit 4", "exit status 4"},
		"writes, then closes":  {"seq 1 1000; exec 1>&-; exit 5", "exit status 5"},
		"a part fails quietly": {"set -e; seq 1 10; false; seq 1 10", "exit status 1"},
	} {
		_, err := dump(c.script)
		want(t, name, err, backup.ErrSource)
		if err != nil && (!strings.Contains(err.Error(), c.text) || len(err.Error()) > 3000) {
			t.Errorf("%s: error %v doesn't contain %q", name, err, c.text)
		}
	}

	if all := w.list(backup.Filter{Incomplete: true}); len(all) != 2 {
		t.Errorf("failed commands left snapshots: %+v", all)
	}
}
