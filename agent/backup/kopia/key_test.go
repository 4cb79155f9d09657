package kopia

import (
	"bytes"
	"context"
	"errors"
	"os"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

const keyName = "kopia.repository"

// keyLog stands for the cluster in the reports about a key.
type keyLog struct {
	file    []byte
	problem fsm.KeyProblem
}

// remember tells the node that the cluster knows backups and a key file, which may be nil.
func (w *testEnv) remember(file []byte) *keyLog {
	reported := &keyLog{}
	w.repo.Key = backup.Key{File: file, HasBackups: true}
	w.repo.Key.Report = func(_ context.Context, file []byte, problem fsm.KeyProblem) {
		*reported = keyLog{file, problem}
	}

	return reported
}

// damages change the file of a blob behind the back of a storage.
var damages = map[string]func(path string) error{
	"missing": os.Remove,
	"empty":   func(path string) error { return os.Truncate(path, 0) },
	"changed": func(path string) error {
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		for i := 64; i < len(data); i += 7 { // after the header
			data[i]++
		}

		return os.WriteFile(path, data, 0o600)
	},
}

// fastRepository returns an environment whose repository has a backup of the returned directory.
func fastRepository(t *testing.T) (w *testEnv, dir string, first backup.Snapshot) {
	w, dir = newTestEnv(t, Options{}), t.TempDir()
	noError(t, w.engine.Create(t.Context(), w.repo))
	writeRandomFiles(t, dir, 20, 2_000)

	return w, dir, w.backup(dir)
}

func TestDamagedKeyFile(t *testing.T) {
	t.Parallel()

	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			w, dir, first := fastRepository(t)
			key := w.read(keyName)
			noError(t, damage(w.blobs(keyName)[0]))

			reported := w.remember(nil)
			_, err := w.tryBackup(dir)
			want(t, "a backup without a remembered key", err, backup.ErrNoKey)
			want(t, "creation", w.engine.Create(t.Context(), w.repo), backup.ErrNoKey)
			if reported.problem != fsm.KeyMissing {
				t.Errorf("reported %+v", reported)
			}

			w.repo.Key = backup.Key{}
			want(t, "creation with a state that knows no data", w.engine.Create(t.Context(), w.repo), backup.ErrNoKey)

			reported = w.remember(key)
			assertSameTree(t, dir, w.restore(first.ID))
			w.verify()

			second := w.backup(dir)
			if !healed(second) || reported.problem != "" || !bytes.Equal(w.read(keyName), key) {
				t.Errorf("the key file was not put back: %+v, %+v", second, reported)
			}
		})
	}
}

func TestKeyIsRememberedOnlyIfConfirmed(t *testing.T) {
	t.Parallel()

	w, dir, _ := fastRepository(t)
	reported := w.remember(nil)
	w.backup(dir)
	if !bytes.Equal(reported.file, w.read(keyName)) || reported.problem != "" {
		t.Errorf("with indexes: reported %+v", reported)
	}

	w.lose(w.blobs("x")...)
	_, err := w.tryBackup(dir)
	if !errors.Is(err, backup.ErrNoKey) || reported.file != nil {
		t.Errorf("without indexes: %v, reported %+v", err, reported)
	}
}

func TestCreationStoresTheDecidedKey(t *testing.T) {
	t.Parallel()

	w := newTestEnv(t, Options{})
	decided, err := template()
	noError(t, err)

	w.repo.Key.Propose = func(context.Context, []byte) ([]byte, error) { return nil, errors.New("no leader") }
	err = w.engine.Create(t.Context(), w.repo)
	if err == nil || w.Store.Stored(ns).Blobs > 0 {
		t.Fatalf("a key was stored without a decision: %v", err)
	}

	w.repo.Key.Propose = func(context.Context, []byte) ([]byte, error) { return decided, nil }
	noError(t, w.engine.Create(t.Context(), w.repo))
	if !bytes.Equal(w.read(keyName), decided) {
		t.Error("the storage has another key than the cluster")
	}

	// The node that proposed the key was killed before it stored it.
	w = newTestEnv(t, Options{})
	w.repo.Key.File = decided
	snap := w.backup(t.TempDir())
	if snap.WarningCount != 0 || !bytes.Equal(w.read(keyName), decided) {
		t.Errorf("after a kill: %+v", snap)
	}
}

// withBlobs returns the same node with a new storage that has the blobs of several, by their prefixes.
func (w *testEnv) withBlobs(from map[*testEnv][]string) *testEnv {
	mixed := newTestEnvOn(w.t, storagetest.Start(w.t, disk.Options{}), Options{})
	for source, prefixes := range from {
		for _, prefix := range prefixes {
			all, err := source.Backend.List(ns, prefix, w.repo.AsOf)
			noError(w.t, err)

			for _, info := range all {
				mixed.put(info.Name, source.read(info.Name))
			}
		}
	}

	return mixed
}

// Released versions gave a repository a second key if the storage didn't find the first.
func TestTwoKeys(t *testing.T) {
	t.Parallel()

	old, dir, first := fastRepository(t)
	later, laterDir, second := fastRepository(t)
	data := []string{"p", "q", "x"}

	t.Run("only the key file is new", func(t *testing.T) {
		w := old.withBlobs(map[*testEnv][]string{old: data, later: {keyName}})
		reported := w.remember(nil)
		_, err := w.tryBackup(dir)
		if !errors.Is(err, backup.ErrOtherKey) || reported.problem != fsm.KeyForeign || reported.file != nil {
			t.Errorf("without the old key: %v, reported %+v", err, reported)
		}

		reported = w.remember(old.read(keyName))
		for _, id := range []backup.SnapshotID{first.ID, w.backup(dir).ID} {
			assertSameTree(t, dir, w.restore(id))
		}

		if reported.problem != fsm.KeyBypassed {
			t.Errorf("with the old key: reported %+v", reported)
		}
	})

	t.Run("both keys have indexes", func(t *testing.T) {
		w := old.withBlobs(map[*testEnv][]string{old: data, later: {""}})
		w.remember(nil)
		assertSameTree(t, laterDir, w.restore(second.ID))

		reported := w.remember(old.read(keyName))
		assertSameTree(t, dir, w.restore(first.ID))

		blobs := w.Store.Stored(ns).Blobs
		w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
		_, err := w.tryBackup(dir)
		want(t, "backup", err, backup.ErrOtherKey)
		_, err = w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
		want(t, "prune", err, backup.ErrOtherKey)

		if reported.problem != fsm.KeyForeign || w.Store.Stored(ns).Blobs != blobs {
			t.Errorf("reported %+v; %d blobs became %d", reported, blobs, w.Store.Stored(ns).Blobs)
		}
	})

	t.Run("the storage has another repository", func(t *testing.T) {
		reported := later.remember(old.read(keyName))
		assertSameTree(t, laterDir, later.restore(second.ID))

		_, err := later.tryBackup(laterDir)
		if !errors.Is(err, backup.ErrOtherKey) || reported.problem != fsm.KeyForeign {
			t.Errorf("%v, reported %+v", err, reported)
		}
	})
}

// The same address serves another disk, with another repository in the namespace.
func TestOpenRepositoryFollowsTheKey(t *testing.T) {
	t.Parallel()

	w := newTestEnv(t, Options{})
	empty := w.image()
	dir := t.TempDir()

	var images []func()
	var ids []backup.SnapshotID
	for range 2 {
		empty()
		noError(t, w.engine.Create(t.Context(), w.repo))
		ids, images = append(ids, w.backup(dir).ID), append(images, w.image())
	}

	images[0]()
	w.backup(dir)
	all := w.list(backup.Filter{})
	if len(all) != 2 || all[0].ID != ids[0] {
		t.Errorf("%+v", all)
	}
}

// A remembered key opens any empty namespace. A prune must not take all packs for unused there.
func TestRememberedKeyAloneIsNoRepository(t *testing.T) {
	t.Parallel()

	old, _, first := fastRepository(t)
	w := old.withBlobs(map[*testEnv][]string{old: {"p", "q"}})
	w.remember(old.read(keyName))

	_, err := w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
	want(t, "prune", err, backup.ErrNoRepository)
	_, err = w.engine.Forget(t.Context(), w.repo, first.ID)
	want(t, "forget", err, backup.ErrNoRepository)
	_, err = w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{}, nil)
	want(t, "verify", err, backup.ErrNoRepository)
}
