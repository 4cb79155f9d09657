package backup_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/pki"
)

// makeTree creates a directory with files at several depths, an empty directory and a link.
func makeTree(t *testing.T, files int) string {
	t.Helper()
	dir := t.TempDir()
	for i := range files {
		path := filepath.Join(dir, strings.Repeat("d/", i%4), fmt.Sprint("f", i))
		err := errors.Join(
			os.MkdirAll(filepath.Dir(path), 0o755),
			os.WriteFile(path, []byte(fmt.Sprint("content ", i)), 0o600),
		)
		if err != nil {
			t.Fatal(err)
		}
	}

	err := errors.Join(os.Mkdir(filepath.Join(dir, "empty"), 0o755), os.Symlink("f0", filepath.Join(dir, "link")))
	if err != nil {
		t.Fatal(err)
	}

	return dir
}

// spyEngine records what is restored. If lie returns true, it reads wrong content.
type spyEngine struct {
	backup.Engine
	restored []string
	lie      func(path string) bool
}

func (s *spyEngine) Restore(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	path string,
	to backup.Target,
	ev backup.Events,
) (backup.RestoreStats, error) {
	s.restored = append(s.restored, path)
	return s.Engine.Restore(ctx, r, id, path, to, ev)
}

func (s *spyEngine) Open(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	path string,
) (io.ReadSeekCloser, error) {
	if s.lie != nil && s.lie(path) {
		return another{strings.NewReader("another")}, nil
	}
	return s.Engine.Open(ctx, r, id, path)
}

// drillEnv is a test environment whose role has a scratch directory for drills.
type drillEnv struct {
	*testEnv
	engine  *spyEngine
	scratch string
	order   fsm.Order
}

func newDrillEnv(t *testing.T, files int) *drillEnv {
	t.Helper()
	d := &drillEnv{testEnv: newTestEnv(t), engine: new(spyEngine), scratch: filepath.Join(t.TempDir(), "scratch")}
	stored, err := d.role.Do(t.Context(), d.backupOf("b1", makeTree(t, files)), func(fsm.Progress) {})
	if err != nil {
		t.Fatal(err)
	}

	d.engine.Engine = d.real
	if err := os.MkdirAll(filepath.Join(d.scratch, "bcm-drill-n1-123"), 0o755); err != nil {
		t.Fatal(err)
	}

	d.role = backup.New(backup.Config{
		Engine:   d.engine,
		Identity: d.Holder("n1"),
		CacheDir: t.TempDir(),
		Scratch:  d.scratch,
		Log:      hclog.NewNullLogger(),
	})

	d.order = d.testEnv.order(fsm.DrillOrder, "j1")
	d.order.Snapshot = stored.Snapshot
	d.order.Backup = "b1"
	d.order.Files = 5

	return d
}

func (d *drillEnv) do(t *testing.T) (fsm.Outcome, error) {
	t.Helper()
	d.engine.restored = nil
	out, err := d.role.Do(t.Context(), d.order, func(fsm.Progress) {})
	left, readErr := os.ReadDir(d.scratch)
	if readErr != nil || len(left) != 0 {
		t.Errorf("left in the scratch directory: %v, %v", left, readErr)
	}

	return out, err
}

func TestDrill(t *testing.T) {
	d := newDrillEnv(t, 30)
	out, err := d.do(t)
	r := out.Report
	noError(t, err)
	if r == nil {
		t.Fatalf("got %+v, want a report", out)
	}
	wantEqual(t, "r.Files", r.Files, 5)
	wantEqual(t, "r.Bytes", r.Bytes, out.Stats.Bytes)
	if r.Bytes < 5*int64(len("content 0")) {
		t.Fatalf("r.Bytes: got %v, want at least %v", r.Bytes, 5*int64(len("content 0")))
	}
	wantEqual(t, "r.Mismatches", r.Mismatches, 0)

	wantEqual(t, "r.Job", r.Job, "j1")
	wantEqual(t, "r.Backup", r.Backup, "b1")
	wantEqual(t, "r.Node", r.Node, "n1")
	if r.Took <= 0 {
		t.Fatalf("r.Took: got %v, want more than 0", r.Took)
	}
	if r.At == 0 {
		t.Fatal("r.At: got 0, want more")
	}
	who, err := pki.VerifySignature(d.Holder("n1").Bundle(), r.Certificate, r.Signed(), r.Signature, r.At.Time())
	if err != nil || who.ID != "n1" {
		t.Errorf("signed by %+v, %v", who, err)
	}

	forged := *r
	forged.Files = 50
	_, err = pki.VerifySignature(d.Holder("n1").Bundle(), r.Certificate, forged.Signed(), r.Signature, r.At.Time())
	if !errors.Is(err, pki.ErrSignature) {
		t.Errorf("a forged report: %v", err)
	}

	first := slices.Clone(d.engine.restored)
	_, err = d.do(t)
	if err != nil || !slices.Equal(first, d.engine.restored) {
		t.Errorf("the same drill restored %v and then %v", first, d.engine.restored)
	}

	d.order.ID = "j2"
	_, err = d.do(t)
	if err != nil || slices.Equal(first, d.engine.restored) {
		t.Errorf("another drill restored the same: %v, %v", first, err)
	}
}

func TestDrillOfFewFiles(t *testing.T) {
	d := newDrillEnv(t, 3)
	out, err := d.do(t)
	if err != nil || out.Report.Files != 3 {
		t.Errorf("%+v, %v", out.Report, err)
	}
}

func TestDrillFindsDifferences(t *testing.T) {
	d := newDrillEnv(t, 5)
	d.engine.lie = func(path string) bool { return strings.HasSuffix(path, "/f3") }
	out, err := d.do(t)
	if !errors.Is(err, backup.ErrCorrupt) ||
		out.Report == nil ||
		out.Report.Files != 4 ||
		out.Report.Mismatches != 1 ||
		out.Report.Proves() {
		t.Fatalf("%+v, %v", out.Report, err)
	}

	if len(out.Warnings) != 1 || !strings.Contains(out.Warnings[0], "/f3: ") {
		t.Errorf("%v", out.Warnings)
	}
}

func TestDrillNeedsScratchDirectoryAndSnapshot(t *testing.T) {
	d := newDrillEnv(t, 1)
	d.order.Snapshot = ""
	if _, err := d.role.Do(t.Context(), d.order, func(fsm.Progress) {}); err == nil {
		t.Error("a drill without a snapshot succeeded")
	}

	role := backup.New(backup.Config{Engine: d.engine, Identity: d.Holder("n1"), Log: hclog.NewNullLogger()})
	d.order.Snapshot = "x"
	if _, err := role.Do(t.Context(), d.order, func(fsm.Progress) {}); !errors.Is(err, backup.ErrTarget) {
		t.Errorf("a drill without a scratch directory: %v", err)
	}
}

// another is a reader with wrong content.
type another struct{ *strings.Reader }

func (another) Close() error { return nil }
