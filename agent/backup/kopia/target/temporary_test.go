package target

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

func openForTest(t *testing.T, to backup.Target) *Target {
	t.Helper()
	out, err := Open(to, nil, nil, &Omissions{})
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { out.Close() })
	return out
}

func TestOnlyAbandonedFilesAreRemoved(t *testing.T) {
	dir := t.TempDir()
	open := func(run string) *Target { return openForTest(t, backup.Target{Dir: dir, Run: run}) }
	elsewhere := func(name string) string { return strings.Replace(name, machineID(), "00000000", 1) }

	own, running := open("own"), open("running")
	own.WorkspaceID = "aaaaaaaaaaaa"
	ended := open("ended")
	ended.Close()

	stays := map[string]bool{
		own.temporaryName():                           true,
		running.temporaryName():                       true,
		ended.temporaryName():                         false,
		ended.temporaryName() + ".txt":                true,
		ended.temporaryName() + "/in a user's folder": true,
		elsewhere(ended.temporaryName()):              true,
		elsewhere(own.temporaryName()):                false,
		".bcm-restore-notes":                          true,

		".bcm-restore-aaaaaaaaaaaa/1-1111111111111111":   true, // a claim
		".bcm-restore-aaaaaaaaaaaa-1-1111111111111111-1": true,
		".bcm-restore-aaaaaaaaaaaa-1-2222222222222222-1": false,
		".bcm-restore-bbbbbbbbbbbb-1-2222222222222222-1": true,
	}

	for name := range stays {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	own.Enter(".")
	for name, want := range stays {
		if _, err := os.Lstat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: got %v, want that it stays: %v", name, err, want)
		}
	}
}

func TestFileThatIsSavedBeforeTheCommitStays(t *testing.T) {
	for rule, want := range map[fsm.Overwrite]error{fsm.IfNewer: ErrNewer, fsm.Never: os.ErrExist} {
		dir := t.TempDir()
		out, w := openForTest(t, backup.Target{Dir: dir, Overwrite: rule}), NewWorker()
		f := &File{
			Path:       "file",
			Modified:   time.Unix(9, 0),
			Attributes: &attributes.Attributes{},
			Replaces:   rule == fsm.IfNewer,
		}

		written, err := out.WriteFile(w, f, strings.NewReader(""), func(int64) {})
		if err := errors.Join(err, os.WriteFile(dir+"/file", []byte("saved"), 0o600)); err != nil {
			t.Fatal(err)
		}

		batch := Batch{MaxFiles: 2}
		err = errors.Join(batch.Add(w, written, func(err error) error { return err }), batch.Commit(), w.Close())
		got, _ := os.ReadFile(dir + "/file")
		all, _ := os.ReadDir(dir)
		if !errors.Is(err, want) || string(got) != "saved" || len(all) != 1 {
			t.Errorf("%s: got %v, %q and %v; want %v and only the saved file", rule, err, got, all, want)
		}
	}
}
