package command_test

import (
	"bytes"
	"crypto/sha256"
	"io"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func TestReplaceState(t *testing.T) {
	env := fsmtest.Populated(t)
	saved := env.View()
	pieces, sum := fsmtest.SnapshotPieces(t, saved, 1<<10)

	env.MustApply("user:root", &command.CreateClient{
		ID:         "later",
		Name:       "later",
		Repository: fsm.NewRepository{ID: "r-later", Password: []byte("sealed")},
	})

	env.Join("m2", fsm.RoleManager)
	env.MustApply("user:root", &command.RemoveNode{ID: "s1", Force: true})
	env.Stage("up", pieces)
	before := env.View()
	if before.Pieces.Len() != len(pieces) || len(pieces) < 3 {
		t.Fatalf("%d pieces of %d are staged", before.Pieces.Len(), len(pieces))
	}

	env.MustApply("system:restore", &command.ReplaceState{Upload: "up", Sum: sum})
	v := env.View()
	if _, ok := v.Clients.Get("later"); ok {
		t.Error("a client that was made later is still there")
	}
	if _, ok := v.Nodes.Get("s1"); !ok {
		t.Error("a node that was removed later did not come back")
	}

	m, ok := v.Nodes.Get("m2")
	if !ok || v.CheckNodeCertificate("m2", m.Certificate) != nil {
		t.Error("a manager that joined later is gone, or its certificate is")
	}

	switch {
	case v.Version() != fsm.Version:
		t.Errorf("v.Version() = %v, want %v", v.Version(), fsm.Version)
	case v.Epoch() != saved.Epoch()+1:
		t.Errorf("v.Epoch() = %v, want %v", v.Epoch(), saved.Epoch()+1)
	case v.ReplacedAtIndex() != v.Index:
		t.Errorf("v.ReplacedAtIndex() = %v, want %v", v.ReplacedAtIndex(), v.Index)
	case v.Pieces.Len() != 0:
		t.Errorf("v.Pieces.Len() = %v, want 0", v.Pieces.Len())
	}

	if _, broken := v.VerifyChain(); broken != "" {
		t.Errorf("the audit trail is broken at %s", broken)
	}
	if twin := env.Replay().Now(); twin.Digest() != v.Digest() {
		t.Error("the state of another replica differs")
	}

	env.MustApply("user:root", &command.CreateClient{
		ID:         "next",
		Name:       "next",
		Repository: fsm.NewRepository{ID: "r-next", Password: []byte("sealed")},
	})
}

// A replica that restarts from a snapshot between two pieces continues like the others.
func TestReplaceStateAfterRestart(t *testing.T) {
	env := fsmtest.Populated(t)
	pieces, sum := fsmtest.SnapshotPieces(t, env.View(), 1<<10)
	env.Stage("up", pieces[:2])

	late := machine.New(hclog.NewNullLogger())
	if err := late.Restore(io.NopCloser(bytes.NewReader(fsmtest.SnapshotOf(t, env.View())))); err != nil {
		t.Fatal(err)
	}

	from := len(env.Log)
	for i, p := range pieces[2:] {
		// no piece is marked as the last one
		env.MustApply("system:restore", &command.StagePiece{Upload: "up", Number: i + 2, Data: p})
	}

	env.MustApply("system:restore", &command.ReplaceState{Upload: "up", Sum: sum})
	for i, e := range env.Log[from:] {
		if _, err := late.Replay(uint64(from+i+1), e); err != nil {
			t.Fatal(err)
		}
	}

	if late.Now().Digest() != env.View().Digest() {
		t.Error("the state differs")
	}
}

func TestReplaceStateRefuses(t *testing.T) {
	env := fsmtest.Populated(t)
	pieces, sum := fsmtest.SnapshotPieces(t, env.View(), 1<<10)
	refuse := func(what string, code fsm.Code, cmd fsm.Command) {
		t.Helper()
		before := env.View().Digest()
		if _, err := env.Try("system:restore", cmd); fsm.CodeOf(err) != code {
			t.Errorf("%s: %v, want %s", what, err, code)
		}
		if env.View().Digest() != before {
			t.Errorf("%s: the state changed", what)
		}
	}

	refuse("a piece without the one before", fsm.Conflict, &command.StagePiece{
		Upload: "up",
		Number: 1,
		Data:   pieces[1],
	})

	refuse("a piece that is too large", fsm.Invalid, &command.StagePiece{
		Upload: "up",
		Data:   make([]byte, fsm.MaxPiece+1),
	})

	refuse("nothing was staged", fsm.Conflict, &command.ReplaceState{Upload: "up", Sum: sum})
	env.Stage("up", pieces[:2])
	refuse("pieces are missing", fsm.Conflict, &command.ReplaceState{Upload: "up", Sum: sum})
	env.Stage("other", pieces[:1])
	refuse("another one has begun", fsm.Conflict, &command.StagePiece{Upload: "up", Number: 2, Data: pieces[2]})
	noise := sha256.Sum256([]byte("noise"))
	env.Stage("noise", [][]byte{[]byte("noise")})
	refuse("no snapshot", fsm.Invalid, &command.ReplaceState{Upload: "noise", Sum: noise[:]})

	foreign := fsmtest.New(t)
	tx := foreign.State.Begin(1, 0, foreign.Now, "")
	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.ClusterID, Value: []byte("foreign")})
	foreign.State.Publish(1, 0, foreign.Now)

	pieces, sum = fsmtest.SnapshotPieces(t, foreign.View(), fsm.MaxPiece)
	env.Stage("foreign", pieces)
	refuse("a snapshot of another cluster", fsm.Invalid, &command.ReplaceState{Upload: "foreign", Sum: sum})
}
