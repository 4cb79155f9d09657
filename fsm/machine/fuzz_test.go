package machine_test

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"github.com/hashicorp/raft"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// Every record of the log is either applied or stops the member. It never causes a panic,
// and two members always do the same.
func FuzzDecodeBatch(f *testing.F) {
	env := eventfulEnv(f)
	for i := range env.Log {
		data, err := fsm.EncodeBatch(env.Log[i:min(i+2, len(env.Log))])
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}

	f.Add([]byte{0x80})
	f.Add([]byte{0x9b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff})
	v := env.View()
	f.Fuzz(func(t *testing.T, data []byte) {
		var digests [2]string
		for i := range digests {
			state := fsmtest.Fork(v)
			answer := state.Apply(&raft.Log{Index: v.Index + 1, Data: data})
			_, bad := answer.(error)
			if bad && state.Now().Index != v.Index {
				t.Error("an unreadable record changed the state")
			}

			if outcomes, ok := answer.(machine.Outcomes); ok {
				for k := range outcomes {
					if _, err := outcomes.At(k); fsm.CodeOf(err) == fsm.Internal {
						t.Error(err) // a panic in a command
					}
				}
			}

			digests[i] = state.Now().Digest()
		}

		if digests[0] != digests[1] {
			t.Error("two members differ")
		}
	})
}

// Every snapshot file is either read completely or refused. The fuzzer only changes the
// part between the magic text and the checksum, because it could not guess these.
func FuzzReadSnapshot(f *testing.F) {
	body := func(snapshot []byte) []byte { return snapshot[len(snapshotMagic) : len(snapshot)-sha256.Size] }
	env := fsmtest.New(f)
	f.Add(body(fsmtest.SnapshotOf(f, env.View())))
	env.MustApply("system:x", &command.CreateSchedule{ID: "s", Name: "s", Cron: "@daily"})
	f.Add(body(fsmtest.SnapshotOf(f, env.View())))

	f.Add(body(snapshotWith(
		f,
		table.Header{Version: fsm.Version, Tables: []table.TableSize{{Name: "backups", Rows: 1}}},
		&fsm.Backup{
			ID:       "a",
			Client:   "c",
			Storages: []string{"s1"},
			Run:      fsm.Run{Status: fsm.Running, Node: "n"},
		},
	)))

	f.Add([]byte{0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := fsm.ReadSnapshot(bytes.NewReader(data)); err == nil {
			t.Error("a snapshot without its magic text is read")
		}

		whole := append([]byte(snapshotMagic), data...)
		sum := sha256.Sum256(whole)
		v, err := fsm.ReadSnapshot(bytes.NewReader(append(whole, sum[:]...)))
		if err != nil {
			return
		}

		again, err := fsm.ReadSnapshot(bytes.NewReader(fsmtest.SnapshotOf(t, v)))
		if err != nil || again.Digest() != v.Digest() {
			t.Errorf("a snapshot that was read cannot be written and read again: %v", err)
		}
	})
}
