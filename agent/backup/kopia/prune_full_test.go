package kopia

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// fullEnv is a repository in which half of the backups will be deleted.
type fullEnv struct {
	*testEnv
	clock    *clock
	options  disk.Options
	kept     map[backup.SnapshotID]string
	unwanted []backup.SnapshotID
}

func newFullEnv(t *testing.T, prepare func(*storagetest.Storage)) *fullEnv {
	w := &fullEnv{clock: &clock{}, kept: map[backup.SnapshotID]string{}}
	w.options = disk.Options{KeepDeleted: time.Hour, Spare: disk.SpareFor(0), Clock: w.clock.now}
	s := storagetest.Start(t, w.options)
	prepare(s)

	w.testEnv = newRepositoryOn(t, s, Options{now: w.clock.now})
	for i := range 2 { // the prunes move the files that the later backup shares
		dir := randomFolder(t, 4, i)
		w.unwanted = append(w.unwanted, w.backup(dir).ID, w.backup(randomFolder(t, 6, i)).ID)
		gone, err := filepath.Glob(dir + "/d?[0-6]/*")
		for _, path := range gone {
			noError(t, err, os.Remove(path))
		}

		w.kept[w.backup(dir).ID] = dir
	}

	return w
}

// deleteAndPrune deletes the unwanted backups, and prunes daily.
func (w *fullEnv) deleteAndPrune(days int) {
	_, err := w.engine.Forget(w.t.Context(), w.repo, w.unwanted...)
	noError(w.t, err)

	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	defer w.Allow("n1", ns, storage.Read|storage.Write)

	copied := w.repo
	copied.Copies = new(blob.Copies)
	for range days {
		w.nextDay(w.Storage)
		_, err := w.engine.Prune(w.t.Context(), copied, &lease{}, nil)
		noError(w.t, err)
	}

	w.nextDay(w.Storage)
}

func (w *fullEnv) nextDay(s *storagetest.Storage) {
	w.clock.advance(25 * time.Hour)
	s.Store.SetPermits(backend.AllPermits())
	_, err := s.Store.Reap()
	noError(w.t, err)

	dir, err := os.Open(s.Dir)
	noError(w.t, err)
	noError(w.t, unix.Syncfs(int(dir.Fd())), dir.Close()) // btrfs shows freed space only after its next commit
}

func (w *fullEnv) wantKeptOn(s *storagetest.Storage) {
	reader := newTestEnvOn(w.t, s, Options{now: w.clock.now})
	for id, dir := range w.kept {
		assertSameTree(w.t, dir, reader.restore(id))
	}
}

func onRealDisks(t *testing.T, test func(t *testing.T, mount func(*storagetest.Storage))) {
	testenv.Long(t, "fills real file systems")
	for _, kind := range []string{"ext4", "xfs", "btrfs"} {
		t.Run(kind, func(t *testing.T) {
			test(t, func(s *storagetest.Storage) {
				options := map[string][]string{"ext4": {"-m0", "-b4096"}}[kind]
				s.Dir = newLoopDisk(t, t.TempDir(), kind, options...).dir
				s.Reopen()
			})
		})
	}
}

// takeLastByte fills a disk as another program would.
func takeLastByte(t *testing.T, dir string) {
	f, err := os.CreateTemp(dir, "filler")
	noError(t, err)
	defer f.Close()

	for end, step := int64(0), int64(64<<20); step > 0; {
		if unix.Fallocate(int(f.Fd()), 0, end, step) == nil {
			end += step
		} else {
			step /= 2
			noError(t, unix.Syncfs(int(f.Fd())))
		}
	}

	want(t, "a further file", os.WriteFile(f.Name()+"2", make([]byte, 32<<10), 0o600), unix.ENOSPC)
}

func TestPrunesFreeADiskWithoutAByte(t *testing.T) {
	onRealDisks(t, func(t *testing.T, mount func(*storagetest.Storage)) {
		w := newFullEnv(t, mount)
		takeLastByte(t, w.Dir)
		w.Reopen()
		takeLastByte(t, w.Dir)

		dir := randomFolder(t, 2, 9)
		_, err := w.tryBackup(dir)
		want(t, "a backup on the full disk", err, backup.ErrQuota)

		w.deleteAndPrune(4)
		w.kept[w.backup(dir).ID] = dir
		w.Reopen()
		wantEqual(t, "lost blobs", fmt.Sprint(w.Store.Lost(ns)), "[]")
		w.wantKeptOn(w.Storage)
	})
}

func TestFullDiskWithoutSpareFileServesRestores(t *testing.T) {
	onRealDisks(t, func(t *testing.T, mount func(*storagetest.Storage)) {
		w := newFullEnv(t, mount)
		noError(t, w.Store.Close(), os.RemoveAll(filepath.Join(w.Dir, "bcm-spare")))
		takeLastByte(t, w.Dir)

		restarted := w.StartAnother("restarted", w.options)
		restarted.Dir = w.Dir
		restarted.Reopen()
		w.wantKeptOn(restarted)
	})
}

func TestCopyWithoutAByteCatchesUp(t *testing.T) {
	onRealDisks(t, func(t *testing.T, mount func(*storagetest.Storage)) {
		w := newFullEnv(t, func(*storagetest.Storage) {})
		second := w.StartAnother("second", w.options)
		mount(second)

		var pruned fsm.Digest
		update := func() error {
			out, err := second.Copy(t.Context(), w.Storage, ns, func(o *fsm.Order) {
				o.Confirmed, o.Verified = pruned, pruned
			})
			pruned = out.Copy.Pruned

			return err
		}

		noError(t, update())
		takeLastByte(t, second.Dir)
		w.deleteAndPrune(6)

		for range 2 {
			want(t, "an update of the full copy", update(), blob.ErrNoRoom)
			w.nextDay(second)
			w.wantKeptOn(second)
		}

		noError(t, update())
		wantEqual(t, "contents", second.Store.Stored(ns).Digest, w.Store.Stored(ns).Digest)
		w.wantKeptOn(second)
	})
}

func TestPrunesFreeAnExceededQuota(t *testing.T) {
	t.Parallel()

	w := newFullEnv(t, func(*storagetest.Storage) {})
	w.Quota(ns, w.used()*2/3)
	dir := randomFolder(t, 1, 9)
	_, err := w.tryBackup(dir)
	want(t, "a backup beyond the quota", err, blob.ErrQuota)

	w.deleteAndPrune(6)
	w.kept[w.backup(dir).ID] = dir
	w.wantKeptOn(w.Storage)
}

func TestPruneKeepsMovedPacksForAnOutdatedIndex(t *testing.T) {
	t.Parallel()

	w := newFullEnv(t, func(*storagetest.Storage) {})
	outdated := w.StartAnother("outdated", w.options)
	_, err := outdated.Copy(t.Context(), w.Storage, ns)
	noError(t, err)

	w.repo.KeepMoved = true
	w.deleteAndPrune(4)
	w.repo.KeepMoved = false
	w.deleteAndPrune(1) // moves data
	w.repo.KeepMoved = true
	w.deleteAndPrune(2)

	for _, name := range w.blobNames(outdated, ns, "p") {
		if _, err := w.Store.Stat(ns, name); err != nil {
			noError(t, outdated.Store.Delete(ns, name, true))
		}
	}

	w.wantKeptOn(outdated)
}

// People lower the reserve of a full storage first.
func TestBackupsLeaveTheSpareFileOfALargerReserve(t *testing.T) {
	onRealDisks(t, func(t *testing.T, mount func(*storagetest.Storage)) {
		w := newFullEnv(t, mount)
		const piece = 512 << 10
		for i := range disk.SpareFor(1<<30) / piece {
			noError(t, os.WriteFile(filepath.Join(w.Dir, "bcm-spare", fmt.Sprint(i)), make([]byte, piece), 0o600))
		}
		w.Reopen()

		var space unix.Statfs_t
		usage, err := w.Store.Usage()
		noError(t, err, unix.Statfs(w.Dir, &space))
		wantEqual(t, "backups leave some room", int64(space.Bavail)*space.Bsize-usage.Free > 512<<10, true)
	})
}
