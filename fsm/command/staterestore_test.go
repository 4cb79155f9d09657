package machine

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"io"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// snapshotPieces returns the pieces of a compressed snapshot of a view, and their checksum.
func snapshotPieces(t testing.TB, v *fsm.View, size int) (pieces [][]byte, sum []byte) {
	t.Helper()
	var buf bytes.Buffer
	w := gzip.NewWriter(&buf)
	if _, err := w.Write(snapshotOf(t, v)); err != nil {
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

// stage writes the pieces of an upload to the log.
func (l *testEnv) stage(upload string, pieces [][]byte) {
	l.t.Helper()
	for i, p := range pieces {
		l.mustApply("system:restore", &command.StagePiece{
			Upload: upload,
			Number: i,
			Last:   i == len(pieces)-1,
			Data:   p,
		})
	}
}

// restoreSnapshot aborts the restore of one snapshot, and restores another one.
func (l *testEnv) restoreSnapshot() {
	l.t.Helper()
	pieces, sum := snapshotPieces(l.t, l.view(), 16<<10)
	l.stage("first", pieces[:1])
	l.mustApply("plan:members", &command.DropPieces{Upload: "first"})
	l.stage("second", pieces)
	l.mustApply("system:restore", &command.ReplaceState{Upload: "second", Sum: sum})
}

func TestReplaceState(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	saved := l.view()
	pieces, sum := snapshotPieces(t, saved, 1<<10)

	l.mustApply("user:root", &command.CreateClient{
		ID:         "later",
		Name:       "later",
		Repository: fsm.NewRepository{ID: "r-later", Password: []byte("sealed")},
	})

	l.join("m2", fsm.RoleManager)
	l.mustApply("user:root", &command.RemoveNode{ID: "s1", Force: true})
	l.stage("up", pieces)
	before := l.view()
	if before.Pieces.Len() != len(pieces) || len(pieces) < 3 {
		t.Fatalf("%d pieces of %d are staged", before.Pieces.Len(), len(pieces))
	}

	l.mustApply("system:restore", &command.ReplaceState{Upload: "up", Sum: sum})
	v := l.view()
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

	if v.Version() != fsm.Version ||
		v.Epoch() != saved.Epoch()+1 ||
		v.ReplacedAtIndex() != v.Index ||
		v.Pieces.Len() != 0 {
		t.Errorf("version %d, epoch %d, replaced at %d of %d, %d pieces",
			v.Version(), v.Epoch(), v.ReplacedAtIndex(), v.Index, v.Pieces.Len())
	}

	if _, broken := v.VerifyChain(); broken != "" {
		t.Errorf("the audit trail is broken at %s", broken)
	}
	if twin := l.replay().Now(); twin.Digest() != v.Digest() {
		t.Error("the state of another replica differs")
	}

	l.mustApply("user:root", &command.CreateClient{
		ID:         "next",
		Name:       "next",
		Repository: fsm.NewRepository{ID: "r-next", Password: []byte("sealed")},
	})
}

// A replica that restarts from a snapshot between two pieces continues like the others.
func TestReplaceStateAfterRestart(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	pieces, sum := snapshotPieces(t, l.view(), 1<<10)
	l.stage("up", pieces[:2])

	late := New(hclog.NewNullLogger())
	if err := late.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, l.view())))); err != nil {
		t.Fatal(err)
	}

	from := len(l.log)
	for i, p := range pieces[2:] {
		// no piece is marked as the last one
		l.mustApply("system:restore", &command.StagePiece{Upload: "up", Number: i + 2, Data: p})
	}

	l.mustApply("system:restore", &command.ReplaceState{Upload: "up", Sum: sum})
	for i, e := range l.log[from:] {
		if _, err := late.Replay(uint64(from+i+1), e); err != nil {
			t.Fatal(err)
		}
	}

	if late.Now().Digest() != l.view().Digest() {
		t.Error("the state differs")
	}
}

func TestReplaceStateRefuses(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	pieces, sum := snapshotPieces(t, l.view(), 1<<10)
	refuse := func(what string, code fsm.Code, cmd fsm.Command) {
		t.Helper()
		before := l.view().Digest()
		if _, err := l.try("system:restore", cmd); fsm.CodeOf(err) != code {
			t.Errorf("%s: %v, want %s", what, err, code)
		}
		if l.view().Digest() != before {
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
	l.stage("up", pieces[:2])
	refuse("pieces are missing", fsm.Conflict, &command.ReplaceState{Upload: "up", Sum: sum})
	l.stage("other", pieces[:1])
	refuse("another one has begun", fsm.Conflict, &command.StagePiece{Upload: "up", Number: 2, Data: pieces[2]})
	noise := sha256.Sum256([]byte("noise"))
	l.stage("noise", [][]byte{[]byte("noise")})
	refuse("no snapshot", fsm.Invalid, &command.ReplaceState{Upload: "noise", Sum: noise[:]})
	foreign := newTestEnv(t)

	foreign.mustApply("system:bootstrap", &command.InitCluster{
		Cluster: "foreign",
		Admin: command.CreateUser{
			ID:       "u",
			Name:     "root",
			Groups:   []string{fsm.Superusers},
			Password: "hash",
		},
		Manager:     fsm.NewNode{ID: "m", Name: "m", Roles: []string{fsm.RoleManager}},
		Certificate: fsm.Certificate{Meta: table.Meta{ID: "c"}},
	})

	pieces, sum = snapshotPieces(t, foreign.view(), fsm.MaxPiece)
	l.stage("foreign", pieces)
	refuse("a snapshot of another cluster", fsm.Invalid, &command.ReplaceState{Upload: "foreign", Sum: sum})
}
