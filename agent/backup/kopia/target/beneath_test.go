package target

import (
	"errors"
	"os"
	"strings"
	"testing"

	"bcm/agent/backup"
)

func TestQuickOpeningAgreesWithTheRoot(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	deep := strings.Repeat(strings.Repeat("n", 255)+"/", 40)

	out, err := Open(backup.Target{Dir: dir}, nil, nil, &Omissions{})
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()

	err = os.Mkdir(outside+"/sub", 0o700)
	for _, in := range []string{"", deep} {
		err = errors.Join(err,
			out.root.MkdirAll(in+"plain/sub", 0o700),
			out.root.WriteFile(in+"file", nil, 0o600),
			out.root.Symlink("plain", in+"inside"),
			out.root.Symlink(outside, in+"absolute"),
			out.root.Symlink(strings.Repeat("../", 100)+outside, in+"relative"))
	}
	if err != nil {
		t.Fatal(err)
	}

	for _, in := range []string{"", deep} {
		for rel, wantOpen := range map[string]bool{
			"plain": true, "plain/sub": true, "inside": true, "inside/sub": true,
			"absolute": false, "absolute/sub": false, "relative": false, "relative/sub": false,
			"file": false, "missing": false, "missing/sub": false,
			strings.Repeat("../", 41) + "plain": false,
		} {
			opened, err := out.openDir(in + rel)
			if (err == nil) != wantOpen {
				t.Errorf("%s after %d bytes: got the error %v, want it open: %v", rel, len(in), err != nil, wantOpen)
			}
			if err == nil {
				opened.Close()
			}

			got, err := out.lstat(in + rel)
			want, wantErr := out.root.Lstat(in + rel)
			agreesOnAbsence := errors.Is(err, os.ErrNotExist) == errors.Is(wantErr, os.ErrNotExist)
			if !agreesOnAbsence || (err == nil) != (wantErr == nil) {
				t.Errorf("%s after %d bytes: got %.80v, want %.80v", rel, len(in), err, wantErr)
			} else if err == nil && !os.SameFile(got, want) {
				t.Errorf("%s after %d bytes: got the state of another file", rel, len(in))
			}
		}
	}
}
