package machine_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// restoreInto restores a snapshot into a state that has data, and checks that a refused
// snapshot changes nothing.
func restoreInto(t testing.TB, data []byte) error {
	t.Helper()
	env := fsmtest.Populated(t)
	before := env.View()
	err := env.State.Restore(io.NopCloser(bytes.NewReader(data)))
	if err != nil && (env.View() != before || env.State.Begin(0, 0, 0, "").Schedules.Len() != 1) {
		t.Error("a snapshot that was refused changed the state")
	}

	if err == nil {
		select {
		case <-before.Stale():
		default:
			t.Error("the view before is not stale")
		}
	}

	return err
}

// A restored state continues like the one that was saved.
func TestRestoredStateContinues(t *testing.T) {
	env := eventfulEnv(t)
	restored := machine.New(hclog.NewNullLogger())
	if err := restored.Restore(io.NopCloser(bytes.NewReader(fsmtest.SnapshotOf(t, env.View())))); err != nil {
		t.Fatal(err)
	}

	switch got, want := restored.Now(), env.View(); {
	case got.Index != want.Index:
		t.Fatalf("the restored state has the index %d, want %d", got.Index, want.Index)
	case got.At != want.At:
		t.Fatalf("the restored state has the time %v, want %v", got.At, want.At)
	case got.Digest() != want.Digest():
		t.Fatalf("the restored state has the digest %s, want %s", got.Digest(), want.Digest())
	}

	twin := &fsmtest.Env{
		T:     t,
		State: restored,
		Log:   slices.Clip(env.Log),
		Now:   env.Now,
	}

	for _, each := range []*fsmtest.Env{env, twin} {
		each.MustApply("user:bu", &command.CreateBackup{ID: "more", Task: "t1"})
		_, err := request(each, "user:op", "request-1", "sum", &command.CreateSchedule{
			ID:   "again",
			Name: "again",
			Cron: "@daily",
		})
		if err != nil {
			t.Error("the stored answers are not restored: ", err)
		}

		each.MustApply("plan:place", &command.AssignBackup{
			ID:       "live",
			From:     fsm.Interrupted,
			Attempt:  1,
			Node:     "b2",
			Storages: []string{"s1"},
		})
	}

	if env.View().Digest() != twin.View().Digest() {
		t.Errorf("they differ:\n%s",
			strings.Join(fsmtest.Difference(fsmtest.Rows(env.View()), fsmtest.Rows(twin.View())), "\n"))
	}

	fsmtest.CheckInvariants(env)
}

// A snapshot is refused when any of its bytes is damaged, or when it was cut off anywhere.
func TestDamagedSnapshotIsRefused(t *testing.T) {
	good := fsmtest.SnapshotOf(t, eventfulEnv(t).View())
	if err := restoreInto(t, good); err != nil {
		t.Fatal(err)
	}

	for at := 0; at < len(good); at += 1 + at/20 {
		bad := bytes.Clone(good)
		bad[at] ^= 1 << (at % 8)
		if restoreInto(t, bad) == nil {
			t.Errorf("a snapshot damaged at %d is accepted", at)
		}
		if restoreInto(t, good[:at]) == nil {
			t.Errorf("a snapshot cut off at %d is accepted", at)
		}
	}
}

const snapshotMagic = "bcm-snapshot-1\n"

// writeRecord writes a record in the format of snapshots.
func writeRecord(w io.Writer, data []byte) error {
	_, err := w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(data))), data...))
	return err
}

// snapshotWith returns a snapshot with those records and a correct checksum.
func snapshotWith(t testing.TB, records ...any) []byte {
	t.Helper()
	var buf bytes.Buffer
	buf.WriteString(snapshotMagic)

	for _, r := range records {
		if err := writeRecord(&buf, table.MustEncode(r)); err != nil {
			t.Fatal(err)
		}
	}

	if err := writeRecord(&buf, nil); err != nil {
		t.Fatal(err)
	}

	sum := sha256.Sum256(buf.Bytes())
	return append(buf.Bytes(), sum[:]...)
}

// Snapshots of other programs and of newer versions are refused with an error that says so.
func TestForeignSnapshotIsRefused(t *testing.T) {
	head := func(version int, tables ...table.TableSize) table.Header {
		return table.Header{Version: version, Index: 9, Tables: tables}
	}
	row := func(id string) *fsm.Schedule { return &fsm.Schedule{ID: id, Name: id} }

	huge := append([]byte(snapshotMagic), binary.BigEndian.AppendUint32(nil, 1<<31)...)
	for _, c := range []struct {
		name, says string
		data       []byte
	}{
		{name: "empty", says: "not a bcm snapshot"},
		{name: "another file", says: "not a bcm snapshot", data: []byte("SQLite format 3\x00 and more")},
		{name: "newer", says: "newer version", data: snapshotWith(t, head(fsm.Version+1))},
		{
			name: "a table of a newer version",
			says: "update this member",
			data: snapshotWith(t, head(fsm.Version, table.TableSize{Name: "moons", Rows: 0})),
		},
		{
			name: "a table twice",
			says: "twice",
			data: snapshotWith(
				t,
				head(
					fsm.Version,
					table.TableSize{Name: "schedules", Rows: 1},
					table.TableSize{Name: "schedules", Rows: 1},
				),
				row("a"),
				row("b"),
			),
		},
		{
			name: "rows out of order",
			says: "out of order",
			data: snapshotWith(t, head(fsm.Version, table.TableSize{Name: "schedules", Rows: 2}), row("b"), row("a")),
		},
		{
			name: "a row twice",
			says: "out of order",
			data: snapshotWith(t, head(fsm.Version, table.TableSize{Name: "schedules", Rows: 2}), row("a"), row("a")),
		},
		{
			name: "fewer rows than it says",
			says: "cannot be read",
			data: snapshotWith(t, head(fsm.Version, table.TableSize{Name: "schedules", Rows: 2}), row("a")),
		},
		{
			name: "more rows than it says",
			says: "end mark",
			data: snapshotWith(t, head(fsm.Version, table.TableSize{Name: "schedules", Rows: 1}), row("a"), row("b")),
		},
		{
			name: "a field that is not known",
			says: "cannot be read",
			data: snapshotWith(t, head(fsm.Version, table.TableSize{Name: "schedules", Rows: 1}), map[string]any{
				"id":   "a",
				"moon": 1,
			}),
		},
		{
			name: "absurd rows",
			says: "damaged",
			data: snapshotWith(t, head(fsm.Version, table.TableSize{Name: "schedules", Rows: -1})),
		},
		{name: "an absurd record", says: "claims", data: huge},
	} {
		err := restoreInto(t, c.data)
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v, which does not say %q", c.name, err, c.says)
		}
	}
}

// sink is a raft snapshot sink with limited space.
type sink struct {
	bytes.Buffer
	room              int
	closed, cancelled bool
}

func (s *sink) Write(p []byte) (int, error) {
	if s.Len()+len(p) > s.room {
		return 0, errors.New("no space left")
	}
	return s.Buffer.Write(p)
}
func (s *sink) ID() string { return "s" }
func (s *sink) Close() error {
	s.closed = true
	return nil
}
func (s *sink) Cancel() error {
	s.cancelled = true
	return nil
}

// A snapshot has the state of the moment when it was taken, even if it is written later.
// When it cannot be written, it is cancelled.
func TestPersist(t *testing.T) {
	env := eventfulEnv(t)
	want := fsmtest.SnapshotOf(t, env.View())
	taken, err := env.State.Snapshot()
	if err != nil {
		t.Fatal(err)
	}

	env.MustApply("user:bu", &command.CreateBackup{ID: "more", Task: "t1"})
	good := &sink{room: 1 << 20}
	err = taken.Persist(good)
	switch {
	case err != nil:
		t.Errorf("got %v, want no error", err)
	case !good.closed:
		t.Error("good.closed = false, want true")
	case good.cancelled:
		t.Error("good.cancelled = true, want false")
	case !bytes.Equal(good.Bytes(), want):
		t.Error("the sink has other bytes than the snapshot")
	}

	full := &sink{room: 100}
	err = taken.Persist(full)
	switch {
	case err == nil:
		t.Error("a full disk: got no error, want one")
	case full.closed:
		t.Error("a full disk: full.closed = true, want false")
	case !full.cancelled:
		t.Error("a full disk: full.cancelled = false, want true")
	case !strings.Contains(err.Error(), "no space left"):
		t.Errorf("a full disk: err = %q, want it to contain %q", err.Error(), "no space left")
	case strings.Contains(err.Error(), "%!"):
		t.Errorf("a full disk: err = %q, want it without %q", err.Error(), "%!")
	}

	taken.Release()
}
