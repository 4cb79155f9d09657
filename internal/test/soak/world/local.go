package world

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
)

// LocalPath returns a path that leads to another folder on each machine: it is a link below the working
// directory of the process that follows it.
func (w *World) LocalPath() string { return filepath.Join(w.Root, "local") }

// home is the working directory of the machine's node.
func (m *Machine) home() string { return filepath.Dir(m.DataDir) }

// LocalDir returns the folder that the machine has at [World.LocalPath].
func (m *Machine) LocalDir() string { return filepath.Join(m.home(), "local") }

// install gives the machine an ID and a local folder.
func (m *Machine) install() error {
	return errors.Join(os.MkdirAll(m.LocalDir(), 0o700),
		os.WriteFile(filepath.Join(m.home(), "machine-id"), []byte(rand.Text()), 0o600))
}

// NewDisk is like [World.NewShare] for a disk in the machine's local folder.
func (m *Machine) NewDisk(name string) (mounted, direct string, err error) {
	mounted, direct = filepath.Join(m.LocalDir(), name), filepath.Join(m.home(), "disks", name)
	return mounted, direct, mountTwice("tmpfs", mounted, direct)
}
