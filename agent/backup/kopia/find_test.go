package kopia

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
)

// found formats search results as "path@snapshot+further snapshots".
func found(f backup.Findings, name map[backup.SnapshotID]string) string {
	var all []string
	for _, x := range f.Found {
		all = append(all, fmt.Sprintf("%s@%s+%d", x.Path, name[x.Snapshot], x.OtherSnapshots))
	}
	return strings.Join(all, " ")
}

// history makes three backups. The second contains a changed file, and the third has a new file
// and lacks another.
func history(t *testing.T) (w *testEnv, ids []backup.SnapshotID, name map[backup.SnapshotID]string) {
	t.Helper()
	w = newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"etc/hosts":         "one",
		"etc/ssl/Hosts.pem": "key",
		"srv/a/hosts.txt":   "text",
		"srv/gone":          "x",
		"other":             "y",
	})

	first := w.backup(dir)
	writeFiles(t, dir, map[string]string{"etc/hosts": "two and more"})
	second := w.backup(dir)
	writeFiles(t, dir, map[string]string{"srv/b/hosts": "new"})

	if err := os.Remove(filepath.Join(dir, "srv/gone")); err != nil {
		t.Fatal(err)
	}

	third := w.backup(dir)
	return w, []backup.SnapshotID{third.ID, second.ID, first.ID},
		map[backup.SnapshotID]string{third.ID: "3", second.ID: "2", first.ID: "1"}
}

func TestFind(t *testing.T) {
	t.Parallel()

	w, ids, name := history(t)
	for pattern, want := range map[string]string{
		"hosts":     "/etc/hosts@3+1 /etc/ssl/Hosts.pem@3+2 /srv/a/hosts.txt@3+2 /srv/b/hosts@3+0 /etc/hosts@1+0",
		"HOSTS.":    "/etc/ssl/Hosts.pem@3+2 /srv/a/hosts.txt@3+2",
		"hosts.*":   "/etc/ssl/Hosts.pem@3+2 /srv/a/hosts.txt@3+2",
		"host?":     "/etc/hosts@3+1 /srv/b/hosts@3+0 /etc/hosts@1+0",
		"[og]*":     "/other@3+2 /srv/gone@2+1",
		"srv":       "/srv@3+2", // a directory matches by its path, even if its content differs
		"nothing":   "",
		"etc/hosts": "",
	} {
		got, err := w.engine.Find(t.Context(), w.repo, backup.Query{Snapshots: ids, Name: pattern})
		if err != nil || found(got, name) != want || got.Searched != 3 || got.Partial {
			t.Errorf("%s: %s (%+v), %v\nwant %s", pattern, found(got, name), got, err, want)
		}
	}
}

func TestFindIsBounded(t *testing.T) {
	t.Parallel()

	w, ids, _ := history(t)
	got, err := w.engine.Find(t.Context(), w.repo, backup.Query{Snapshots: ids, Name: "hosts", Limit: 2})
	noError(t, err)
	wantEqual(t, "two at most: len(got.Found)", len(got.Found), 2)
	wantEqual(t, "two at most: got.Partial", got.Partial, true)
	wantEqual(t, "two at most: got.Searched", got.Searched, 0)

	got, err = w.engine.Find(t.Context(), w.repo, backup.Query{Snapshots: ids, Name: "hosts", Timeout: time.Nanosecond})
	noError(t, err)
	wantEqual(t, "no time: len(got.Found)", len(got.Found), 0)
	wantEqual(t, "no time: got.Partial", got.Partial, true)

	gone := append([]backup.SnapshotID{"0123456789abcdef0123456789abcdef"}, ids...)
	got, err = w.engine.Find(t.Context(), w.repo, backup.Query{Snapshots: gone, Name: "gone"})
	noError(t, err)
	wantEqual(t, "a snapshot that is gone: got.Searched", got.Searched, 3)
	wantEqual(t, "a snapshot that is gone: len(got.Found)", len(got.Found), 1)

	for _, bad := range []string{""} {
		_, err := w.engine.Find(t.Context(), w.repo, backup.Query{Snapshots: ids, Name: bad})
		want(t, bad, err, backup.ErrQuery)
	}
}

// Directories that snapshots share are read only once.
func TestFindReadsSharedDirectoriesOnce(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 50, 10) // in fifty directories
	ids := []backup.SnapshotID{w.backup(dir).ID}
	writeFiles(t, dir, map[string]string{"d07/f00007": "changed"})
	ids = append(ids, w.backup(dir).ID)

	err := w.engine.withRepository(t.Context(), w.repo, modeCached, func(ctx context.Context, h *handle) error {
		s := &search{
			rep:      h.rep,
			match:    func(n string) bool { return n == "f00007" },
			branches: map[object.ID]*branch{},
			seen:     map[matchKey]*backup.Found{},
		}

		err := s.searchSnapshots(ctx, ids)
		if len(s.branches) != 53 || len(s.found) != 2 { // two roots, and one of the directories in two versions
			t.Errorf("%d directories were read, %d found", len(s.branches), len(s.found))
		}

		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func TestHistory(t *testing.T) {
	t.Parallel()

	w, ids, name := history(t)
	for path, want := range map[string]string{
		"/etc/hosts":       "12@32 3@1",
		"etc//hosts/":      "12@32 3@1",
		"/srv/gone":        "1@21",
		"/srv/b/hosts":     "3@3",
		"/nothing":         "",
		"/other/below":     "",
		"/etc/../etc/ssl":  "3@321",
		"/srv/a/hosts.txt": "4@321",
	} {
		versions, err := w.engine.History(t.Context(), w.repo, ids, path)
		var got []string
		for _, v := range versions {
			in := ""
			for _, id := range v.Snapshots {
				in += name[id]
			}

			got = append(got, fmt.Sprintf("%d@%s", v.Entry.Size, in))
			if v.Object == "" || v.Entry.Modified.IsZero() {
				t.Errorf("%s: %+v", path, v)
			}
		}

		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: %v, %v, want %s", path, got, err, want)
		}
	}
}

func TestHistoryReportsMissingSnapshots(t *testing.T) {
	t.Parallel()

	w, ids, _ := history(t)
	gone := append([]backup.SnapshotID{"0123456789abcdef0123456789abcdef"}, ids...)
	versions, err := w.engine.History(t.Context(), w.repo, gone, "/etc/hosts")
	want(t, "a snapshot that is gone", err, backup.ErrNotFound)
	wantEqual(t, "versions in the other snapshots", len(versions), 2)
}
