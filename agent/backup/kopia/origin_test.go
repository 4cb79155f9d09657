package kopia

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

// client creates some data, and a backup with one source path and one with several.
func client(t *testing.T) (w *testEnv, base string, one, several backup.Snapshot) {
	t.Helper()
	w, base = newRepository(t, Options{}), t.TempDir()
	writeFiles(t, base, map[string]string{
		"srv/data/report":   "r",
		"srv/data/sub/deep": "deep",
		"etc2/hosts":        "h",
		"old/data/f":        "old",
		"motd":              "hello",
	})

	one = w.backup(base + "/srv/data/")
	several = w.backup(base+"/etc2", base+"/srv/data", base+"/old/data", base+"/motd")
	return w, base, one, several
}

// Files in a backup can be accessed by their original path on the client.
func TestPathsOfTheClient(t *testing.T) {
	t.Parallel()

	w, base, one, several := client(t)
	for _, c := range []struct {
		in            backup.Snapshot
		dir, has, one string
	}{
		{one, "/srv/data", "report sub", "/srv/data/report"},
		{one, "/srv//data/sub/", "deep", "/srv/data/sub/deep"},
		{several, "/srv/data", "report sub", "/srv/data/report"},
		{several, "/old/data", "f", "/old/data/f"}, // two directories are called data
		{several, "/etc2", "hosts", "/motd"},
	} {
		entries, err := w.engine.Browse(t.Context(), w.repo, c.in.ID, base+c.dir)
		if err != nil || names(entries) != c.has {
			t.Errorf("browse %s: %s, %v", c.dir, names(entries), err)
		}

		var walked []string
		err = w.engine.Walk(
			t.Context(),
			w.repo,
			c.in.ID,
			base+c.dir,
			func(rel string, _ backup.Entry, _ func() (io.ReadCloser, error)) error {
				walked = append(walked, rel)
				return nil
			},
		)
		if err != nil || !slices.Contains(walked, strings.Fields(c.has)[0]) {
			t.Errorf("walk %s: %q, %v", c.dir, walked, err)
		}

		f, err := w.engine.Open(t.Context(), w.repo, c.in.ID, base+c.one)
		if err != nil {
			t.Errorf("open %s: %v", c.one, err)
			continue
		}

		was, missing := os.ReadFile(base + c.one)
		got, err := io.ReadAll(f)
		if err != nil || missing != nil || string(got) != string(was) || f.Close() != nil {
			t.Errorf("open %s: %q, %v %v", c.one, got, err, missing)
		}
	}

	for _, elsewhere := range []string{"/srv", "/srv/data2", "/srv/data/nothing", "/old"} {
		_, err := w.engine.Browse(t.Context(), w.repo, several.ID, base+elsewhere)
		want(t, elsewhere, err, backup.ErrNotFound)
	}
}

// Paths in the snapshot take precedence over those on the client, so that all listed paths
// work.
func TestSnapshotPathsTakePrecedence(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{
		"f":                     "on the client",
		filepath.Join(dir, "f"): "a copy, restored into the source",
	})

	entries, err := w.engine.Browse(t.Context(), w.repo, w.backup(dir).ID, dir)
	noError(t, err)
	wantEqual(t, "len(entries)", len(entries), 1)
	wantEqual(t, "entries[0].Size", entries[0].Size, 32)
}

// The history of a file continues when the source paths of the backups change.
func TestHistoryByClientPath(t *testing.T) {
	t.Parallel()

	w, base, one, several := client(t)
	writeFiles(t, base, map[string]string{"srv/data/report": "changed"})
	whole, other := w.backup(base), w.backup(base+"/etc2")
	ids := []backup.SnapshotID{other.ID, whole.ID, several.ID, one.ID}

	versions, err := w.engine.History(t.Context(), w.repo, ids, base+"/srv/data/report")
	noError(t, err)
	wantEqual(t, "len(versions)", len(versions), 2)
	if !slices.Equal(versions[0].Snapshots, ids[1:2]) || !slices.Equal(versions[1].Snapshots, ids[2:]) {
		t.Fatalf("got %+v, want one version in %v and one in %v", versions, ids[1:2], ids[2:])
	}
}

func TestRestoreByClientPath(t *testing.T) {
	t.Parallel()

	w, base, one, several := client(t)
	for _, c := range []struct {
		in    backup.Snapshot
		paths []string
		want  string
	}{
		{one, []string{"/srv/data"}, "report sub sub/deep"},
		{one, []string{"/srv/data/sub/deep", "/srv/data/report"}, "report sub sub/deep"},
		{several, []string{"/etc2", "/srv/data"}, "etc2 etc2/hosts SRV SRV/report SRV/sub SRV/sub/deep"},
		{several, []string{"/motd"}, "motd"},
	} {
		given := make([]string, len(c.paths))
		for i, p := range c.paths {
			given[i] = base + p
		}

		at, only := fsm.CommonFolder(given)
		target := filepath.Join(t.TempDir(), "t")
		_, err := w.engine.Restore(t.Context(), w.repo, c.in.ID, at, backup.Target{Dir: target, Only: only}, nil)
		if err != nil {
			t.Errorf("%v: %v", c.paths, err)
			continue
		}

		srv := strings.ReplaceAll(strings.Trim(base, "/"), "/", "_") + "_srv_data" // two directories are called data
		got := slices.Sorted(strings.SplitSeq(strings.ReplaceAll(c.want, "SRV", srv), " "))
		if has := slices.Collect(orderly(listTree(t, target))); !slices.Equal(has[1:], got) {
			t.Errorf("%v: %q, want %q", c.paths, has, got)
		}
		if err := os.RemoveAll(given[0]); err != nil {
			t.Fatal(err)
		}

		_, err = w.engine.Restore(t.Context(), w.repo, c.in.ID, at, backup.Target{ToOrigin: true, Only: only}, nil)
		_, missing := os.Stat(given[0])
		if err != nil || missing != nil {
			t.Errorf("%v to the origin: %v, %v", c.paths, err, missing)
		}
	}

	_, err := w.engine.Restore(t.Context(), w.repo, one.ID, base+"/srv",
		backup.Target{Dir: t.TempDir(), Only: []string{"data", "nothing"}}, nil)
	want(t, "one of two is missing", err, backup.ErrNotFound)
}
