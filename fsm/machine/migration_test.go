package machine_test

import (
	"bytes"
	"io"
	"reflect"
	"strconv"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// An upgrade, the restore of a snapshot and a recovery apply the same migrations.
func TestAllWaysInMigrateAlike(t *testing.T) {
	for format := fsm.FirstVersion; format <= fsm.Previous; format++ {
		t.Run(strconv.Itoa(format), func(t *testing.T) {
			old := goldenState(t, format).Now()

			upgrade := fsmtest.Fork(old)
			replayOne(t, upgrade, "plan:members", &command.RaiseVersion{To: fsm.Version, ByMajority: true})
			upgraded := upgrade.Now()

			restored, err := command.TryRestore(upgraded, old, old.At)
			if err != nil {
				t.Fatal(err)
			}
			recovered, err := fsmtest.Fork(old).Recover(machine.Recovery{Manager: "m1", At: old.At})
			if err != nil {
				t.Fatal(err)
			}

			want := migratedData(upgraded)
			if upgraded.Version() != fsm.Version || len(want.History) == 0 {
				t.Fatalf("the upgrade has left format %d, and %d rows of history",
					upgraded.Version(), len(want.History))
			}

			for way, v := range map[string]*fsm.View{"restore": restored, "recovery": recovered} {
				if got := migratedData(v); !reflect.DeepEqual(got, want) {
					t.Errorf("after a %s, the state has\n%+v\nand after an upgrade\n%+v", way, got, want)
				}
			}
		})
	}
}

func TestOutdatedStateAcceptsOnlyItsUpgrade(t *testing.T) {
	state := goldenState(t, fsm.Previous-1)
	change, raise := &command.Tick{}, &command.RaiseVersion{To: fsm.Version, ByMajority: true}

	if err := machine.CheckVersion(state.Now(), change); fsm.CodeOf(err) != fsm.Unavailable {
		t.Errorf("a change before the upgrade: %v", err)
	}
	if err := machine.CheckVersion(state.Now(), raise); err != nil {
		t.Errorf("the upgrade: %v", err)
	}

	replayOne(t, state, "plan:members", raise)
	if err := machine.CheckVersion(state.Now(), change); err != nil {
		t.Errorf("a change after the upgrade: %v", err)
	}
}

// migrated is what the migrations write, by the ids of the rows.
type migrated struct {
	Format     int
	History    map[string][]byte
	Omissions  map[string]int
	Tombstones map[string]bool
}

func migratedData(v *fsm.View) migrated {
	m := migrated{v.Version(), map[string][]byte{}, map[string]int{}, map[string]bool{}}
	for month := range v.History.All() {
		m.History[month.ID] = month.Packed
	}
	for b := range v.Backups.All() {
		m.Omissions[b.ID] = len(b.Omissions)
	}
	for removed := range v.Tombstones.All() {
		m.Tombstones[removed.ID] = true
	}

	return m
}

func goldenState(t *testing.T, format int) *machine.FSM {
	t.Helper()

	state := machine.New(hclog.NewNullLogger())
	if err := state.Restore(io.NopCloser(bytes.NewReader(goldenFile(t, format, "snapshot.bcm")))); err != nil {
		t.Fatal(err)
	}

	return state
}

// replayOne applies a command at the time of the state's last change.
func replayOne(t *testing.T, state *machine.FSM, by string, cmd fsm.Command) {
	t.Helper()

	entry, err := machine.NewEntry(t.Context(), by, cmd)
	if err != nil {
		t.Fatal(err)
	}

	entry.At = state.Now().At
	outcomes, err := state.Replay(state.Now().Index+1, entry)
	if err == nil {
		_, err = outcomes.At(0)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestRestoreKeepsTheProgramsOfNodes(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("node:b1", &command.ReportNode{ID: "b1", Version: "0.12.0", Understands: fsm.Previous - 1})
	saved := env.View()
	env.MustApply("node:b1", &command.ReportNode{ID: "b1", Version: "new", Understands: fsm.Version})

	restored, err := command.TryRestore(env.View(), saved, env.Now)
	if err != nil {
		t.Fatal(err)
	}
	n, _ := restored.Nodes.Get("b1")
	if n.IsOutdated() || n.Version != "new" {
		t.Errorf("the node runs %s, which understands format %d", n.Version, n.Understands)
	}
}

func TestSnapshotFormats(t *testing.T) {
	for _, test := range []struct {
		active, snapshot int
		want             fsm.Code
	}{
		{fsm.Version, fsm.FirstVersion, ""},
		{fsm.Version, fsm.Version, ""},
		{fsm.Previous, fsm.Previous, ""},
		{fsm.Previous, fsm.Previous - 1, fsm.Conflict},
		{fsm.Previous, fsm.Version, fsm.Conflict},
	} {
		err := command.CheckSnapshotFormat(goldenState(t, test.active).Now().Tables, test.snapshot)
		if fsm.CodeOf(err) != test.want {
			t.Errorf("a snapshot of format %d in format %d: %v", test.snapshot, test.active, err)
		}
	}
}
