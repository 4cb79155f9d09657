package kopia

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/backup/volume"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// randomFolder returns a folder with about a number of packs. Each seed gives other data.
func randomFolder(t *testing.T, packs, seed int) string {
	t.Helper()
	dir := t.TempDir()
	writeRandomFiles(t, dir, 10*packs, 110_000+seed)

	return dir
}

func (w *testEnv) tryBackup(dir string) (backup.Snapshot, error) {
	options := backup.BackupOptions{Client: "c1", Task: "t1"}
	return w.engine.Backup(w.t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, options, nil)
}

// download reads a file of a snapshot as a manager does.
func (w *testEnv) download(id backup.SnapshotID, name string) ([]byte, error) {
	file, err := w.engine.Open(w.t.Context(), w.repo, id, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	return io.ReadAll(file)
}

func TestVolumesTakeOnlyNewDataPacks(t *testing.T) {
	t.Parallel()

	c := &clock{}
	options := disk.Options{MinAge: time.Nanosecond, KeepDeleted: time.Hour, Clock: c.now}
	w := newRepositoryOn(t, storagetest.Start(t, options), Options{now: c.now})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	cluster := newVolumeCluster(w, options)

	folders := []string{randomFolder(t, 2, 1), randomFolder(t, 2, 2), randomFolder(t, 2, 3)}
	snapshots := []backup.Snapshot{w.backup(folders[0])}
	inFirst := w.blobNames(w.Storage, ns, "p")

	for i, dir := range folders[1:] {
		s := cluster.extend()
		snapshots = append(snapshots, w.backup(dir))

		all, packs := w.blobNames(s, volumeName(i), ""), w.blobNames(s, volumeName(i), "p")
		if len(packs) < 2 || !slices.Equal(all, packs) {
			t.Errorf("volume %d has %v, want only data packs, at least 2", i+2, all)
		}
	}

	if got := w.blobNames(w.Storage, ns, "p"); !slices.Equal(got, inFirst) {
		t.Errorf("the first volume has the packs %v, want %v as before", got, inFirst)
	}

	again := w.backup(folders[1])
	if again.NewBytes > 100_000 || healed(again) {
		t.Errorf("known data took %d bytes with the warnings %v, want it found", again.NewBytes, again.Warnings)
	}

	fresh := w.withoutCache()
	for i, s := range snapshots {
		assertSameTree(t, folders[i], fresh.restore(s.ID))
	}

	// A prune frees space in every volume, and the earlier state can still be read.
	c.advance(2 * time.Second)
	before := c.now()
	c.advance(2 * time.Second)

	gone := []backup.SnapshotID{snapshots[0].ID, snapshots[1].ID, again.ID}
	if _, err := w.engine.Forget(t.Context(), w.repo, gone...); err != nil {
		t.Fatal(err)
	}

	w.maintain(c, 3)
	left := slices.Concat(w.blobNames(w.Storage, ns, "p"), w.blobNames(cluster.storages[0], volumeName(0), "p"))
	if len(left) > 0 {
		t.Errorf("the prunes left the packs %v in the older volumes, want none", left)
	}

	w.assertRestorable(folders[2])

	past := w.withoutCache()
	past.repo.AsOf = before
	assertSameTree(t, folders[1], past.restore(snapshots[1].ID))
}

func TestVolumesLetABackupOutgrowItsStorages(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	cluster := newVolumeCluster(w, disk.Options{})
	limitPacks(w.Storage, 2)
	limitPacks(cluster.addSpare(), 2)
	limitPacks(cluster.addSpare(), 2)

	// The last storage takes the seventh pack without headroom.
	dir := t.TempDir()
	writeRandomFiles(t, dir, 65, 105_000)
	snap := w.backup(dir)

	got := []int{
		len(w.blobNames(w.Storage, ns, "p")),
		len(w.blobNames(cluster.storages[0], volumeName(0), "p")),
		len(w.blobNames(cluster.storages[1], volumeName(1), "p")),
	}
	if want := []int{2, 2, 3}; !slices.Equal(got, want) {
		t.Errorf("the volumes have %v packs, want %v", got, want)
	}

	w.verify()
	assertSameTree(t, dir, w.withoutCache().restore(snap.ID))

	_, err := w.tryBackup(randomFolder(t, 1, 1))
	want(t, "a backup when all storages are full", err, backup.ErrQuota)
}

func TestVolumesAreNotRequestedForAFullQuota(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	cluster := newVolumeCluster(w, disk.Options{})
	cluster.addSpare()
	w.Quota(ns, packSize/2)

	_, err := w.tryBackup(randomFolder(t, 1, 1))
	want(t, "a backup over the quota", err, backup.ErrQuota)
	if cluster.requests != 0 {
		t.Errorf("%d requests for a volume, want none", cluster.requests)
	}
}

func TestVolumesOfADividedBackup(t *testing.T) {
	t.Parallel()

	dir := randomFolder(t, 4, 1)
	d := newDividedEnv(t, 3, Options{}, dir)
	cluster := newVolumeCluster(d.testEnv, disk.Options{})
	for node, reader := range d.readers {
		reader.repo.Volumes = cluster.setOf(node)
	}

	limitPacks(d.Storage, 1)
	further := cluster.addSpare()

	snap := d.divided()
	packs := d.blobNames(further, volumeName(0), "p")
	if len(packs) == 0 || d.filesOfParts() != 40 || healed(snap) {
		t.Errorf("the volume has %d packs, the parts %d files, the warnings are %v; want packs, 40 files, no warning",
			len(packs), d.filesOfParts(), snap.Warnings)
	}

	assertSameTree(t, dir, d.withoutCache().restore(snap.ID))
}

// If a volume can't be asked, nothing may conclude that its packs are missing.
func TestVolumesThatCantBeAskedAreNotLost(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	cluster := newVolumeCluster(w, disk.Options{})

	old, dir := randomFolder(t, 1, 1), randomFolder(t, 1, 2)
	inFirst := w.backup(old)
	further := cluster.extend()
	inFurther := w.backup(dir)

	known, _ := w.repo.Volumes.Current()
	behind := volume.Location{
		Namespace:  volumeName(0),
		URL:        w.URL,
		HTTP:       w.repo.HTTP,
		Incomplete: true,
	}

	w.Allow("n1", behind.Namespace, storage.Read)

	further.Kill()
	packs := w.blobNames(w.Storage, ns, "p")
	node := w.impatient()

	for name, set := range map[string]volume.Set{
		"offline":         volume.Fixed(known...),
		"unknown":         {},
		"without storage": volume.Fixed(volume.Location{Namespace: volumeName(0)}),
		"incomplete copy": volume.Fixed(behind),
	} {
		node.repo.Volumes = set

		_, errBackup := node.tryBackup(dir)
		_, errPrune := node.engine.prune(t.Context(), node.repo, &lease{}, nil, maintenance.SafetyNone)
		report, errVerify := node.engine.Verify(t.Context(), node.repo, backup.VerifyOptions{}, nil)
		_, errRestore := node.engine.Restore(t.Context(), node.repo, inFurther.ID, "/",
			backup.Target{Dir: t.TempDir()}, nil)
		_, errDownload := node.download(inFurther.ID, "/d00/f00000")

		for _, err := range []error{errBackup, errPrune, errVerify, errRestore, errDownload} {
			isClear := errors.Is(err, backup.ErrUnavailable) && strings.Contains(err.Error(), volumeName(0))
			if !isClear || errors.Is(err, backup.ErrCorrupt) {
				t.Errorf("%s: got %v, want the volume named as unavailable", name, err)
			}
		}

		got := w.blobNames(w.Storage, ns, "p")
		if len(report.Damaged) > 0 || !slices.Equal(got, packs) {
			t.Errorf("%s: damaged are %v and the packs %v, want none and %v", name, report.Damaged, got, packs)
		}
		if _, err := node.download(inFirst.ID, "/d00/f00000"); err != nil {
			t.Errorf("%s: a file of the first volume: %v, want it read", name, err)
		}
	}

	further.Resume()
	w.verify()
}

func TestVolumesThatAreLostAreReportedAndHealed(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	cluster := newVolumeCluster(w, disk.Options{})
	w.backup(randomFolder(t, 1, 1))

	further, dir := cluster.extend(), randomFolder(t, 1, 2)
	snap := w.backup(dir)
	if err := os.RemoveAll(filepath.Join(further.Dir, "blobs", volumeName(0))); err != nil {
		t.Fatal(err)
	}

	further.Reopen()
	report, err := w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{}, nil)
	if !errors.Is(err, backup.ErrCorrupt) || !slices.Equal(report.Damaged, []backup.SnapshotID{snap.ID}) {
		t.Errorf("verify: %v with the damaged %v, want only %s damaged", err, report.Damaged, snap.ID)
	}

	if again := w.backup(dir); !healed(again) {
		t.Errorf("the next backup has the warnings %v, want it to heal", again.Warnings)
	}

	assertSameTree(t, dir, w.withoutCache().restore(snap.ID))
}

// The age of a pack comes from the clock of its own storage.
func TestVolumesNeedTheRightTimeForAPrune(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	newVolumeCluster(w, disk.Options{}).extend().Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			rw.Header().Set("Date", time.Now().Add(-time.Hour).UTC().Format(http.TimeFormat))
			next.ServeHTTP(rw, r)
		})
	})

	_, err := w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
	want(t, "a prune", err, backup.ErrClock)
}
