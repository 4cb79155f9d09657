package kopia

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/blob/filesystem"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/policy"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage"
	"bcm/fsm"
)

// Each test in this file covers one problem of kopia. The tests fail if the workaround is
// removed. Number 6 is in TestSecondBackup, number 8 in prune_test.go.

// Pitfall 1: a restore may do nothing and report success.
func TestPitfall01RestoreCountsFiles(t *testing.T) {
	w := newRepository(t, Options{})
	id := w.craft(func(root *snapshot.DirManifest) {
		root.Entries = []*snapshot.DirEntry{w.craftFile("one", "1")}
		root.Summary.TotalFileCount = 2 // one is missing
	})

	dir := t.TempDir()
	stats, err := w.engine.Restore(t.Context(), w.repo, id, "/", backup.Target{Dir: dir}, nil)
	want(t, "one of two files", err, backup.ErrCorrupt)

	if stats.Files != 1 {
		t.Errorf("%+v", stats)
	}
	left, err := filepath.Glob(filepath.Join(dir, "*.kopia-entry"))
	if err != nil || len(left) > 0 {
		t.Errorf("placeholders: %v, %v", left, err)
	}
}

// Pitfall 2: an aborted backup stores nothing, and one that was asked to stop looks like a
// successful one.
func TestPitfall02ContinueCancelledBackup(t *testing.T) {
	w := newRepository(t, Options{Parallel: 2})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 500, 3_000) // a pack and a half
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	w.onPut("p", func(int32) { cancel() })
	partial, err := w.engine.Backup(
		ctx,
		w.repo,
		fsm.Source{Paths: []string{dir}},
		waitingForUploads(),
		nil,
	)

	want(t, "cancelled", err, backup.ErrCanceled)
	if partial.ID == "" || !partial.Incomplete || partial.Files == 0 || partial.Files == 500 {
		t.Errorf("stored of it: %+v", partial)
	}
	if all := w.list(backup.Filter{}); len(all) != 0 {
		t.Errorf("it is listed: %+v", all)
	}
	if _, err := w.engine.Browse(t.Context(), w.repo, partial.ID, "/"); !errors.Is(err, backup.ErrNotFound) {
		t.Errorf("it can be browsed: %v", err)
	}

	whole := w.backup(dir)
	if whole.Files != 500 || whole.NewFiles > 500-partial.Files {
		t.Errorf("after %d files it read %d of %d", partial.Files, whole.NewFiles, whole.Files)
	}
	if all := w.list(backup.Filter{Incomplete: true}); len(all) != 1 {
		t.Errorf("the incomplete one stays: %+v", all)
	}

	w.verify()
}

// Pitfall 3: when the storage refuses data permanently, kopia continues reading and the backup
// succeeds without the data.
func TestPitfall03RefusalsEndABackup(t *testing.T) {
	for name, c := range map[string]struct {
		refuse func(w *testEnv)
		want   error
	}{
		"quota":     {func(w *testEnv) { w.Quota(ns, 100_000) }, backup.ErrQuota},
		"forbidden": {func(w *testEnv) { w.Allow("n1", ns, storage.Read) }, backup.ErrForbidden},
		"removed":   {func(w *testEnv) { w.Allow("n1", ns, 0) }, backup.ErrForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRepository(t, Options{Parallel: 2})
			dir := t.TempDir()
			writeRandomFiles(t, dir, 600, 6_000) // four packs
			var puts atomic.Int32

			w.onPut("p", func(n int32) {
				puts.Store(n)
				if n == 1 {
					c.refuse(w)
				}
			})

			var last backup.Event
			_, err := w.engine.Backup(t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, backup.BackupOptions{},
				func(e backup.Event) { last = e })
			want(t, "refused", err, c.want)

			if puts.Load() > 3 || last.Bytes > 2_600_000 {
				t.Errorf("it continued: %d packs tried, %d bytes read", puts.Load(), last.Bytes)
			}

			w.Allow("n1", ns, storage.Read|storage.Write)
			if all := w.list(backup.Filter{Incomplete: true}); len(all) != 0 {
				t.Errorf("stored: %+v", all)
			}
		})
	}
}

// Pitfall 4: on a fatal error of a repository, kopia ends the process. Without the workaround,
// this test binary would exit.
func TestPitfall04FatalErrorsAreSurvived(t *testing.T) {
	ctx := t.Context()
	dir := t.TempDir()
	st, err := filesystem.New(ctx, &filesystem.Options{Path: dir}, true)
	if err != nil {
		t.Fatal(err)
	}
	if err := repo.Initialize(ctx, st, nil, "secret"); err != nil {
		t.Fatal(err)
	}

	var later atomic.Int64
	engine := New(Options{now: func() time.Time { return time.Now().Add(time.Duration(later.Load())) }})
	open := func() *handle {
		h := newHandle(handleKey{})
		h.store = &provider.View{}
		err := engine.openWithStorage(
			ctx,
			h,
			st,
			backup.Repo{Password: "secret", CacheDir: t.TempDir()},
			modeWritable,
			t.TempDir(),
		)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = h.close(context.Background()) })

		return h
	}

	h := open()
	formats := open().rep.FormatManager()
	features, err := formats.RequiredFeatures(ctx)
	if err != nil {
		t.Fatal(err)
	}

	features = slices.Grow(features, 1)[:len(features)+1]
	features[len(features)-1].Feature = "of another version"
	params, err := formats.GetMutableParameters(ctx)
	if err != nil {
		t.Fatal(err)
	}

	blobs, err := formats.BlobCfgBlob(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := formats.SetParameters(ctx, params, blobs, features); err != nil {
		t.Fatal(err)
	}

	touch := func() error {
		return repo.WriteSession(
			ctx,
			h.rep,
			repo.WriteSessionOptions{},
			func(ctx context.Context, w repo.RepositoryWriter) error {
				_, err := w.PutManifest(ctx, map[string]string{"type": "test"}, 1)
				return err
			},
		)
	}

	err = touch()
	if err != nil || h.broken.Load() {
		t.Fatalf("before kopia noticed: %v", err)
	}

	later.Store(int64(time.Hour)) // kopia reads the format again
	err = touch()
	if err == nil || !h.broken.Load() {
		t.Errorf("error %v, repository marked as broken: %v", err, h.broken.Load())
	}

	e := New(Options{})
	e.open[h.key] = h
	if e.addUser(h.key) == h {
		t.Error("the broken repository is used again")
	}
}

// Pitfall 5: opening a repository is slow because of the key derivation, and kopia requires a
// configuration file.
func TestPitfall05NoSecretsOnDisk(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"f": "x"})
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() { w.backup(dir) })
	}

	all.Wait()
	for range 2 {
		w.list(backup.Filter{})
	}

	if w.engine.openCount != 2 { // once for writing and once for reading
		t.Errorf("the repository was opened %d times", w.engine.openCount)
	}

	err := filepath.WalkDir(w.repo.CacheDir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		data, err := os.ReadFile(path)
		for _, secret := range []string{w.repo.Password, w.URL, "127.0.0.1"} {
			if strings.Contains(string(data), secret) {
				t.Errorf("%s has %q", path, secret)
			}
		}

		return err
	})
	if err != nil {
		t.Error(err)
	}
	if text := fmt.Sprintf("%v %+v %#v %s", w.repo, w.repo, w.repo, w.repo); strings.Contains(text, "secret") {
		t.Errorf("printed: %s", text)
	}
}

// Pitfall 7: by default, kopia doesn't compress, and deletes snapshots at each checkpoint
// according to its own retention policy.
func TestPitfall07Defaults(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	for i := range 12 {
		writeFiles(t, dir, map[string]string{"text": strings.Repeat("the same again, "+strconv.Itoa(i)+"\n", 20_000)})
		if snap := w.backup(dir); snap.NewBytes > snap.Bytes/20 {
			t.Errorf("%d bytes of text became %d", snap.Bytes, snap.NewBytes)
		}
	}

	h, err := w.engine.acquire(t.Context(), w.repo, modeWritable)
	if err != nil {
		t.Fatal(err)
	}
	defer w.engine.release(h)

	err = repo.WriteSession(
		t.Context(),
		h.rep,
		repo.WriteSessionOptions{},
		func(ctx context.Context, wr repo.RepositoryWriter) error {
			gone, err := policy.ApplyRetentionPolicy(
				ctx,
				wr,
				snapshot.SourceInfo{Host: "c1", UserName: maintainer, Path: "t1"},
				true,
			)
			if len(gone) > 0 {
				t.Errorf("a checkpoint deletes %d snapshots", len(gone))
			}

			return err
		},
	)

	all := w.list(backup.Filter{})
	if err != nil || len(all) != 12 {
		t.Errorf("%d snapshots are left, %v", len(all), err)
	}
}

// Pitfall 9: kopia uses a global table of storage types and gets its logger from the context.
func TestPitfall09SeveralRepositories(t *testing.T) {
	var lines counter
	log := hclog.New(&hclog.LoggerOptions{Level: hclog.Trace, Output: &lines})
	first := newRepository(t, Options{Log: log})
	second := newRepository(t, Options{Log: log})

	var all sync.WaitGroup
	for i, w := range []*testEnv{first, second, first.as("n2", 3), second.as("n3", 3)} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{"who": strconv.Itoa(i)})
		all.Go(func() {
			snap, err := w.engine.Backup(
				t.Context(),
				w.repo,
				fsm.Source{Paths: []string{dir}},
				backup.BackupOptions{Client: strconv.Itoa(i)},
				nil,
			)

			if err != nil {
				t.Error(err)
				return
			}

			got, err := os.ReadFile(filepath.Join(w.restore(snap.ID), "who"))
			if err != nil || string(got) != strconv.Itoa(i) {
				t.Errorf("%d reads %q, %v", i, got, err)
			}
		})
	}

	all.Wait()
	if n := len(first.list(backup.Filter{})); n != 2 {
		t.Errorf("%d snapshots in a repository of two", n)
	}
	if lines.n.Load() == 0 {
		t.Error("kopia's log messages are missing")
	}
}

type counter struct{ n atomic.Int64 }

func (c *counter) Write(p []byte) (int, error) {
	c.n.Add(1)
	return len(p), nil
}

// Pitfall 11: kopia reports progress for each block, from several goroutines at once.
func TestPitfall11RegularEvents(t *testing.T) {
	w := newRepository(t, Options{Parallel: 8})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 1000, 500)
	var events []backup.Event // without a lock, because all events come from one goroutine
	start := time.Now()

	snap, err := w.engine.Backup(t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, backup.BackupOptions{},
		func(e backup.Event) { events = append(events, e) })
	if err != nil {
		t.Fatal(err)
	}

	most := int(2*time.Since(start).Seconds()) + 2
	if len(events) == 0 || len(events) > most {
		t.Errorf("%d events in %v", len(events), time.Since(start))
	}

	last := events[len(events)-1]
	wantEqual(t, "last.Files", last.Files, 1000)
	wantEqual(t, "last.Bytes", last.Bytes, 500_000)
	if last.Uploaded < 500_000 {
		t.Fatalf("last.Uploaded: got %v, want at least 500,000", last.Uploaded)
	}
	wantEqual(t, "last.TotalFiles", last.TotalFiles, 1000)
	wantEqual(t, "snap.Files", snap.Files, 1000)
}

// onPut calls do before each blob with the prefix is stored, with the number of the call.
func (w *testEnv) onPut(prefix string, do func(n int32)) {
	var n atomic.Int32
	w.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut && strings.HasPrefix(r.URL.Path, "/v1/"+ns+"/"+prefix) {
				do(n.Add(1))
			}
			next.ServeHTTP(rw, r)
		})
	})
}
