package statecopy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/disk"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki/kit"
)

// openCopy opens a copy with only the passphrase, like a user after a disaster.
func openCopy(t *testing.T, path string) *fsm.View {
	t.Helper()
	f, err := disk.OpenFile(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	locked, err := kit.Read(f)
	if err != nil {
		t.Fatal(err)
	}
	key, err := locked.Lock.Open(passphrase)
	if err != nil {
		t.Fatal(err)
	}

	c, state, err := locked.Open(key)
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()

	v, err := fsm.ReadSnapshot(state)
	if err != nil || v.Digest() != c.Digest {
		t.Fatalf("the state in the copy: %v", err)
	}

	return v
}

func TestCopyGoesToTwoSites(t *testing.T) {
	w := newTestEnv(t, "a", "a", "b")
	s := w.step()
	if s.Copy.Name != "" || s.Copying.Failures > 0 {
		t.Fatalf("without a passphrase: %+v", s)
	}

	w.setPassphrase()
	s = w.step()
	if !slices.Equal(s.Copy.Storages, []string{"s2", "s3"}) ||
		s.Copying.Error != "" ||
		s.Copy.Bytes == 0 ||
		s.Copy.State == 0 {
		t.Fatalf("%+v", s)
	}

	for _, i := range []int{1, 2} {
		paths, err := filepath.Glob(filepath.Join(w.storages[i].Dir, "blobs", fsm.StateNamespace, "??", "*"))
		if err != nil || len(paths) != 1 || filepath.Base(paths[0]) != s.Copy.Name {
			t.Fatalf("%q, %v", paths, err)
		}
		if v := openCopy(t, paths[0]); v.Index != s.Copy.Index {
			t.Errorf("the copy has index %d, want %d", v.Index, s.Copy.Index)
		}
	}

	left, err := os.ReadDir(w.keeper.cfg.Dir)
	if err != nil || len(left) > 0 {
		t.Errorf("left over: %v, %v", left, err)
	}
}

// A leader that is killed during a rehearsal leaves a recovered manager with all secrets. It
// must be deleted at the next start, not only when the same manager leads again.
func TestTemporaryFilesAreDeletedAtStart(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state-copies")
	if err := os.MkdirAll(filepath.Join(dir, "rehearsal-1", "manager"), 0o700); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(dir+"/copy-of-kit", nil, 0o600); err != nil {
		t.Fatal(err)
	}

	New(Config{Dir: dir, Log: hclog.NewNullLogger()})
	left, err := os.ReadDir(dir)
	if len(left) != 1 || left[0].Name() != "copy-of-kit" {
		t.Errorf("got %v, %v; want only the file of a person", left, err)
	}
}

func TestCopyWithFailedStorages(t *testing.T) {
	w := newTestEnv(t, "", "")
	w.setPassphrase()
	w.do("user:root", &command.ChangeStateCopies{RehearseEvery: new(time.Duration)})
	w.storages[0].Kill()

	s := w.step()
	if !slices.Equal(s.Copy.Storages, []string{"s2"}) ||
		!strings.Contains(s.Copying.Error, "1 of 2 storages have the copy") {
		t.Fatalf("with one storage: %+v", s)
	}

	w.storages[1].Kill()
	w.advance(time.Hour)
	first := s.Copy
	s = w.step()
	if s.Copy.Name != first.Name || s.Copying.Failures != 1 || s.Copying.RetryAt.Time() != w.now.Add(time.Minute) {
		t.Fatalf("without a storage: %+v", s)
	}

	w.storages[0].Resume()
	w.storages[1].Resume()
	if w.step().Copying.Failures != 1 {
		t.Error("tried again at once")
	}

	w.advance(time.Minute)
	s = w.step()
	if len(s.Copy.Storages) != 2 || s.Copying != (fsm.StateCopyAttempts{}) {
		t.Errorf("with both again: %+v", s)
	}
}

func TestCopyErrors(t *testing.T) {
	w := newTestEnv(t)
	w.setPassphrase()
	if s := w.step(); !strings.Contains(s.Copying.Error, "the grid has no storage") {
		t.Errorf("%+v", s.Copying)
	}

	w = newTestEnv(t, "")
	w.setPassphrase()
	w.free = 1 << 20
	if s := w.step(); !strings.Contains(s.Copying.Error, "has too little free space") {
		t.Errorf("%+v", s.Copying)
	}
}

// refusingCluster is a cluster that refuses changes for a while.
type refusingCluster struct {
	Cluster
	times int
}

func (r *refusingCluster) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	if r.times--; r.times >= 0 {
		return fsm.Result{}, fsm.Errorf(fsm.NoRoom, "the disk is full")
	}
	return r.Cluster.Apply(ctx, by, cmd)
}

// A task isn't repeated while its result can't be recorded.
func TestRecordingIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		w.setPassphrase()
		w.keeper.cfg.Cluster = &refusingCluster{w, 3}
		began := time.Now()

		s := w.step()
		if s.Copying.Failures != 1 || time.Since(began) < 3*time.Minute {
			t.Errorf("%+v after %v", s.Copying, time.Since(began))
		}
	})
}

func TestRehearsal(t *testing.T) {
	w := newTestEnv(t, "", "")
	w.setPassphrase()
	made := w.step().Copy
	var dirs []string

	w.recover = func(_ context.Context, file string, key *kit.Key, dir string) error {
		dirs = append(dirs, filepath.Dir(dir))
		openCopy(t, file)
		return os.MkdirAll(dir, 0o700)
	}

	s := w.step()
	r := s.Rehearsal
	if r.Error != "" || r.Copy != made.Name || s.Rehearsed.Time() != w.now || len(dirs) != 1 {
		t.Fatalf("%+v", s)
	}

	w.recover = func(context.Context, string, *kit.Key, string) error { return errors.New("it is broken") }
	w.advance(7 * 24 * time.Hour)
	w.step() // makes a copy
	before := s.Rehearsal.Storage

	s = w.step()
	if s.Rehearsal.Error != "it is broken" || s.Rehearsing.Failures != 1 || s.Rehearsal.Storage == before {
		t.Errorf("with a broken copy on the other storage: %+v", s)
	}
	if _, err := os.Stat(dirs[0]); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the temporary directory still exists: %v", err)
	}
}

// The key in the copy must be the one created when the passphrase was set.
func TestRehearsalFindsWrongKey(t *testing.T) {
	w := newTestEnv(t, "")
	w.setPassphrase()
	w.step()
	w.recover = func(context.Context, string, *kit.Key, string) error { return nil }
	s := w.state.Now().StateCopies()

	s.Key.Identity = append(slices.Clone(s.Key.Identity), 0)
	if _, err := w.keeper.recoverFromCopy(t.Context(), w.state.Now(), s); !errors.Is(err, kit.ErrDamaged) {
		t.Errorf("%v", err)
	}

	w.storages[0].Kill()
	if s := w.step(); !strings.Contains(s.Rehearsing.Error, "no storage returned the copy") {
		t.Errorf("%+v", s.Rehearsing)
	}
}

func TestOldCopiesAreDeleted(t *testing.T) {
	now := time.Date(2026, 3, 31, 23, 30, 0, 0, time.UTC)
	var names []string
	for h := range 40 * 24 {
		names = append(names, Name(now.Add(-time.Duration(h)*time.Hour), uint64(10_000-h)))
	}

	names = append(names, "of somebody else")
	s := fsm.StateCopies{KeepLast: 24, KeepDaily: 30}
	kept := func(current bool, now time.Time) (kept []string) {
		old := expiredCopies(slices.Clone(names), s, current, now)
		for _, name := range names[:len(names)-1] {
			if !slices.Contains(old, name) {
				kept = append(kept, name)
			}
		}

		if slices.Contains(old, "of somebody else") {
			t.Error("an unknown file is deleted")
		}

		return kept
	}

	got := kept(true, now)
	if len(got) != 24+29 || !slices.Equal(got[:24], names[:24]) {
		t.Errorf("%d copies are kept", len(got))
	}

	for i, name := range got[24:] {
		want := fmt.Sprintf("202603%02dT2330", 30-i)
		if !strings.HasPrefix(name, want) && i < 29 {
			t.Errorf("%s is kept for the day %s", name, want)
		}
	}

	if got := kept(true, now.AddDate(1, 0, 0)); len(got) != 24+29 {
		t.Errorf("after a year without copies %d are kept", len(got))
	}
	if got := kept(false, now.AddDate(1, 0, 0)); len(got) != 0 {
		t.Errorf("a storage without new copies keeps %d", len(got))
	}
}
