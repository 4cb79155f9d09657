package kopia

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// onGet calls do once, before the first blob with the prefix is read.
func (w *testEnv) onGet(prefix string, do func()) {
	var once sync.Once
	w.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, "/v1/"+ns+"/"+prefix) {
				once.Do(do)
			}
			next.ServeHTTP(rw, r)
		})
	})
}

func TestCreate(t *testing.T) {
	w := newTestEnv(t, Options{})
	dir := t.TempDir()
	source := fsm.Source{Paths: []string{dir}}
	_, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
	want(t, "backup without a repository", err, backup.ErrNoRepository)
	var won atomic.Int32

	var all sync.WaitGroup
	for i := range 4 {
		node := w
		if i > 0 {
			node = w.as("n"+string(rune('1'+i)), storage.Read|storage.Write)
		}

		all.Go(func() {
			err := node.engine.Create(t.Context(), node.repo)
			if err == nil {
				won.Add(1)
			} else if !errors.Is(err, backup.ErrExists) {
				t.Errorf("create: %v", err)
			}
		})
	}

	all.Wait()
	if won.Load() != 1 {
		t.Errorf("%d nodes have created it", won.Load())
	}

	w.backup(dir)
	want(t, "again", w.engine.Create(t.Context(), w.repo), backup.ErrExists)
	wrong := w.repo
	wrong.Password = "other"
	_, err = w.engine.Backup(t.Context(), wrong, source, backup.BackupOptions{}, nil)
	want(t, "wrong password", err, backup.ErrWrongKey)
	foreign := w.repo
	foreign.Namespace = "ns2"
	_, err = w.engine.Backup(t.Context(), foreign, source, backup.BackupOptions{}, nil)
	want(t, "another's namespace", err, backup.ErrForbidden)
	want(t, "create in another's namespace", w.engine.Create(t.Context(), foreign), backup.ErrForbidden)
}

func TestStorageIsAwayForAMoment(t *testing.T) {
	w := newRepository(t, Options{Parallel: 2})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 600, 5_000) // three packs
	away := make(chan struct{})

	w.onPut("p", func(n int32) {
		if n == 2 {
			go func() {
				w.Kill()
				close(away)
			}()
			<-away
		}
	})

	back := make(chan struct{})
	go func() {
		<-away
		time.AfterFunc(300*time.Millisecond, func() {
			w.Resume()
			close(back)
		})
	}()

	snap := w.backup(dir)
	<-back
	if snap.Files != 600 || snap.WarningCount != 0 {
		t.Errorf("%+v", snap)
	}

	w.verify()
	assertSameTree(t, dir, w.restore(snap.ID))
}

func TestStorageStaysAway(t *testing.T) {
	w := newRepository(t, Options{Storage: blob.Options{OutageTimeout: 100 * time.Millisecond}})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 400, 3_000)
	var gone sync.Once
	w.onPut("p", func(int32) { gone.Do(w.Kill) })

	_, err := w.engine.Backup(
		t.Context(),
		w.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{Client: "c1", Task: "t1"},
		nil,
	)

	want(t, "away", err, backup.ErrUnavailable)
	w.Wrap(nil)
	w.Resume()

	// The leftovers on the storage and in the cache do no harm.
	next := *w
	next.engine = newEngine(t, Options{})
	snap := next.backup(dir)
	next.verify()
	assertSameTree(t, dir, next.restore(snap.ID))
}

func TestContinueFromCheckpoint(t *testing.T) {
	w := newRepository(t, Options{
		CheckpointInterval: 20 * time.Millisecond,
		Parallel:           1,
		Storage:            blob.Options{OutageTimeout: time.Millisecond},
	})

	dir := t.TempDir()
	writeRandomFiles(t, dir, 1500, 2_000)
	var stored atomic.Int32
	w.Wrap(func(next http.Handler) http.Handler { // the storage fails after three checkpoints
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			next.ServeHTTP(rw, r)
			if r.Method == http.MethodPut && strings.HasPrefix(r.URL.Path, "/v1/"+ns+"/x") && stored.Add(1) == 3 {
				w.Kill()
			}
		})
	})

	_, err := w.engine.Backup(
		t.Context(),
		w.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{Client: "c1", Task: "t1", Run: "r1"},
		nil,
	)

	want(t, "crash", err, backup.ErrUnavailable)
	w.Wrap(nil)
	w.Resume()
	next := *w

	next.engine = newEngine(t, Options{})
	if all := next.list(backup.Filter{}); len(all) != 0 {
		t.Errorf("listed: %+v", all)
	}
	begun := next.list(backup.Filter{Incomplete: true, Run: "r1"})
	if len(begun) == 0 {
		t.Fatal("no checkpoint was stored")
	}

	next.verify()
	snap := next.backup(dir)
	if snap.Files != 1500 || snap.NewFiles == 1500 {
		t.Errorf("it started from the beginning: %+v", snap)
	}
	if all := next.list(backup.Filter{Incomplete: true}); len(all) != 1 {
		t.Errorf("checkpoints stay: %+v", all)
	}

	next.verify()
	assertSameTree(t, dir, next.restore(snap.ID))
}

func TestVerifyFindsDamage(t *testing.T) {
	for name, c := range map[string]struct {
		spoil   func(path string) error
		percent float64 // the lowest percentage that finds it
		failed  int64   // files that can't be restored
	}{
		"flipped bits": {func(p string) error { return flip(p) }, 100, 1},
		"pack missing": {os.Remove, 0, 60},
		"pack shorter": {func(p string) error { return os.Truncate(p, 1000) }, 0, 60},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRepository(t, Options{})
			dir := t.TempDir()
			writeRandomFiles(t, dir, 60, 10_000)
			snap := w.backup(dir)

			if err := c.spoil(w.packs()[0]); err != nil {
				t.Fatal(err)
			}

			w.Reopen()
			report, err := w.engine.Verify(
				t.Context(),
				w.repo,
				backup.VerifyOptions{Percent: c.percent, Snapshots: []backup.SnapshotID{snap.ID}},
				nil,
			)

			want(t, "verify", err, backup.ErrCorrupt)
			if len(report.Damaged) != 1 || report.Damaged[0] != snap.ID {
				t.Errorf("hit: %v", report.Damaged)
			}

			if report.ProblemCount == 0 {
				t.Fatal("report.ProblemCount: got 0, want more")
			}
			if len(report.Problems) == 0 {
				t.Fatal("len(report.Problems): got 0, want more")
			}
			if !strings.HasPrefix(report.Problems[0].Path, string(snap.ID)+":/d") {
				t.Fatalf("got %q, want it to begin with %q", report.Problems[0].Path, string(snap.ID)+":/d")
			}
			wantEqual(t, "report.Files", report.Files, 60)

			fresh := *w
			fresh.engine = newEngine(t, Options{})
			fresh.repo.CacheDir = t.TempDir()
			target := t.TempDir()
			stats, err := fresh.engine.Restore(t.Context(), fresh.repo, snap.ID, "/", backup.Target{Dir: target}, nil)
			want(t, "restore", err, backup.ErrCorrupt)

			wantEqual(t, "stats.Failed", stats.Failed, c.failed)
			if report.ProblemCount < c.failed {
				t.Fatalf("report.ProblemCount: got %v, want at least %v", report.ProblemCount, c.failed)
			}
			wantEqual(t, "stats.Files+stats.Failed", stats.Files+stats.Failed, 60)

			original := listTree(t, dir)
			for path, text := range listTree(t, target) { // restored files are correct
				if path != "." && original[path] != text {
					t.Errorf("%s is %s, was %s", path, text, original[path])
				}
			}
		})
	}
}

// A verification reports all backups that contain damaged data, although it checks shared data
// once.
func TestVerifyReportsAllDamagedBackups(t *testing.T) {
	w := newRepository(t, Options{})
	first, second := t.TempDir(), t.TempDir()
	writeRandomFiles(t, first, 60, 2_000)
	hit := []backup.SnapshotID{w.backup(first).ID}
	damaged := w.packs()
	writeFiles(t, first, map[string]string{"new": "file"})
	hit = append(hit, w.backup(first).ID)
	writeFiles(t, second, map[string]string{"f": "whole"})
	whole := w.backup(second).ID

	for _, path := range damaged {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}

	w.Reopen()
	report, err := w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{}, nil)
	want(t, "verify", err, backup.ErrCorrupt)
	slices.Sort(hit)

	if !slices.Equal(report.Damaged, hit) || report.Snapshots != 3 || slices.Contains(report.Damaged, whole) {
		t.Errorf("hit %v, want %v", report.Damaged, hit)
	}
}

// flip changes a few bytes in the middle of a file.
func flip(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}

	_, err = f.WriteAt([]byte("rot"), info.Size()/2)
	return errors.Join(err, f.Close())
}

func TestAttemptsOfARun(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"f": "x"})
	attempt := func(run string, n int32, index uint64) (backup.Snapshot, error) {
		return w.engine.Backup(t.Context(), w.repo, fsm.Source{Paths: []string{dir}},
			backup.BackupOptions{
				Client:  "c1",
				Task:    "t1",
				Run:     run,
				Attempt: n,
				Fence:   fsm.Fence{Epoch: 1, Index: index},
			}, nil)
	}

	other, err := attempt("r0", 1, 5)
	if err != nil {
		t.Fatal(err)
	}
	first, err := attempt("r1", 1, 10)
	noError(t, err)
	wantEqual(t, "first.Run", first.Run, "r1")
	wantEqual(t, "first.Attempt", first.Attempt, 1)
	wantEqual(t, "first.Fence.Index", first.Fence.Index, 10)

	second, err := attempt("r1", 2, 20) // the result of the first one was lost
	if err != nil {
		t.Fatal(err)
	}

	_, err = attempt("r1", 1, 10) // it continues after a delay
	want(t, "a late attempt", err, backup.ErrFenced)
	all := w.list(backup.Filter{})
	wantEqual(t, "len(all)", len(all), 2)
	wantEqual(t, "all[0].ID", all[0].ID, other.ID)
	wantEqual(t, "all[1].ID", all[1].ID, second.ID)
	wantEqual(t, "all[1].Attempt", all[1].Attempt, 2)
	wantEqual(t, "all[1].Task", all[1].Task, "t1")
	wantEqual(t, "all[1].Client", all[1].Client, "c1")
}

func TestForget(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"f": "x"})
	var ids []backup.SnapshotID
	for range 6 {
		ids = append(ids, w.backup(dir).ID)
	}

	other, err := w.engine.Backup(
		t.Context(),
		w.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{Client: "c2"},
		nil,
	)
	if err != nil {
		t.Fatal(err)
	}

	forget := func(ids ...backup.SnapshotID) int {
		t.Helper()
		gone, err := w.engine.Forget(t.Context(), w.repo, ids...)
		if err != nil {
			t.Error(err)
		}

		return len(gone)
	}
	if n := forget(ids[0], "ffffffffffffffffffffffffffffffff"); n != 1 {
		t.Errorf("by id: %d", n)
	}
	if n := forget(ids[0]); n != 0 {
		t.Errorf("again: %d", n)
	}
	if n := forget(); n != 0 {
		t.Errorf("an empty list deleted %d", n)
	}
	if n := forget(ids[1:4]...); n != 3 {
		t.Errorf("3 of 5: %d", n)
	}

	// Other nodes see the result, too.
	node := w.as("n2", storage.Read)
	all := node.list(backup.Filter{})
	wantEqual(t, "len(all)", len(all), 3)
	wantEqual(t, "all[0].ID", all[0].ID, ids[4])
	wantEqual(t, "all[1].ID", all[1].ID, ids[5])
	wantEqual(t, "all[2].ID", all[2].ID, other.ID)

	_, err = node.engine.Forget(t.Context(), node.repo, ids[4])
	want(t, "a node with read access", err, backup.ErrForbidden)
	w.verify()
}

func TestCancelledCommandDies(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	pids := filepath.Join(dir, "pids")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	script := "sleep 1000 & echo $! $$ > " + pids + ".new; mv " + pids + ".new " + pids + "; seq 1 100000000; wait"
	_, err := w.engine.Backup(
		ctx,
		w.repo,
		fsm.Source{Command: []string{"sh", "-c", script}, Name: "x"},
		backup.BackupOptions{},
		func(e backup.Event) {
			if _, err := os.Stat(pids); err == nil {
				cancel()
			}
		},
	)

	want(t, "cancelled", err, backup.ErrCanceled)
	text, err := os.ReadFile(pids)
	if err != nil {
		t.Fatal(err)
	}

	for pid := range strings.FieldsSeq(string(text)) {
		stat, err := os.ReadFile("/proc/" + pid + "/stat")
		if err == nil && !strings.Contains(string(stat), ") Z ") {
			t.Errorf("process %s still runs: %s", pid, stat)
		} else if err != nil && !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ESRCH) {
			t.Error(err)
		}
	}

	if all := w.list(backup.Filter{Incomplete: true}); len(all) != 0 {
		t.Errorf("stored: %+v", all)
	}
}
