package e2e

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/resttest"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/testdata/released"
)

// logDetails lists the fields that depend on the number and the order of log entries.
var logDetails = []string{
	"events", "*.index", "servers.sync.index", "servers.sync.wanted_revision", "sync.wanted_revision",
}

// changedByRestore lists the fields that the restore of a snapshot in any format changes on purpose.
var changedByRestore = slices.Concat(logDetails, []string{
	"report.notes",      // a note names the restore
	"backups.bin_until", // the time in the bin begins again

	// Backups are unchecked until they are verified again.
	"backups.condition", "backups.condition_text", "protection",
	"report.problems", "report.clients.status", "report.clients.reason",
})

// changedByRebuild is like changedByRestore, for the rebuild of a manager.
var changedByRebuild = slices.Concat(changedByRestore, []string{
	"nodes", "certificates", "alerts", // one manager is left, with a new key
	"join-tokens",     // lasting tokens are revoked
	"servers", "sync", // SEP sesam servers are taken over again
	"backups.newer_unknown", // the repositories may contain later backups
})

// The state of each release gives the same lists and the same report after an upgrade, after the restore of its
// snapshot, and after a rebuild from that snapshot. The test starts no process, and its clock is that of the data.
func TestReleasedStatesAgree(t *testing.T) {
	t.Parallel()

	released.Each(t, func(t *testing.T, version released.Version) {
		t.Run("large", func(t *testing.T) { testStatesAgree(t, version.Unpack(t)) })
		t.Run("killed", func(t *testing.T) { testStatesAgree(t, version.UnpackKilled(t)) })
	})
}

func testStatesAgree(t *testing.T, root string) {
	old := readState(t, filepath.Join(root, "saved.snapshot"))
	token := readTrimmed(t, filepath.Join(root, "token"))
	start := old.At.Time().Truncate(time.Second).Add(time.Minute)

	upgraded := loadState(t, old, token, start)
	upgraded.upgrade()
	current := upgraded.env.Current()

	lists := listRoutes(t, upgraded.get)
	read := func(s loadedState) answers { return readAnswers(s.get, lists, start.Format(fsm.MonthLayout)) }
	want := read(upgraded)
	checkReportCounts(t, want, filepath.Join(root, "backups.json"))

	restored := func(from *fsm.View) answers {
		s := loadState(t, current, token, start)
		s.restore(from)

		return read(s)
	}
	rebuilt := func(from *fsm.View) answers {
		s := loadState(t, from, token, start)
		s.recoverManager("manager-1")
		s.upgrade()

		return read(s)
	}

	// The second comparison of each pair covers the fields that the first leaves out.
	got := restored(old)
	got.compare(t, "the restored state differs from the upgraded one", want, changedByRestore)
	got.compare(t, "the restore depends on the snapshot's format", restored(current), logDetails)

	got = rebuilt(old)
	got.compare(t, "the rebuilt state differs from the upgraded one", want, changedByRebuild)
	got.compare(t, "the rebuild depends on the snapshot's format", rebuilt(current), logDetails)
}

// checkReportCounts checks that the report has counted the backups that the release has listed, since two empty
// reports would agree too. The report may count more: deleted backups, and those of SEP sesam servers.
func checkReportCounts(t *testing.T, got answers, file string) {
	t.Helper()

	for figure, status := range map[string]string{"good": "succeeded", "failed": "failed"} {
		listed := 0
		for _, b := range readRows(t, file) {
			if b["origin"] == "cluster" && b["status"] == status {
				listed++
			}
		}

		counted, err := strconv.Atoi(got["report.total."+figure])
		if err != nil || counted < listed {
			t.Errorf("the report counts %d %s backups, want at least %d: %v", counted, figure, listed, err)
		}
	}
}

// Each manager of a killed grid has a raft snapshot that lacks the last changes, and finds them in its log.
func TestReleasedLogsAfterSnapshots(t *testing.T) {
	t.Parallel()

	released.Each(t, func(t *testing.T, version released.Version) {
		root := version.UnpackKilled(t)
		for _, name := range []string{"manager-1", "manager-2", "manager-3"} {
			dir := filepath.Join(root, "grid", name)
			snapshots, err := filepath.Glob(filepath.Join(dir, "snapshots", "*", "state.bin"))
			if err != nil || len(snapshots) == 0 {
				t.Fatalf("%s has no raft snapshot: %v", name, err)
			}

			for _, file := range snapshots {
				if _, ok := readState(t, file).Users.Find("late"); ok {
					t.Errorf("%s contains the user late, so it needs no log", file)
				}
			}

			// The old program has computed the saved snapshot from the same entries.
			want := readState(t, filepath.Join(root, "saved.snapshot"))
			got := replayManager(t, dir, want.Index)
			if _, ok := got.Users.Find("late"); !ok {
				t.Errorf("%s has lost the user late", name)
			}
			if got.Index != want.Index || got.Digest() != want.Digest() {
				t.Errorf("%s: got the state %s at index %d, want %s at %d",
					name, got.Digest(), got.Index, want.Digest(), want.Index)
			}
		}
	})
}

func readState(t *testing.T, file string) *fsm.View {
	t.Helper()

	data, err := os.ReadFile(file)
	check(t, err)
	state, err := fsm.ReadSnapshot(bytes.NewReader(data))
	check(t, err)

	return state
}

// replayManager returns the state of a stopped manager at an index. It deletes the later entries of the log, such as
// the audit row for saving a snapshot.
func replayManager(t *testing.T, dir string, index uint64) *fsm.View {
	t.Helper()

	member, err := raftstore.Load(dir)
	check(t, err)
	store, err := raftstore.Open(raftstore.Config{
		Dir:          dir,
		Cluster:      member.Cluster,
		ID:           member.ID,
		Log:          member.Log,
		Reserve:      raftstore.DefaultReserve,
		MeasureSpace: raftstore.MeasureSpace,
	}, hclog.NewNullLogger())
	check(t, err)

	last, err := store.LastIndex()
	if err == nil && last > index {
		err = store.DeleteRange(index+1, last)
	}
	check(t, errors.Join(err, store.Close()))

	s, err := raftstore.OpenSurvivor(dir, hclog.NewNullLogger())
	check(t, err)
	check(t, s.Close())

	return s.State
}

// loadedState is a released state behind the API of this program.
type loadedState struct {
	t   *testing.T
	env *resttest.Env
}

func loadState(t *testing.T, state *fsm.View, token string, now time.Time) loadedState {
	t.Helper()

	var snapshot bytes.Buffer
	check(t, state.WriteSnapshot(&snapshot))

	env := resttest.New(t)
	env.Token = token
	env.State = machine.New(hclog.NewNullLogger())
	check(t, env.State.Restore(io.NopCloser(&snapshot)))
	env.Tick(now.Sub(env.Clock()))
	env.Rebuild(t, env.API.Config)

	return loadedState{t, env}
}

func (s loadedState) get(path string, out any) {
	s.t.Helper()

	response := s.env.Ask(s.t, http.MethodGet, path, "")
	if response.Code != http.StatusOK {
		s.t.Fatalf("GET %s: %d %s", path, response.Code, response.Body)
	}

	check(s.t, json.Unmarshal(response.Body.Bytes(), out))
}

// upgrade applies the entries of an upgrade: the managers report this program, and the leader raises the format.
func (s loadedState) upgrade() {
	s.t.Helper()

	for _, m := range slices.Collect(s.env.Current().Nodes.By("role", fsm.RoleManager)) {
		s.env.Must(s.t, "node:"+m.ID, &command.ReportNode{
			ID:          m.ID,
			Addresses:   m.Addresses,
			Version:     "test",
			Understands: fsm.Version,
			Capacity:    m.Capacity,
			Trust:       m.Trust,
		})
	}

	if s.env.Current().Version() < fsm.Version {
		s.env.Must(s.t, "plan:members", &command.RaiseVersion{To: fsm.Version})
	}
}

// restore applies the entries of "bcm operator snapshot restore".
func (s loadedState) restore(from *fsm.View) {
	s.t.Helper()

	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	check(s.t, errors.Join(from.WriteSnapshot(w), w.Close()))

	sum := sha256.Sum256(packed.Bytes())
	s.env.Must(s.t, "system:restore",
		&command.StagePiece{Upload: "upload", Last: true, Data: packed.Bytes()},
		&command.ReplaceState{Upload: "upload", Sum: sum[:]})
}

// recoverManager changes the state as "bcm manager recover" does with a snapshot, a kit or a state copy.
func (s loadedState) recoverManager(name string) {
	s.t.Helper()

	manager, ok := s.env.Current().Nodes.Find(name)
	if !ok {
		s.t.Fatalf("the state has no %s", name)
	}

	_, err := s.env.State.Recover(machine.Recovery{
		Manager:     manager.ID,
		Certificate: &fsm.Certificate{ID: "rebuilt", Key: []byte("a new key"), NotAfter: manager.NotAfter},
		At:          table.At(s.env.Clock()),
	})
	check(s.t, err)
}
