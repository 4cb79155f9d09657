package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"bcm/api/backupapi"
	"bcm/cmd/bcm/bcmtest"
)

// faultScene is a divided backup that waits for a fault.
type faultScene struct {
	*nasGrid
	source string
	own    *nasClient // the node that joins the parts
	reader *nasClient // one of the others
}

// dividedFault is a fault during a divided backup.
type dividedFault struct {
	name  string
	quick bool // also in the default run
	early bool // it happens before the parts are made; otherwise each reader is in the middle of one

	// happen causes the fault. The function that it returns, if any, ends the fault after the backup
	// has ended.
	happen func(s *faultScene) (repair func())

	lost    bool // the cluster must give up the reader, and repeat its part
	refused bool // the reader must notice that it has other files
	mayFail bool
	moves   bool // the backup must start again on another node
}

var dividedFaults = []dividedFault{
	{
		name: "a reader is killed",
		lost: true,
		happen: func(s *faultScene) func() {
			s.reader.kill()
			return s.reader.start
		},
	},
	{
		name:  "a reader is stopped",
		quick: true,
		lost:  true,
		happen: func(s *faultScene) func() {
			s.reader.signal(syscall.SIGSTOP)
			return func() { s.reader.signal(syscall.SIGCONT) }
		},
	},
	{
		name: "a reader is cut off",
		lost: true,
		happen: func(s *faultScene) func() {
			s.reader.setInterface("down")
			return func() { s.reader.setInterface("up") }
		},
	},
	{
		name:    "a reader loses its mount",
		refused: true,
		happen: func(s *faultScene) func() {
			s.reader.unmount()
			return func() { s.reader.mountFolder(s.share) }
		},
	},
	{
		name:    "a reader gets an empty source",
		refused: true,
		happen: func(s *faultScene) func() {
			other := s.t.TempDir()
			check(s.t, os.Mkdir(filepath.Join(other, s.source), 0o755))

			return s.reader.cover(other)
		},
	},
	{
		name:    "a reader has an empty mount point from the start",
		early:   true,
		refused: true,
		happen: func(s *faultScene) func() {
			s.reader.unmount()
			return func() { s.reader.mountFolder(s.share) }
		},
	},
	{
		name:    "a reader has a copy with fewer files from the start",
		quick:   true,
		early:   true,
		refused: true,
		happen:  func(s *faultScene) func() { return s.reader.cover(s.smallerCopy()) },
	},
	{
		name:    "a reader gets a copy with fewer files",
		refused: true,
		happen: func(s *faultScene) func() {
			s.reader.mountFolder(s.smallerCopy())
			return func() { s.reader.mountFolder(s.share) }
		},
	},
	{
		name:    "a copy is mounted over the source of a reader",
		refused: true,
		happen:  func(s *faultScene) func() { return s.reader.cover(s.smallerCopy()) },
	},
	{
		name:  "the joining node is killed and restarted",
		quick: true,
		happen: func(s *faultScene) func() {
			s.own.kill()
			s.own.start()

			return nil
		},
	},
	{
		name:  "the joining node is killed",
		moves: true,
		happen: func(s *faultScene) func() {
			s.own.kill()
			return s.own.start
		},
	},
	{
		name:  "the joining node is stopped",
		moves: true,
		happen: func(s *faultScene) func() {
			s.own.signal(syscall.SIGSTOP)
			return func() { s.own.signal(syscall.SIGCONT) }
		},
	},
	{
		name:    "the joining node loses its mount",
		mayFail: true,
		happen: func(s *faultScene) func() {
			s.own.unmount()
			return func() { s.own.mountFolder(s.share) }
		},
	},
	{
		name:  "the leader is killed",
		quick: true,
		happen: func(s *faultScene) func() {
			leader := s.leader()
			s.kill(leader)

			return func() {
				s.restart(leader)
				s.sameDigests() // a restarted manager may lag
			}
		},
	},
	{
		name: "the storage is away for a minute",
		happen: func(s *faultScene) func() {
			s.kill("storage-1")
			s.releaseAll()
			<-time.After(time.Minute)
			s.restart("storage-1")

			return nil
		},
	},
}

// smallerCopy returns a folder like the share, whose source lacks a few files in each folder.
func (s *faultScene) smallerCopy() string {
	other := s.t.TempDir()
	if out, err := output(exec.Command("cp", "-a", s.onDisk(s.source), other)); err != nil {
		s.t.Fatalf("cp: %v: %s", err, out)
	}

	paths, err := filepath.Glob(filepath.Join(other, s.source, "*", "*", "file-*7.dat"))
	if err != nil || len(paths) == 0 {
		s.t.Fatalf("got %v and no files to remove, want some", err)
	}

	for _, path := range paths {
		check(s.t, os.Remove(path))
	}

	return other
}

// testDividedFault causes a fault during a backup. The seed chooses the data, the moment and the
// reader. With an odd seed, the task has an earlier backup of other data.
func testDividedFault(g *nasGrid, f dividedFault, seed uint64) {
	dice := rand.New(rand.NewPCG(seed, 0))
	s := &faultScene{nasGrid: g, source: g.newSource(seed + 1000)}
	task := g.newNASTask(s.source, 3)
	if f.moves { // no node can prove the share of a first backup, or one whose files have all changed
		g.mustRun("task", "update", task, "--node", "reader-1", "--node", "reader-2", "--node", "reader-3")
	}

	if seed%2 == 1 {
		g.waitFor(g.backup(task), "succeeded")
		g.fillSource(s.source, seed+2000)
	}

	path, resume := pauseBackup(g, task, f.early, 1+dice.IntN(filesPerFolder/2))
	own, others := g.roles(path)
	s.own, s.reader = own, others[dice.IntN(len(others))]

	repair := f.happen(s)
	resume()

	// The other readers still hang, so they can't take over the part before its reader has noticed.
	if f.refused {
		s.reader.release()
		awaitRefusal(g, path, s.reader)
	}

	g.releaseAll()

	b := g.waitFor(path, "succeeded", "failed")
	d := g.division(path)
	g.t.Logf("%s in attempt %d %s; repeated: %v; refused: %v", b.Status, b.Attempt, b.Error, d.Repeated, d.Refused)

	if repair != nil {
		repair()
	}

	g.awaitClients()
	if f.lost {
		wantRepeatedPart(g, path, s.reader)
	}

	wantRightBackups(s, b, f.mayFail)
}

// wantRightBackups checks a backup that has ended, and the next one of its task.
func wantRightBackups(s *faultScene, b shownRun, mayFail bool) {
	g := s.nasGrid

	var roots []string
	switch {
	case b.Status == "succeeded":
		g.endedDivision("/v1/backups/" + b.ID)
		roots = append(roots, g.stored.root(b))

		// A later backup would store missing data again, so the restore comes first.
		restore, target := g.startRestore(b, s.source, 1)
		g.wantRestored(restore, s.source, target)
	case !mayFail || b.Error == "":
		g.t.Fatalf("the backup has failed with %q, want success", b.Error)
	}

	next := g.backup(b.Task)
	roots = append(roots, g.stored.root(g.waitFor(next, "succeeded")))
	g.endedDivision(next)

	want := g.undividedRoot(s.source)
	if slices.ContainsFunc(roots, func(root string) bool { return root != want }) {
		g.t.Errorf("this backup and the next one have the roots %v, want %s", roots, want)
	}
}

// pauseBackup starts a backup whose readers hang after some files, and returns its API path. If early
// is set, the backup first waits in its pre command until resume is called.
func pauseBackup(g *nasGrid, task string, early bool, files int) (path string, resume func()) {
	if !early {
		return g.holdInParts("open", files, func() string { return g.backup(task) }), func() {}
	}

	g.holdAll("open", files)
	paused := bcmtest.WriteFile(g.t, filepath.Join(g.t.TempDir(), "paused"), "")
	g.mustCall(http.MethodPatch, "/v1/tasks/"+task, object{
		"pre": []string{"sh", "-c", `while [ -e "$0" ]; do sleep 0.1; done`, paused},
	}, nil)

	path = g.backup(task)
	g.waitFor(path, "running")

	return path, func() { check(g.t, os.Remove(paused)) }
}

// awaitRefusal waits until a run tells that a reader has other files.
func awaitRefusal(g *nasGrid, path string, reader *nasClient) {
	refused := func(r backupapi.RefusedReader) bool {
		return r.Node == reader.name && strings.Contains(r.Reason, "does not see the same files")
	}

	g.eventually(reader.name+" is refused", func() error {
		if d := g.division(path); !slices.ContainsFunc(d.Refused, refused) {
			return fmt.Errorf("got %+v", d)
		}

		return nil
	})
}

// wantRepeatedPart checks that a run tells why it has repeated a part of a reader.
func wantRepeatedPart(g *nasGrid, path string, reader *nasClient) {
	g.t.Helper()

	repeated := func(p backupapi.RepeatedPart) bool { return p.Node == reader.name && p.Reason != "" }
	if d := g.endedDivision(path); !slices.ContainsFunc(d.Repeated, repeated) {
		g.t.Errorf("got %+v, want a repeated part of %s", d, reader.name)
	}
}

// testRestoreReaderKilled kills a reader while it writes files.
func testRestoreReaderKilled(g *nasGrid, seed uint64) {
	dice := rand.New(rand.NewPCG(seed, 0))
	source := g.newSource(seed + 3000)
	b := g.waitFor(g.backup(g.newNASTask(source, 1)), "succeeded")

	var target string
	path := g.holdInParts("create", 8+dice.IntN(filesPerFolder/2), func() (path string) {
		path, target = g.startRestore(b, source, 3)
		return path
	})

	_, others := g.roles(path)
	reader := others[dice.IntN(len(others))]
	reader.kill()
	g.releaseAll()

	g.wantRestored(path, source, target)
	wantRepeatedPart(g, path, reader)

	reader.start()
	g.awaitClients()
}
