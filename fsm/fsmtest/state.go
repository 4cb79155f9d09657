package fsmtest

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// SnapshotPieces returns the pieces of a compressed snapshot of a view, and their checksum.
func SnapshotPieces(t testing.TB, v *fsm.View, size int) (pieces [][]byte, sum []byte) {
	t.Helper()
	var buf bytes.Buffer
	w := gzip.NewWriter(&buf)
	if _, err := w.Write(SnapshotOf(t, v)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}

	all := sha256.Sum256(buf.Bytes())
	for buf.Len() > 0 {
		pieces = append(pieces, bytes.Clone(buf.Next(size)))
	}

	return pieces, all[:]
}

// Stage writes the pieces of an upload to the log.
func (env *Env) Stage(upload string, pieces [][]byte) {
	env.T.Helper()
	for i, p := range pieces {
		env.MustApply("system:restore", &command.StagePiece{
			Upload: upload,
			Number: i,
			Last:   i == len(pieces)-1,
			Data:   p,
		})
	}
}

// RestoreSnapshot aborts the restore of one snapshot, and restores another one.
func (env *Env) RestoreSnapshot() {
	env.T.Helper()
	pieces, sum := SnapshotPieces(env.T, env.View(), 16<<10)
	env.Stage("first", pieces[:1])
	env.MustApply("plan:members", &command.DropPieces{Upload: "first"})
	env.Stage("second", pieces)
	env.MustApply("system:restore", &command.ReplaceState{Upload: "second", Sum: sum})
}

// StateKey returns a key for copies of the state.
func StateKey(recipient string) *fsm.StateKey {
	return &fsm.StateKey{Recipient: recipient, Identity: []byte("encrypted"), Secret: []byte("sealed")}
}

// CopyState records a copy of the state, a rehearsal and a recovery kit.
func (env *Env) CopyState() {
	env.T.Helper()
	env.MustApply("user:root", &command.ChangeStateCopies{Key: StateKey("k1"), KeepLast: new(12)})
	env.MustApply(
		"system:state",
		&command.RecordStateCopy{
			Recipient: "k1",
			Copy: &fsm.StateCopy{
				Name:     "c1",
				Index:    7,
				Bytes:    5,
				State:    9,
				Storages: []string{"s1"},
			},
			Error: "s2 is away",
		},
		&command.RecordRehearsal{
			Recipient: "k1",
			Rehearsal: fsm.StateRehearsal{Copy: "c1", CopyAt: env.Now, Storage: "s1"},
		},
	)

	env.MustApply("user:root", &command.SaveRecoveryKit{Index: 8})
}

// SnapshotOf returns the snapshot of a view.
func SnapshotOf(t testing.TB, v *fsm.View) []byte {
	t.Helper()
	var buf bytes.Buffer
	if err := v.WriteSnapshot(&buf); err != nil {
		t.Fatal(err)
	}

	return buf.Bytes()
}
