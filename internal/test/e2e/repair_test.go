package e2e

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// copiedClient is a client with a task of the same name, and a backup.
type copiedClient struct {
	name, source, namespace string
	backup                  shownRun
	storages                []string // the primary first
}

func (g *testGrid) newCopiedClient(name string, copies int) copiedClient {
	c := copiedClient{name: name, source: g.t.TempDir()}
	makeTree(g.t, c.source, 40, 1)
	g.mustRun("client", "add", name, "--copies", fmt.Sprint(copies))
	g.mustRun("task", "add", name, "--client", name, "--path", c.source, "--max-age", "24h")
	c.backup = g.waitFor(g.backup(name), "succeeded")
	if copies > 1 {
		g.awaitCopies(name, "storage-1", "storage-2")
	}

	var r struct {
		ID       string
		Storages []string
	}
	g.mustCall(http.MethodGet, "/v1/repositories/"+name, nil, &r)
	c.namespace, c.storages = r.ID, r.Storages

	return c
}

func (g *testGrid) diskOf(storage string) diskPlace {
	return diskPlace(filepath.Join(g.dir, storage, "storage", "blobs"))
}

// changePack changes a byte of a data pack on a storage, at a share of its size.
func (c copiedClient) changePack(g *testGrid, storage string, percent int) {
	disk := g.diskOf(storage)
	name := filepath.Base(disk.files(g.t, c.namespace, "p*")[0])
	content := disk.blobs(g.t, c.namespace)[name]
	content[100+len(content)*percent/100] ^= 1
	disk.overwrite(g.t, c.namespace, name, content)
}

func (c copiedClient) awaitEqualCopies(g *testGrid) {
	g.t.Helper()
	g.eventually("the copies of "+c.name+" are equal", func() error {
		a, b := g.diskOf("storage-1").blobs(g.t, c.namespace), g.diskOf("storage-2").blobs(g.t, c.namespace)
		if !maps.EqualFunc(a, b, bytes.Equal) {
			return fmt.Errorf("got %v and %v", slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b)))
		}
		return nil
	})
}

func TestRepair(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers", "1", "--sesam", "0")

	t.Run("a pack is damaged in different places", func(t *testing.T) {
		g := g.within(t)
		c := g.newCopiedClient("apart", 2)
		c.changePack(g, "storage-1", 0)
		c.changePack(g, "storage-2", 80)

		g.mustRun("storage", "repository", "repair", c.name)
		c.awaitEqualCopies(g)
		g.restoreEqual(c.backup, c.source)
	})

	t.Run("a copy heals a pack", func(t *testing.T) {
		g := g.within(t)
		c := g.newCopiedClient("healed", 2)
		for _, storage := range c.storages {
			c.changePack(g, storage, 50)
			g.wantOutput(true, "storage repository repair "+c.name, "1 blob fetched")
		}
	})

	t.Run("all indexes are lost", func(t *testing.T) {
		g := g.within(t)
		c := g.newCopiedClient("unindexed", 1)
		for _, file := range g.diskOf(c.storages[0]).files(t, c.namespace, "x*") {
			check(t, os.Remove(file))
		}

		g.mustRun("storage", "repository", "repair", c.name)
		g.restoreEqual(c.backup, c.source)
	})

	t.Run("the only manifests are lost", func(t *testing.T) {
		g := g.within(t)
		c := g.newCopiedClient("single", 1)
		for _, file := range g.diskOf(c.storages[0]).files(t, c.namespace, "q*") {
			check(t, os.Remove(file))
		}

		g.mustRun("backup", "pin", c.backup.ID)
		g.awaitExit(1, "(?s)damaged: backup "+c.backup.ID+".*is pinned",
			"storage", "repository", "repair", c.name, "--yes")

		g.mustRun("backup", "unpin", c.backup.ID)
		g.mustRun("storage", "repository", "repair", c.name, "--yes")
		g.awaitOutput("given up", "backup list --client "+c.name)
		g.restoreEqual(g.waitFor(g.backup(c.name), "succeeded", "warning"), c.source)
	})

	t.Run("the manifest of a backup in the bin is lost", func(t *testing.T) {
		g := g.within(t)
		c := g.newCopiedClient("binned", 1)
		g.mustRun("backup", "remove", c.backup.ID, "--yes")
		for _, file := range g.diskOf(c.storages[0]).files(t, c.namespace, "q*") {
			check(t, os.Remove(file))
		}

		g.awaitExit(0, "but the backups that were given up", "storage", "repository", "repair", c.name, "--yes")
		g.awaitOutput("Status +given up", "backup show "+c.backup.ID)
	})

	t.Run("a merged list is lost beside a pin", func(t *testing.T) {
		g := g.within(t)
		c := g.newCopiedClient("merged", 1)
		g.mustRun("backup", "pin", c.backup.ID)
		for range 18 { // kopia merges 16 lists
			g.waitFor(g.backup(c.name), "succeeded")
		}

		lists := g.diskOf(c.storages[0]).files(t, c.namespace, "q*")
		size := func(file string) int64 {
			info, err := os.Stat(file)
			check(t, err)
			return info.Size()
		}

		slices.SortFunc(lists, func(a, b string) int { return cmp.Compare(size(b), size(a)) })
		check(t, os.Remove(lists[0]))

		g.awaitExit(0, "all copies and backups are intact", "storage", "repository", "repair", c.name, "--yes")
		g.restoreEqual(c.backup, c.source)
	})

	t.Run("a pack is damaged in one place", func(t *testing.T) {
		g := g.within(t)
		c := g.newCopiedClient("alike", 2)
		c.changePack(g, "storage-1", 50)
		c.changePack(g, "storage-2", 50)

		g.awaitExit(3, "(?s)damaged: backup "+c.backup.ID+".*nothing was given up",
			"storage", "repository", "repair", c.name)
		if text := g.alert("backups_damaged"); !strings.HasSuffix(text, "bcm storage repository repair "+c.name) {
			t.Errorf("got the alert %q, want it to advise a repair", text)
		}

		g.awaitNoAlerts("storage_damaged")
		g.mustRun("storage", "repository", "repair", c.name, "--yes")
		g.awaitOutput("given up", "backup list --client "+c.name)
		if status, reason := (&damageCase{name: c.name}).protection(g); status != "unprotected" {
			t.Errorf("got %s (%s) with only a backup that was given up", status, reason)
		}

		for _, prefix := range []string{"backups_", "storage_damaged", "copy_"} {
			g.awaitNoAlerts(prefix)
		}

		g.restoreEqual(g.waitFor(g.backup(c.name), "succeeded", "warning"), c.source)
		c.awaitEqualCopies(g)

		g.wantOutput(true, "storage repository repair "+c.name, "all copies and backups are intact")
		g.restoreEqual(c.backup, c.source)
	})
}
