package e2e

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/blob/filesystem"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"

	"bcm/cmd/bcm/bcmtest"
)

// storedRepository reads the only repository of a grid from the files of storage-1, with kopia's
// library. It shows what the API doesn't: the IDs of objects, and incomplete snapshots.
type storedRepository struct {
	grid  *testGrid
	blobs string // the storage's directory of the repository
	plain string // the same files in kopia's format
	repo  repo.Repository
}

// repositoryPasswords returns the passwords of all repositories by their IDs.
func (g *testGrid) repositoryPasswords() map[string]string {
	dir := g.t.TempDir()
	passphrase := bcmtest.WriteFile(g.t, filepath.Join(dir, "passphrase"), "four words make sense\n")
	kit := filepath.Join(dir, "kit")
	g.mustRun("operator", "recovery-kit", "--passphrase-file", passphrase, kit)

	passwords := make(map[string]string)
	table := g.mustRun("manager", "repository-passwords", "--kit", kit, "--passphrase-file", passphrase)
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) == 3 && fields[1] != "ID" { // name, ID and password
			passwords[fields[1]] = fields[2]
		}
	}

	return passwords
}

func openStoredRepository(g *testGrid) *storedRepository {
	t, dir := g.t, g.t.TempDir()

	var id, password string
	for id, password = range g.repositoryPasswords() {
		break
	}

	r := &storedRepository{
		grid:  g,
		blobs: filepath.Join(g.dir, "storage-1", "storage", "blobs", id),
		plain: t.TempDir(),
	}
	bcmtest.WriteFile(t, filepath.Join(r.plain, ".shards"), `{"default": []}`)
	r.copyBlobs()

	storage, err := filesystem.New(t.Context(), &filesystem.Options{Path: r.plain}, false)
	check(t, err)

	config := filepath.Join(dir, "config")
	check(t, repo.Connect(t.Context(), config, storage, password, nil))
	r.repo, err = repo.Open(t.Context(), config, password, nil)
	check(t, err)
	t.Cleanup(func() { check(t, r.repo.Close(context.Background())) })

	return r
}

// files returns the paths of the storage's files whose names match a pattern.
func (r *storedRepository) files(pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(r.blobs, "*", pattern))
	check(r.grid.t, err)

	return paths
}

// copyBlobs copies the new files of the storage without their headers.
func (r *storedRepository) copyBlobs() {
	for _, path := range r.files("*") {
		to := filepath.Join(r.plain, filepath.Base(path)+".f")
		if _, err := os.Stat(to); err == nil {
			continue
		}

		data, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) { // a writer has ended its session
			continue
		}

		check(r.grid.t, err)
		check(r.grid.t, os.WriteFile(to, data[blobHeaderBytes:], 0o600))
	}
}

// snapshots returns all snapshots of a task, including incomplete ones.
func (r *storedRepository) snapshots(task string) map[manifest.ID]*snapshot.Manifest {
	t := r.grid.t
	r.copyBlobs()
	check(t, r.repo.Refresh(t.Context()))

	ids, err := snapshot.ListSnapshotManifests(t.Context(), r.repo, nil, map[string]string{snapshot.PathLabel: task})
	check(t, err)

	all := make(map[manifest.ID]*snapshot.Manifest)
	for _, id := range ids {
		all[id], err = snapshot.LoadSnapshot(t.Context(), r.repo, id)
		check(t, err)
	}

	return all
}

// root returns the object ID of the root of a backup. It fails the test if the backup's task has
// incomplete snapshots, such as those of parts.
func (r *storedRepository) root(b shownRun) string {
	t := r.grid.t
	t.Helper()

	all := r.snapshots(b.Task)
	for id, m := range all {
		if m.IncompleteReason != "" {
			t.Errorf("got the incomplete snapshot %s (%s, tags %v), want none", id, m.IncompleteReason, m.Tags)
		}
	}

	m := all[manifest.ID(b.Snapshot)]
	if m == nil {
		t.Fatalf("got %d snapshots of %s, want %q among them", len(all), b.Task, b.Snapshot)
	}

	return m.RootObjectID().String()
}
