package sesam

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/fsm"
)

// filesWith returns a data port with some files, each of which contains its name. A name that ends with "?" is
// listed but not found, and one that ends with "/" is a directory.
func filesWith(t *testing.T, names string) *portFiles {
	t.Helper()
	h := &Host{IniDir: t.TempDir()}
	h.DataPort = Files{Cert: h.path("crt"), Key: h.path("key"), CA: h.path("ca")}

	for name := range strings.FieldsSeq("./ " + names) {
		var err error
		switch path := h.path(strings.TrimSuffix(name, "?")); name[len(name)-1] {
		case '?':
			err = os.Symlink("unmounted", path)
		case '/':
			err = os.Mkdir(path, 0o700)
		default:
			err = os.WriteFile(path, []byte(filepath.Base(name)), 0o600)
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	return h.portFiles(fsm.DataPort)
}

func TestUnconfirmedAbsenceStopsTheInstallation(t *testing.T) {
	for _, names := range []string{"crt key?", "key bcm-before-data?", "bcm-before-data/ bcm-before-data/data.key?"} {
		if err := filesWith(t, names).backUp(); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: got %v, want the error of the read", names, err)
		}
	}
}

func TestRollbackWhileTheCopiesAreNotFound(t *testing.T) {
	for names, want := range map[string]string{
		"":                         "",
		"crt key":                  "crt key",
		"crt key bcm-before-data/": "",
		"crt key bcm-before-data/ bcm-before-data/data.crt": "data.crt key",
	} {
		f, pair := filesWith(t, names), &fsm.KeyPair{Certificate: []byte("new"), Key: "new", CA: []byte("new")}
		if err := errors.Join(f.backUp(), f.writePair(pair), removeTree(f.rollbackDir)); err != nil {
			t.Fatal(err)
		}

		had, err := f.restore()
		var got []string
		for _, path := range []string{f.Cert, f.Key, f.CA} {
			if data, err := os.ReadFile(path); err == nil {
				got = append(got, string(data))
			}
		}

		if err != nil || had != (want != "") || strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, %t, %v, want %q", names, got, had, err, want)
		}
	}
}

func TestOnlyConfirmedAbsenceIsReported(t *testing.T) {
	for names, absent := range map[string]bool{"": true, "crt? ca?": false} {
		var o fsm.ObservedPort
		filesWith(t, names).host.describeFiles(&o, fsm.DataPort)
		if o.NoFiles != absent || (o.Lacks == "") != absent {
			t.Errorf("%q: got %+v", names, o)
		}
	}
}
