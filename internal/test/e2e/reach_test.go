package e2e

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/api/resttest"
	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/internal/test/testenv"
)

// newSwappedScene returns a scene in which storage-9 has replaced storage-1 as the primary. Both have b1.
func newSwappedScene(t *testing.T) *scene {
	s := newScene(t, listedFiles{count: 1})
	s.Tick(time.Minute)
	resttest.TwoStorages(t, s.Env, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{}})
	for _, id := range []string{"n2", "s9"} {
		resttest.ReportUsage(t, s.Env, id, fsm.UsageReport{Bytes: 100})
	}

	r, _ := s.Current().Repositories.Get("r1")
	s.Must(t, "plan:copy", &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: "s9"})
	s.Tick(time.Minute)

	return s
}

func (s *scene) prune() {
	s.Must(s.t, "plan:maintain", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "r1"})
	s.Must(s.t, "plan:place", &command.AssignJob{ID: "prune", From: fsm.Queued, Node: "n1"})
	s.Must(s.t, "node:n1", &command.FinishJob{ID: "prune", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
}

func (s *scene) backUpToStorage9() {
	s.Must(s.t, "user:admin", &command.CreateBackup{ID: "newer", Task: "t1"})
	s.Must(s.t, "plan:place", &command.AssignBackup{
		ID:       "newer",
		From:     fsm.Queued,
		Node:     "n1",
		Storages: []string{"s9"},
	})

	out := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-newer", Stats: fsm.Stats{Files: 20}}
	s.Must(s.t, "node:n1", &command.StartBackup{ID: "newer", Attempt: 1},
		&command.FinishBackup{ID: "newer", Attempt: 1, Outcome: out})
}

func TestAllPlacesAgreeOnTheReplicasOfABackup(t *testing.T) {
	const restore = "restore --wait=false --node n1 --target /srv/restored "
	const remove = "node remove storage-9 --force --yes"

	type answer struct {
		line string
		code int
		says []string
	}

	for name, c := range map[string]struct {
		prepare func(*scene)
		answers []answer
	}{
		"behind by a prune": {(*scene).prune, []answer{
			{restore + "c1", 0, []string{"(b1)"}},
			{"alert list", 3, []string{"Backups have one copy fewer"}},
			{"protection list", 3, []string{"1/2"}},
			{"node impact storage-9 --json", 0, []string{`"only_copies": []`}},
			{"node remove storage-9 --yes", 0, nil},
			{restore + "c1", 0, []string{"(b1)"}},
		}},
		"behind by a backup": {(*scene).backUpToStorage9, []answer{
			{restore + "c1", 2, []string{"b1   of", "the newest that can be read now", "waits for storage-9"}},
			{restore + "files --at 2099-01-01", 2, []string{"b1   of", "newer   of"}},
			{restore + "b1", 0, []string{"(b1)"}},
			{"backup " + restore + "files --json", 0, []string{`"backup": "newer"`, "backup b1 from"}},
			{"alert list", 3, []string{"The newest backups of c1 are only on storage-9"}},
			{"protection list --json", 3, []string{"can be restored now"}},
			{"node remove storage-9 --yes", 1, []string{"only complete copy"}},
			{remove, 0, []string{"1 of 2 backups only here"}},
			{restore + "files --at 2099-01-01", 0, []string{"(b1)", "passing over backup newer"}},
		}},
		"recovered": {func(s *scene) {
			s.prune()
			s.Must(s.t, "user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
		}, []answer{
			{restore + "c1", 0, []string{"(b1)"}},
			{"alert list", 3, []string{"one copy fewer", "bcm node remove storage-9 --force"}},
			{"node remove storage-9 --yes", 1, []string{"only complete copy"}},
			{remove, 0, []string{"only data that the cluster does not list"}},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSwappedScene(t)
			c.prepare(s)
			s.Must(t, "plan:fail", &command.MarkNode{ID: "s9", From: fsm.Online, To: fsm.Offline})

			for _, want := range c.answers {
				got := s.run(want.line)
				if got.Code != want.code {
					t.Errorf("bcm %s: got %+v, want the exit code %d", want.line, got, want.code)
				}
				for _, text := range want.says {
					s.wantIn(got.Out+got.Err, text, true)
				}
			}
		})
	}
}

// slowListing is a repository whose snapshots can be listed only when the primary counts as offline.
type slowListing struct {
	listedFiles
	s *scene
}

func (f slowListing) Snapshots(context.Context, backend.Stored) ([]backend.Snapshot, error) {
	f.s.Must(f.s.t, "plan:fail", &command.MarkNode{ID: "s9", From: fsm.Online, To: fsm.Offline})
	b, _ := f.s.Current().Backups.Get("newer")

	snapshot := backend.Snapshot{ID: b.Snapshot, Task: "files", Backup: b.ID}
	snapshot.StartedAt = b.StartedAt.Time()

	return []backend.Snapshot{snapshot}, nil
}

// The recovered state lists a backup, but was saved before the other disk fetched it.
func TestRestoreOffersWhatADiskHasFetchedLater(t *testing.T) {
	s := newSwappedScene(t)
	s.backUpToStorage9()
	s.Must(t, "user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
	s.API.Files = slowListing{s: s}

	got := s.run("restore c1 --wait=false --node n1 --target /srv/restored")
	s.wantIn(got.Err, "the newest that can be read now", true)
	s.wantIn(got.Err, "bcm storage repository restore c1 snap-newer", true)

	s.run("storage repository restore c1 snap-newer --wait=false --node n1 --target /srv/restored")
	r, _ := s.Current().Repositories.Get("r1")
	var sources []string
	for j := range s.Current().Jobs.By("open", r.ID) {
		if j.Snapshot == "snap-newer" {
			sources = dispatch.StoragesForJob(s.Current(), r, j)
		}
	}

	if !slices.Contains(sources, "n2") {
		t.Errorf("the restore of the snapshot may read %q, want n2 among them", sources)
	}
}

// office is a grid with two disks, of which one survives a fire. Its client db has the file "day".
type office struct {
	*manualEnv
	db copiedClient
}

func newOffice(t *testing.T) office {
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=2")
	o := office{newManualEnvOn(t, g, "tasks/recovery.md"), g.newCopiedClient("db", 2)}
	bcmtest.WriteFile(t, filepath.Join(o.manualEnv.dir, "passphrase"), "four words make sense\n")
	o.backUpDay("monday")
	o.awaitCopies("db", o.db.storages...)
	o.runSection("Set the passphrase")

	return o
}

func (o office) backUpDay(day string) shownRun {
	bcmtest.WriteFile(o.t, filepath.Join(o.db.source, "day"), day)
	return o.waitFor(o.backup("db"), "succeeded")
}

// keepState lets the recovery use the copies of the state that a storage has now. The grid makes further ones when
// it likes.
func (o office) keepState(storage string) {
	const folder = "storage/blobs/cluster-state"

	kept := o.t.TempDir()
	check(o.t, os.CopyFS(filepath.Join(kept, folder), os.DirFS(filepath.Join(o.testGrid.dir, storage, folder))))
	o.words = []string{"/var/lib/bcm-agent", kept}
}

// rebuildManager destroys the manager, and recovers it as the manual says.
func (o office) rebuildManager() {
	o.lose("manager-1")
	o.runSection("Recover from a storage")
	o.leader()
}

// restoreDay runs a restore, and returns the content of the file "day" and the output.
func (o office) restoreDay(command string) (day, out string, err error) {
	target, began := o.t.TempDir(), time.Now()
	out, err = o.run(append(strings.Fields(command), "--node", "backup-1", "--target", target)...)
	o.t.Logf("bcm %s took %v:\n%s", command, time.Since(began), out)

	content, _ := os.ReadFile(filepath.Join(target, "day")) // a refused restore has no files
	return string(content), out, err
}

func (o office) wantDay(command, want string) {
	o.t.Helper()
	day, out, err := o.restoreDay(command)
	if err != nil || day != want {
		o.t.Fatalf("bcm %s restores %q and returns %v, want %q:\n%s", command, day, err, want, out)
	}
}

// offered returns what a refused restore offers: the first group of a pattern in its output.
func (o office) offered(command, pattern string) string {
	o.t.Helper()
	day, out, err := o.restoreDay(command)
	match := regexp.MustCompile(pattern).FindStringSubmatch(out)
	if err == nil || day != "" || match == nil {
		o.t.Fatalf("bcm %s restores %q and returns %v, want an offer like %q:\n%s", command, day, err, pattern, out)
	}

	return match[1]
}

// A fire destroys the manager and the primary storage.
func TestRecoveryWithTheOtherDisk(t *testing.T) {
	testenv.Long(t, "it waits for storages to count as offline")
	t.Parallel() // mostly waits

	for name, test := range map[string]func(office){
		"the disk is behind":               testDiskBehindThePrimary,
		"the disk is newer than its state": testDiskAheadOfTheState,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newOffice(t))
		})
	}
}

// The disks take turns. The task wiki has run since the last turn, and db has not.
func testDiskBehindThePrimary(o office) {
	offSite, burnt := o.db.storages[0], o.db.storages[1]
	page := bcmtest.WriteFile(o.t, filepath.Join(o.t.TempDir(), "page"), "text")
	o.mustRun("task", "add", "wiki", "--client", "db", "--path", filepath.Dir(page))
	wiki := o.waitFor(o.backup("wiki"), "succeeded")
	o.awaitCopies("db", offSite, burnt)

	o.loseStorage(offSite)
	o.mustRun("node", "mode", offSite, "draining") // the copy takes over at once
	o.awaitStorages("db", burnt, offSite)
	o.mustRun("node", "mode", offSite, "active")
	o.waitFor(o.backup("wiki"), "succeeded")

	o.loseStorage(burnt) // first, or the other disk would catch up while it gets the state
	o.restart(offSite)
	o.statusOf(offSite, "online")
	o.wantOutput(false, "operator state-copies copy", "1 of 2 storages have the copy")
	o.keepState(offSite)
	o.rebuildManager()

	o.wantDay("restore db "+o.db.source, "monday")
	if id := o.offered("restore wiki", `(\w+) .* can be read now\n.* waits for `+burnt); id != wiki.ID {
		o.t.Errorf("the restore of wiki offers backup %s, want %s", id, wiki.ID)
	}

	o.awaitAlertText("node_offline", "bcm node remove "+burnt+" --force")
	o.wantOutput(true, "node remove "+burnt+" --force --yes", "1 of 4 backups only here")
	o.awaitStorages("db", offSite)
	o.wantDay("restore db "+o.db.source, "monday")
}

// The disk has fetched a backup after its last copy of the state.
func testDiskAheadOfTheState(o office) {
	burnt, offSite := o.db.storages[0], o.db.storages[1]
	o.keepState(offSite)
	o.backUpDay("tuesday")
	o.awaitCopies("db", burnt, offSite)
	o.kill(burnt)
	o.rebuildManager()

	snapshot := o.offered("restore db", `bcm (storage repository restore db \w+)`)
	o.wantDay(snapshot+" --path /", "tuesday")

	o.statusOf(burnt, "offline")
	o.awaitAlertText("node_offline", "one copy fewer")
	o.wantOutput(true, "node remove "+burnt+" --force --yes", "only data that the cluster does not list")
	o.eventually("the newest backup is listed", func() error {
		_, err := o.run("restore", "db", "--origin", "--dry-run")
		return err
	})
	o.wantDay("restore db "+o.db.source, "tuesday")
}
