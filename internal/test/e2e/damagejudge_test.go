package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/blob/filesystem"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/snapshotfs"

	"bcm/cmd/bcm/bcmtest"
	"bcm/pki"
)

// judgedBackup is a backup with the description of its source at that time.
type judgedBackup struct {
	shownRun
	source      []string
	mustRestore bool
}

func (r shownRun) good() bool { return r.Status == "succeeded" || r.Status == "warning" }

// awaitEnd waits until a backup or job has ended.
func (g *testGrid) awaitEnd(path string) shownRun {
	g.t.Helper()

	return g.waitFor(path, "succeeded", "warning", "failed")
}

// backUp adds a file to the source, and backs it up.
func (c *damageCase) backUp(g *testGrid) *judgedBackup {
	name := pki.NewID()
	bcmtest.WriteFile(g.t, filepath.Join(c.source, name), strings.Repeat(name, 100))

	b := &judgedBackup{source: describe(g.t, c.source), shownRun: g.awaitEnd(g.backup(c.name))}
	if b.good() {
		b.mustRestore = true
		c.backups = append(c.backups, b)
	}

	return b
}

func (c *damageCase) mustBackUp(g *testGrid) {
	g.t.Helper()

	if b := c.backUp(g); !b.good() {
		g.t.Fatalf("the backup is %s, want success: %s", b.Status, b.Error)
	}
}

// restore returns an error if the restore fails. It fails the test if the restored files are wrong.
func (b *judgedBackup) restore(g *testGrid) error {
	target := filepath.Join(g.t.TempDir(), "target")
	request := object{"path": "/", "node": "backup-1", "target": target}

	var job shownRun
	if err := g.call(http.MethodPost, "/v1/backups/"+b.ID+"/restore", request, &job); err != nil {
		return err
	}
	if job = g.awaitEnd("/v1/restores/" + job.ID); job.Status != "succeeded" {
		return fmt.Errorf("the restore is %s: %s", job.Status, job.Error)
	}

	if got := describe(g.t, target); !slices.Equal(got, b.source) {
		g.t.Errorf("got the files %q, want %q", got, b.source)
	}

	return nil
}

// protection returns the status of the client, and the reason.
func (c *damageCase) protection(g *testGrid) (status, reason string) {
	var list struct {
		Items []struct{ Status, Reason string }
	}
	g.mustCall(http.MethodGet, "/v1/protection?q="+c.name, nil, &list)

	return list.Items[0].Status, list.Items[0].Reason
}

// judge checks the promises to users.
func (c *damageCase) judge(g *testGrid) {
	if c.heals() {
		c.awaitHealing(g)
	}

	status, _ := c.protection(g) // before a restore tells the grid about the damage
	for i, b := range c.backups {
		newest := i == len(c.backups)-1
		if !b.mustRestore && !(newest && status == "protected") {
			continue
		}

		if err := b.restore(g); err != nil {
			g.t.Errorf("backup %d of %d, while the client is %s: %v", i+1, len(c.backups), status, err)
		}
	}

	// The next backup is sound, or names the way out.
	b := c.backUp(g)
	switch {
	case b.good():
		check(g.t, b.restore(g))
	case c.heals() || !strings.Contains(b.Error, "--new-repository"):
		g.t.Errorf("the next backup is %s: %s", b.Status, b.Error)
	}
}

// awaitHealing waits until the blob is back, and the client protected.
func (c *damageCase) awaitHealing(g *testGrid) {
	defer func() {
		if g.t.Failed() {
			jobs, _ := g.within(g.t).run("job", "list", "--repository", c.name)
			g.t.Logf("the jobs of the repository:\n%s", jobs)
		}
	}()

	g.eventually("the damage is healed", func() error {
		replaced := c.kind.name == "maintenance" || c.kind.name == "description"
		if !replaced && !bytes.Equal(c.storage.blobs(g.t, c.namespace)[c.blob], c.content) {
			return errors.New(c.blob + " is not back")
		}
		if status, reason := c.protection(g); status != "protected" {
			return fmt.Errorf("the client is %s: %s", status, reason)
		}

		return nil
	})
}

// readableSnapshots returns the snapshots that kopia's library reads wholly from some blobs.
func readableSnapshots(t *testing.T, blobs map[string][]byte, password string) (ids []string) {
	dir, ctx := t.TempDir(), t.Context()
	bcmtest.WriteFile(t, filepath.Join(dir, ".shards"), `{"default": []}`)
	for name, data := range blobs {
		check(t, os.WriteFile(filepath.Join(dir, name+".f"), data, 0o600))
	}

	storage, err := filesystem.New(ctx, &filesystem.Options{Path: dir}, false)
	check(t, err)

	config := filepath.Join(t.TempDir(), "config")
	if repo.Connect(ctx, config, storage, password, nil) != nil {
		return nil
	}

	r, err := repo.Open(ctx, config, password, nil)
	check(t, err)
	defer r.Close(ctx)

	all, _ := snapshot.ListSnapshotManifests(ctx, r, nil, nil) // none if it fails
	for _, id := range all {
		m, err := snapshot.LoadSnapshot(ctx, r, id)
		check(t, err)

		root, err := snapshotfs.SnapshotRoot(r, m)
		if err == nil && readWholly(ctx, root) == nil {
			ids = append(ids, string(id))
		}
	}

	return ids
}

func readWholly(ctx context.Context, entry fs.Entry) error {
	switch e := entry.(type) {
	case fs.Directory:
		return fs.IterateEntries(ctx, e, readWholly)
	case fs.File:
		r, err := e.Open(ctx)
		if err != nil {
			return err
		}
		defer r.Close()

		_, err = io.Copy(io.Discard, r)

		return err
	}

	return nil
}
