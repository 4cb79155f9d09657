package kopia

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/kopia/kopia/repo/encryption"
	"github.com/kopia/kopia/repo/format"
	"github.com/kopia/kopia/repo/hashing"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/kdf"
	"bcm/agent/storage"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

const ns = "ns1"

// These values are much smaller than kopia's, so that little data creates several packs, a
// small file several blocks, and few backups a compacted index. kopia wouldn't create such a
// repository, but it opens it normally.
const (
	packSize  = 1 << 20
	pieces    = "DYNAMIC-128K-BUZHASH"
	epochSize = 4 // number of indexes that are compacted together
)

// testEnv is a storage and an engine on node n1, which may write to the namespace.
type testEnv struct {
	*storagetest.Storage
	t      *testing.T
	engine *Engine
	repo   backup.Repo
}

// newTestEnv starts a storage with an empty namespace.
func newTestEnv(t *testing.T, opt Options) *testEnv {
	t.Helper()
	return newTestEnvOn(t, storagetest.Start(t, disk.Options{MinAge: time.Nanosecond}), opt)
}

func newTestEnvOn(t *testing.T, s *storagetest.Storage, opt Options) *testEnv {
	t.Helper()
	w := &testEnv{Storage: s, t: t}
	w.Allow("n1", ns, storage.Read|storage.Write)
	w.engine = newEngine(t, opt)

	w.repo = backup.Repo{
		Namespace: ns,
		URLs:      []string{w.URL},
		HTTP:      w.Client("n1"),
		Password:  "secret",
		CacheDir:  t.TempDir(),
	}

	return w
}

// newRepository starts a storage with an empty repository. It is always the same one, because
// creating one is slow.
func newRepository(t *testing.T, opt Options) *testEnv {
	t.Helper()
	return newRepositoryOn(t, storagetest.Start(t, disk.Options{MinAge: time.Nanosecond}), opt)
}

func newRepositoryOn(t *testing.T, s *storagetest.Storage, opt Options) *testEnv {
	t.Helper()
	w := newTestEnvOn(t, s, opt)
	data, err := template()
	if err != nil {
		t.Fatal(err)
	}

	w.create(data)
	return w
}

// create makes the repository from a template.
func (w *testEnv) create(template []byte) {
	w.t.Helper()
	w.put("kopia.repository", template)
}

// put stores a blob.
func (w *testEnv) put(name string, data []byte) {
	w.t.Helper()
	offer := backend.Upload{
		Namespace: ns,
		Name:      name,
		Size:      int64(len(data)),
		Sum:       sha256.Sum256(data),
	}
	if _, err := w.Backend.Put(offer, bytes.NewReader(data)); err != nil {
		w.t.Fatal(err)
	}
}

var template = sync.OnceValues(func() ([]byte, error) { return newTemplate(encryption.DefaultAlgorithm) })

// newTemplate returns the blob that makes an empty repository with the password "secret".
func newTemplate(algorithm string) ([]byte, error) {
	secret := bytes.Repeat([]byte("k"), 32)
	blob := &format.KopiaRepositoryJSON{
		UniqueID:               secret,
		KeyDerivationAlgorithm: kdf.Scrypt,
		EncryptionAlgorithm:    format.DefaultFormatEncryption,
	}

	conf := &format.RepositoryConfig{
		ContentFormat: format.ContentFormat{
			Hash:              hashing.DefaultAlgorithm,
			Encryption:        algorithm,
			HMACSecret:        secret,
			MasterKey:         secret,
			MutableParameters: format.MutableParameters{Version: format.FormatVersion3, MaxPackSize: packSize},
		},
		ObjectFormat: format.ObjectFormat{Splitter: pieces},
	}

	key, err := blob.DeriveFormatEncryptionKeyFromPassword("secret")
	if err := errors.Join(err, conf.ResolveFormatVersion()); err != nil {
		return nil, err
	}
	conf.ContentFormat.EpochParameters.EpochAdvanceOnCountThreshold = epochSize
	if err := blob.EncryptRepositoryConfig(conf, key); err != nil {
		return nil, err
	}

	return json.Marshal(blob)
}

func newEngine(t *testing.T, opt Options) *Engine {
	t.Helper()
	if opt.ctimeResolution == 0 {
		opt.ctimeResolution = 1 // the tests back up files that they have just created
	}
	if opt.Storage.OutageTimeout == 0 {
		opt.Storage.OutageTimeout = time.Minute
	}

	opt.Storage.MinBackoff = 2 * time.Millisecond
	opt.Storage.MaxBackoff = 20 * time.Millisecond
	if os.Getenv("BCM_TEST_LOG") != "" {
		opt.Log = hclog.New(&hclog.LoggerOptions{Level: hclog.LevelFromString(os.Getenv("BCM_TEST_LOG"))})
	}

	e := New(opt)
	t.Cleanup(func() {
		err := e.Close()
		if err != nil && !t.Failed() {
			t.Errorf("closing the engine: %v", err)
		}
	})

	return e
}

// as returns the same storage with a new engine on another node.
func (w *testEnv) as(node string, rights storage.Rights) *testEnv {
	w.t.Helper()
	w.Allow(node, ns, rights)
	other := *w
	other.engine = newEngine(w.t, Options{})
	other.repo.HTTP = w.Client(node)
	other.repo.CacheDir = w.t.TempDir()

	return &other
}

// backup makes a backup, which must succeed.
func (w *testEnv) backup(paths ...string) backup.Snapshot {
	w.t.Helper()
	s, err := w.engine.Backup(
		w.t.Context(),
		w.repo,
		fsm.Source{Paths: paths},
		backup.BackupOptions{Client: "c1", Task: "t1"},
		nil,
	)
	if err != nil {
		w.t.Fatal(err)
	}

	return s
}

// restore restores a whole snapshot to a new directory and returns its path.
func (w *testEnv) restore(id backup.SnapshotID) string {
	w.t.Helper()
	dir := filepath.Join(w.t.TempDir(), "restored")
	if _, err := w.engine.Restore(w.t.Context(), w.repo, id, "/", backup.Target{Dir: dir}, nil); err != nil {
		w.t.Fatal(err)
	}

	return dir
}

// verify reads all data and must find no damage.
func (w *testEnv) verify() {
	w.t.Helper()
	if report, err := w.engine.Verify(w.t.Context(), w.repo, backup.VerifyOptions{Percent: 100}, nil); err != nil {
		w.t.Errorf("verify: %v %+v", err, report)
	}
}

// list returns the snapshots that match a filter.
func (w *testEnv) list(f backup.Filter) []backup.Snapshot {
	w.t.Helper()
	all, err := w.engine.Snapshots(w.t.Context(), w.repo, f)
	if err != nil {
		w.t.Fatal(err)
	}

	return all
}

// packs returns the storage's files with data.
func (w *testEnv) packs() []string {
	w.t.Helper()
	found, err := filepath.Glob(filepath.Join(w.Dir, "blobs", ns, "*", "p*"))
	if err != nil || len(found) == 0 {
		w.t.Fatalf("no packs: %v", err)
	}

	return found
}

// writeFiles creates files with the given names and contents below a directory.
func writeFiles(t testing.TB, dir string, files map[string]string) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(files[name]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// writeRandomFiles creates files with random content.
func writeRandomFiles(t testing.TB, dir string, files, size int) {
	t.Helper()
	random := rand.NewChaCha8([32]byte{byte(files), byte(size)})
	buf := make([]byte, size)
	for i := range files {
		_, _ = random.Read(buf) // never fails
		writeFiles(t, dir, map[string]string{fmt.Sprintf("d%02d/f%05d", i%50, i): string(buf)})
	}
}

// listTree returns a description of a directory and everything below it: type, mode, owner,
// time and content.
func listTree(t testing.TB, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}

		st := info.Sys().(*syscall.Stat_t)
		text := fmt.Sprintf("%v %d:%d %v", info.Mode(), st.Uid, st.Gid, info.ModTime().UnixNano())
		switch {
		case info.Mode().IsRegular():
			data, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			text += fmt.Sprintf(" %d %x", len(data), sha256.Sum256(data))
		case info.Mode()&fs.ModeSymlink != 0:
			to, err := os.Readlink(path)
			if err != nil {
				return err
			}
			text += " " + to
		}

		rel, err := filepath.Rel(dir, path)
		all[rel] = text
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return all
}

// assertSameTree checks that two directories are equal, as described by listTree.
func assertSameTree(t testing.TB, want, got string) {
	t.Helper()
	assertSameListing(t, listTree(t, want), listTree(t, got))
}

func assertSameListing(t testing.TB, want, got map[string]string) {
	t.Helper()
	n := 0
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if want[name] != got[name] && n < 10 {
			n++
			t.Errorf("%q\n  was  %s\n  is   %s", name, want[name], got[name])
		}
	}

	for _, name := range slices.Sorted(maps.Keys(got)) {
		if _, ok := want[name]; !ok {
			t.Errorf("%q is unexpected", name)
		}
	}
}

// want checks that an error is of the given kind.
func want(t testing.TB, what string, err, kind error) {
	t.Helper()
	if !errors.Is(err, kind) {
		t.Errorf("%s: %v, want %v", what, err, kind)
	}
}

// wantRefusal is like want, and also checks that the error doesn't blame the backup.
func wantRefusal(t testing.TB, what string, err, kind error) {
	t.Helper()
	want(t, what, err, kind)
	wantEqual(t, what+" counts as damage", errors.Is(err, backup.ErrCorrupt), false)
}

func names(entries []backup.Entry) string {
	var all []string
	for _, e := range entries {
		all = append(all, e.Name)
	}
	return strings.Join(all, " ")
}

// wantEqual ends the test unless a value is the wanted one.
func wantEqual[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

// waitingForUploads returns options with which a backup reads nothing during an upload, so that a test can
// interfere then. Any throttle has that effect.
func waitingForUploads() backup.BackupOptions {
	return backup.BackupOptions{Client: "c1", Task: "t1", Throttle: new(backup.Throttle)}
}
