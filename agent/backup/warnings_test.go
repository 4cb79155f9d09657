package backup_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/backup"
	"bcm/fsm"
)

// The outcome and the node's log contain all files that a restore couldn't restore, and all
// that a backup couldn't read.
func TestAllWarningsAreReported(t *testing.T) {
	r := newTestEnv(t)
	var log bytes.Buffer
	r.role = backup.New(backup.Config{
		Engine:   r.real,
		Identity: r.Holder("n1"),
		CacheDir: t.TempDir(),
		Log:      hclog.New(&hclog.LoggerOptions{Output: &log}),
	})

	do := func(o fsm.Order) (fsm.Outcome, error) { return r.role.Do(t.Context(), o, func(fsm.Progress) {}) }
	const files = 70 // more than the outcome contains as text
	source, target := t.TempDir(), t.TempDir()
	var want []string
	for i := range files {
		name := fmt.Sprintf("file-%02d", i)
		want = append(want, name)
		if err := os.WriteFile(filepath.Join(source, name), []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(filepath.Join(target, name, "in the way"), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	gone := filepath.Join(t.TempDir(), "gone")
	stored, err := do(r.backupOf("b1", source, gone))
	if err != nil ||
		stored.AllWarnings == nil ||
		stored.AllWarnings.Missing != 1 ||
		!slices.Equal(stored.AllWarnings.Paths, []string{gone}) {
		t.Fatalf("%+v, %+v, %v", stored, stored.AllWarnings, err)
	}

	restore := r.order(fsm.RestoreOrder, "j1")
	restore.Snapshot = stored.Snapshot
	restore.Restore = &fsm.Restore{Path: "/" + filepath.Base(source), Target: target, Overwrite: fsm.Always}
	out, err := do(restore)
	if err == nil || out.Stats.Warnings != files || len(out.Warnings) != 50 || out.AllWarnings == nil {
		t.Fatalf("%+v, %v", out, err)
	}
	if !regexp.MustCompile(`the first: file-\d\d: something else is in the way`).MatchString(err.Error()) {
		t.Errorf("the restore failed with %q", err)
	}

	all, err := out.AllWarnings.Warnings()
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, w := range all {
		got = append(got, w.Path)
		if line := "kind=restore run=j1 attempt=1 path=" + w.Path + " "; !strings.Contains(log.String(), line) {
			t.Errorf("the log does not have %q", line)
		}
	}

	if !slices.Equal(got, want) {
		t.Errorf("%d of %d files are listed: %q", len(got), files, got)
	}
}

// A warning about a long path still says what is wrong.
func TestWarningAboutLongPath(t *testing.T) {
	r := newTestEnv(t)
	gone := filepath.Join(t.TempDir(), strings.Repeat("x", 200), strings.Repeat("y", 200))
	out, err := r.role.Do(t.Context(), r.backupOf("b1", t.TempDir(), gone), func(fsm.Progress) {})
	noError(t, err)
	wantEqual(t, "len(out.Warnings)", len(out.Warnings), 1)
	if !strings.Contains(out.Warnings[0], "x: ") {
		t.Fatalf("got %q, want it to contain %q", out.Warnings[0], "x: ")
	}
	if len(out.Warnings[0]) > 300 {
		t.Fatalf("len(out.Warnings[0]): got %v, want at most 300", len(out.Warnings[0]))
	}
}
