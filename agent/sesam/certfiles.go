package sesam

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"bcm/fsm"
	"bcm/internal/filename"
	"bcm/internal/jsonfile"
)

// Host describes the server on the role's own host, for installing certificates. The zero value means that
// there is none. Orders never name files or commands.
type Host struct {
	IniDir         string   // the server's directory "ini"
	Reload         []string // command that makes the REST port load its certificate again
	DataPort       Files
	PresentTimeout time.Duration // how long it may take to present the certificate; 0 means 30 seconds
}

// Files has the paths from which a port loads its certificate, and the command that reloads them.
type Files struct {
	Cert, Key string
	CA        string // optional
	Reload    []string
}

// Files returns the files of a port.
func (h *Host) Files(port fsm.TLSPort) Files {
	if port == fsm.DataPort {
		return h.DataPort
	}
	return Files{Cert: h.path("sesam.https.crt"), Key: h.path("sesam.https.key"), Reload: h.Reload}
}

func (h *Host) path(name string) string { return filepath.Join(h.IniDir, "ssl", name) }

// whyCannotInstall returns why no certificate can be installed, "" if it is possible.
func (h *Host) whyCannotInstall() string {
	if h.IniDir == "" {
		return "the node that manages the server does not know its directory: " +
			"set sesam.ini_dir in the configuration of an agent on the server's host"
	}

	info, err := os.Stat(h.IniDir)
	if err != nil || !info.IsDir() {
		return fmt.Sprintf("sesam.ini_dir in the agent's configuration is %s, which is not a directory on its host",
			h.IniDir)
	}

	return ""
}

// whyCannotInstallOn is like whyCannotInstall, for one port.
func (h *Host) whyCannotInstallOn(port fsm.TLSPort) string {
	if h.Files(port).Cert == "" {
		return "its files are unknown: set sesam.data_port in the configuration of an agent on the server's host"
	}
	return h.whyCannotInstall()
}

// portFiles replaces the files of one port, and can put the old ones back.
type portFiles struct {
	Files

	host        *Host
	copyNames   map[string]string // by path
	rollbackDir string            // has the old files while new ones are tried
	previousDir string            // has them afterwards
	old         map[string][]byte // their contents by path; nil for a file whose absence was confirmed
}

func (h *Host) portFiles(port fsm.TLSPort) *portFiles {
	f := &portFiles{Files: h.Files(port), host: h}
	stem, suffix := "sesam.https", ""
	if port == fsm.DataPort {
		stem, suffix = "data", "-data"
	}

	f.rollbackDir, f.previousDir = h.path("bcm-before"+suffix), h.path("bcm-previous"+suffix)
	f.copyNames = map[string]string{f.Cert: stem + ".crt", f.Key: stem + ".key"}
	if f.CA != "" {
		f.copyNames[f.CA] = stem + ".ca"
	}

	return f
}

// writePair writes a certificate, its key and, if both the file and the order have one, its CA.
func (f *portFiles) writePair(p *fsm.KeyPair) error {
	err := errors.Join(f.write(f.Key, []byte(p.Key)), f.write(f.Cert, p.Certificate))
	if err != nil || f.CA == "" || len(p.CA) == 0 {
		return err
	}

	return f.write(f.CA, p.CA)
}

// write writes a file for the server's user. Others can read only that of the CA.
func (f *portFiles) write(path string, data []byte) error {
	mode := fs.FileMode(0o600)
	if path == f.CA {
		mode = 0o644
	}

	if err := f.makeParent(path); err != nil {
		return err
	}
	if err := jsonfile.Replace(path, data, mode); err != nil {
		return err
	}

	return f.host.chownToServer(path)
}

// makeParent creates the directory of a file, which a newly installed server lacks.
func (f *portFiles) makeParent(path string) error {
	switch err := os.Mkdir(filepath.Dir(path), 0o700); {
	case errors.Is(err, fs.ErrExist):
		return nil
	case err != nil:
		return err
	}

	return f.host.chownToServer(filepath.Dir(path))
}

// backUp copies the current files to rollbackDir. If that exists, an earlier attempt was
// interrupted, and the current files may be incomplete ones of that attempt, so the existing
// copy is kept.
func (f *portFiles) backUp() error {
	if err := f.makeParent(f.rollbackDir); err != nil {
		return err
	}

	switch copies, err := os.ReadDir(f.rollbackDir); {
	case err == nil:
		return f.readOld(len(copies) == 0)
	case !filename.IsAbsent(f.rollbackDir, err):
		return err
	}

	if err := f.readOld(false); err != nil {
		return err
	}

	dir, err := os.MkdirTemp(filepath.Dir(f.rollbackDir), "."+filepath.Base(f.rollbackDir)+"-*")
	if err != nil {
		return err
	}
	if err := f.copyTo(dir); err != nil {
		return errors.Join(err, removeTree(dir))
	}

	return os.Rename(dir, f.rollbackDir)
}

// readOld records the files to restore, so that a rollback depends on no further read. A file without a copy counts
// as it is now, unless an interrupted attempt has found no file at all.
func (f *portFiles) readOld(hadNone bool) error {
	f.old = make(map[string][]byte)
	for path, name := range f.copyNames {
		data, err := readIfPresent(filepath.Join(f.rollbackDir, name))
		if err == nil && data == nil && !hadNone {
			data, err = readIfPresent(path)
		}
		if err != nil {
			return err
		}

		f.old[path] = data
	}

	return nil
}

// readIfPresent returns the contents of a file, or nil if its directory confirms that there is none.
func readIfPresent(path string) ([]byte, error) {
	switch data, err := os.ReadFile(path); {
	case filename.IsAbsent(path, err):
		return nil, nil
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w, but its directory doesn't confirm that; check its links and mounts", err)
	default:
		return data, err
	}
}

// copyTo writes the old files to a directory. The server's user owns the copies, because a later agent may run
// as that user.
func (f *portFiles) copyTo(dir string) error {
	for path, data := range f.old {
		if data == nil {
			continue
		}
		if err := f.write(filepath.Join(dir, f.copyNames[path]), data); err != nil {
			return err
		}
	}

	return f.host.chownToServer(dir)
}

// finishBackup turns the copy of the replaced files into the permanent backup. If that fails, it
// removes the copy, because the next attempt would mistake it for the copy of an interrupted
// attempt.
func (f *portFiles) finishBackup() error {
	err := removeTree(f.previousDir)
	if err == nil {
		err = os.Rename(f.rollbackDir, f.previousDir)
	}
	if err != nil {
		err = errors.Join(err, removeTree(f.rollbackDir))
	}

	return err
}

// restore restores as many of the previous files as it can. had reports whether there was a certificate or
// a key.
func (f *portFiles) restore() (had bool, failed error) {
	for path, data := range f.old {
		if data != nil {
			had = had || path != f.CA
			failed = errors.Join(failed, f.write(path, data))
		} else if err := os.Remove(path); !filename.IsAbsent(path, err) {
			failed = errors.Join(failed, err)
		}
	}

	if failed != nil {
		return had, failed
	}

	return had, removeTree(f.rollbackDir)
}
