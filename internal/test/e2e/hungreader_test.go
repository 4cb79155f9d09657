package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/backupapi"
	"bcm/internal/test/testenv"
)

// One of three nodes hangs for good in the middle of a part. The others finish the run.
func TestHungReader(t *testing.T) {
	testenv.Long(t, "a reader counts as hung after a minute")
	t.Parallel() // mostly waits

	g := newNASGrid(t)
	g.subtest("a reader of a backup", func() {
		source := g.newSource(1)
		want := g.undividedRoot(source)
		path := g.holdInParts("open", 3, func() string { return g.backup(g.newNASTask(source, 3)) })
		_, others := g.roles(path)

		if got := g.stored.root(g.finishWithout(others[0], path)); got != want {
			t.Errorf("got the root %s, want %s", got, want)
		}
	})

	g.subtest("the own node of a backup", func() {
		source := g.newSource(2)
		want := g.undividedRoot(source)
		path := g.holdInParts("open", 3, func() string { return g.backup(g.newNASTask(source, 3)) })
		own, _ := g.roles(path)

		b := g.finishWithout(own, path)
		got := g.stored.root(b)
		if got != want || b.Node == own.name {
			t.Errorf("got the root %s from %s, want %s from another node", got, b.Node, want)
		}
	})

	g.subtest("a reader of a restore", func() {
		source, target := g.newSource(3), ""
		b := g.waitFor(g.backup(g.newNASTask(source, 1)), "succeeded")
		path := g.holdInParts("create", 3, func() (path string) {
			path, target = g.startRestore(b, source, 3)
			return path
		})

		_, others := g.roles(path)
		g.finishWithout(others[0], path)
		g.wantRestored(path, source, target)

		refused := func(r backupapi.RefusedReader) bool {
			return r.Node == others[0].name && strings.Contains(r.Reason, "does not respond")
		}
		if d := g.division(path); !slices.ContainsFunc(d.Refused, refused) {
			t.Errorf("got %+v, want %s refused because its file system does not respond", d, others[0].name)
		}
	})

	g.subtest("all readers", func() {
		path := g.holdInParts("open", 3, func() string { return g.backup(g.newNASTask(g.newSource(4), 3)) })
		id := strings.TrimPrefix(path, "/v1/backups/")

		g.awaitOutput(`Waits for +on \S+, the file system of \S+ does not respond`, "backup show "+id)
		g.awaitOutput("waiting: on .* does not respond", "backup log "+id)
		g.releaseAll()
		g.waitFor(path, "succeeded")
	})
}

// finishWithout lets one node hang in all operations until the end of the test, and releases the others.
// It waits until the run has succeeded.
func (g *nasGrid) finishWithout(hung *nasClient, path string) shownRun {
	t := g.t
	check(t, hung.mount.SetDelay(time.Hour))
	t.Cleanup(func() { check(t, hung.mount.SetDelay(0)) })

	began := time.Now()
	g.releaseAll()

	g.eventually("the node is given up", func() error {
		var r shownRun
		g.mustCall(http.MethodGet, path, nil, &r)

		d := g.division(path)
		if r.Attempt == 1 && len(d.Refused) == 0 {
			return fmt.Errorf("got %+v", d)
		}
		return nil
	})

	r := g.waitFor(path, "succeeded")
	g.t.Logf("succeeded in attempt %d after %v", r.Attempt, time.Since(began).Round(time.Second))

	return r
}
