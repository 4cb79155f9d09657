package kopia

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/partstest"
	"bcm/agent/storage"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// dividedIsLong is why most tests of divided backups are not part of the quick run.
const dividedIsLong = "opens a repository on several nodes"

// dividedEnv is a repository with an engine on each of the nodes n1, n2 and so on. n1 divides backups.
type dividedEnv struct {
	*testEnv
	nodes   []string
	readers map[string]*testEnv
	hooks   map[string]*atomic.Pointer[func()] // called while a node reads
	stops   map[string]chan struct{}           // receive when a node has been asked to stop

	source  fsm.Source
	sources map[string]fsm.Source // of the nodes that see the source at other paths
	options backup.BackupOptions
	auto    bool
	read    partstest.Read // readPart, unless a test replaces it

	// Of the last backup:
	parts  *partstest.Parts
	reason string
	events []backup.Event
}

func newDividedEnv(t *testing.T, nodes int, opt Options, paths ...string) *dividedEnv {
	t.Helper()
	return newDividedEnvOn(t, startDisk(t), nodes, opt, paths...)
}

func newDividedEnvOn(t *testing.T, s *storagetest.Storage, nodes int, opt Options, paths ...string) *dividedEnv {
	t.Helper()
	if opt.Division.SplitAfter == 0 {
		opt.Division.SplitAfter = time.Hour
	}

	d := &dividedEnv{
		testEnv: newRepositoryOn(t, s, opt),
		readers: map[string]*testEnv{},
		hooks:   map[string]*atomic.Pointer[func()]{},
		stops:   map[string]chan struct{}{},
		source:  fsm.Source{Paths: paths},
		sources: map[string]fsm.Source{},
		options: backup.BackupOptions{Client: "c1", Task: "t1"},
	}

	for i := range nodes {
		node, hook := fmt.Sprint("n", i+1), &atomic.Pointer[func()]{}
		opt.testHook = func() {
			if call := hook.Load(); call != nil {
				(*call)()
			}
		}

		stops := make(chan struct{}, fsm.MaxParts)
		opt.stopHook = func() { stops <- struct{}{} }
		d.stops[node] = stops

		d.Allow(node, ns, storage.Read|storage.Write)
		reader := d.withOptions(opt)
		reader.repo.HTTP = d.Client(node)
		d.nodes = append(d.nodes, node)
		d.readers[node], d.hooks[node] = reader, hook
	}

	d.testEnv, d.read = d.readers["n1"], d.readPart
	return d
}

// seesAt makes a node find the source at another path.
func (d *dividedEnv) seesAt(node, path string) {
	s := d.source
	s.Paths, s.As = []string{path}, d.source.Origins()
	d.sources[node] = s
}

// whileReading sets a function that a node calls for each folder, file and block.
func (d *dividedEnv) whileReading(node string, call func()) { d.hooks[node].Store(&call) }

func (d *dividedEnv) readPart(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
	s, ok := d.sources[node]
	if !ok {
		s = d.source
	}

	reader := d.readers[node]
	return reader.engine.BackupPart(ctx, reader.repo, s, p, d.options, nil)
}

// tryDivided makes a backup with all nodes as readers.
func (d *dividedEnv) tryDivided(ctx context.Context) (backup.Snapshot, error) {
	d.options.Fence.Index++
	d.options.Run = fmt.Sprint("run", d.options.Fence.Index)
	d.parts, d.events = partstest.New(d.nodes, d.read), nil
	defer d.parts.Close()

	o := d.options
	o.Division = &backup.Division{
		Readers: len(d.nodes),
		Auto:    d.auto,
		Parts:   d.parts,
		Explain: func(reason string) { d.reason = reason },
	}

	return d.engine.Backup(ctx, d.repo, d.source, o, func(e backup.Event) { d.events = append(d.events, e) })
}

// divided makes a backup that must succeed, be divided, and leave no incomplete snapshot.
func (d *dividedEnv) divided() backup.Snapshot {
	d.t.Helper()
	snap, err := d.tryDivided(d.t.Context())
	noError(d.t, err)

	if got := len(d.parts.Added()); got < 2 {
		d.t.Fatalf("got %d parts because %s, want several", got, d.reason)
	}
	if got := d.incomplete(); got > 0 {
		all := d.list(backup.Filter{Task: d.options.Task, Incomplete: true})
		d.t.Errorf("got %d incomplete snapshots, want none: %+v", got, all)
	}

	return snap
}

func (d *dividedEnv) incomplete() int {
	all := d.list(backup.Filter{Task: d.options.Task, Incomplete: true})
	return len(slices.DeleteFunc(all, func(s backup.Snapshot) bool { return !s.Incomplete }))
}

// undivided makes a backup of the source as another task.
func (d *dividedEnv) undivided() backup.Snapshot {
	d.t.Helper()
	snap, err := d.engine.Backup(d.t.Context(), d.repo, d.source, backup.BackupOptions{Task: "undivided"}, nil)
	noError(d.t, err)

	return snap
}

func (d *dividedEnv) rootID(id backup.SnapshotID) (root object.ID) {
	d.write(func(ctx context.Context, w repo.RepositoryWriter) error {
		m, err := manifests.LoadComplete(ctx, w, id)
		noError(d.t, err)

		root = m.RootObjectID()
		return nil
	})

	return root
}

// wantAsUndivided checks that a snapshot has the root and the warnings of an undivided backup, which
// it returns.
func (d *dividedEnv) wantAsUndivided(got backup.Snapshot) backup.Snapshot {
	d.t.Helper()
	want := d.undivided()

	if d.rootID(got.ID) != d.rootID(want.ID) {
		d.t.Errorf("got the root %v with %d files, want %v with %d; results: %s",
			d.rootID(got.ID), got.Files, d.rootID(want.ID), want.Files, d.failures())
	}
	if !slices.Equal(got.Warnings, want.Warnings) {
		d.t.Errorf("got the warnings %v, want %v", got.Warnings, want.Warnings)
	}

	return want
}

// failures returns the failures of the parts.
func (d *dividedEnv) failures() (all string) {
	for _, r := range d.parts.Results() {
		if r.Failure != "" {
			all += fmt.Sprintf("part %d on %s: %s\n", r.Number, r.Node, r.Failure)
		}
	}

	return all
}

// filesOfParts returns how many files the parts have counted.
func (d *dividedEnv) filesOfParts() (files int64) {
	for _, r := range d.parts.Results() {
		files += r.Files
	}
	return files
}

// repeatedFor returns the parts whose reason contains a text.
func (d *dividedEnv) repeatedFor(text string) []backup.Part {
	return slices.DeleteFunc(d.parts.Added(), func(p backup.Part) bool { return !strings.Contains(p.Reason, text) })
}

func wantNote(t *testing.T, snap backup.Snapshot, text string) {
	t.Helper()
	if got := strings.Join(snap.Notes, "\n"); !strings.Contains(got, text) {
		t.Errorf("got the notes %q, want one with %q", got, text)
	}
}

// gridOfFiles returns a new folder with the folders d0, d1 and so on, each with the files f00, f01
// and so on.
func gridOfFiles(t *testing.T, folders, files int) string {
	t.Helper()
	dir, all := t.TempDir(), map[string]string{}
	for i := range folders * files {
		name := fmt.Sprintf("d%d/f%02d", i/files, i%files)
		all[name] = name
	}

	writeFiles(t, dir, all)
	return dir
}
