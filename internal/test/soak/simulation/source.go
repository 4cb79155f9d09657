package simulation

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"bcm/internal/test/soak/world"
)

// source is the folder that a task backs up.
type source struct {
	client, task            string         // their first names
	shared, direct          string         // see [world.World.NewShare]
	root                    string         // at which the task finds it
	host                    *world.Machine // that has it on a local disk; nil for a share
	cloneFiles              tree           // while a clone acts for the host
	versions                []tree         // all that it has had, oldest first
	copies                  int
	twoPaths                bool        // its task also names [secondPath]
	retentions              []retention // that may be in effect; a request that failed may have arrived
	accepted                omissions
	hasImage, imageAccepted bool // see [addPartialImage]

	observed int // the version at the last successful look at the backups
}

// Each source has these entries.
const (
	topFile       = "Read me, ä 字"
	privateFolder = "accounts"
	secondPath    = "media"
)

func (s *source) newest() int { return len(s.versions) - 1 }

func (s *source) path(name string) string { return filepath.Join(s.direct, "files", name) }

// taskPaths returns the paths that the task names.
func (s *source) taskPaths() []string {
	root := filepath.Join(s.root, "files")
	if s.twoPaths {
		return []string{root, filepath.Join(root, secondPath)}
	}

	return []string{root}
}

// addVersion records what the folder has now.
func (s *source) addVersion() error {
	t, err := readTree(s.path(""))
	s.versions = append(s.versions, t)

	return err
}

// create makes the entries that each source has.
func (s *source) create() (err error) {
	for _, folder := range []string{"0", "1", "2", privateFolder, secondPath} {
		err = errors.Join(err, os.MkdirAll(s.path(folder), 0o750))
	}

	files := []string{topFile, privateFolder + "/ledger", secondPath + "/photo"}
	for _, name := range files {
		err = errors.Join(err, os.WriteFile(s.path(name), []byte(s.task+name), 0o640))
	}

	return errors.Join(err, os.Symlink(topFile, s.path("link")), os.Chown(s.path(privateFolder), 1000, 1001))
}

var modes = []fs.FileMode{0o600, 0o644, 0o444, 0o755, 0o750 | fs.ModeSetgid, 0o711 | fs.ModeSetuid}

// attributesOf derives a mode, owners and a date from random bytes.
func attributesOf(random []byte) entry {
	return entry{
		mode:     modes[int(random[0])%len(modes)],
		user:     uint32(random[1]%3) * 1000,
		group:    uint32(random[2]%3) * 1001,
		modified: time.Date(1990, time.Month(random[3]), 1, 0, 0, 0, int(random[4]), time.UTC).UnixNano(),
	}
}

func setAttributes(path string, e entry) error {
	return errors.Join(os.Chown(path, int(e.user), int(e.group)), os.Chmod(path, e.mode),
		os.Chtimes(path, time.Time{}, time.Unix(0, e.modified)))
}

func randomBytes(r *rand.Rand, size int) []byte {
	data := make([]byte, size)
	for i := range data {
		data[i] = byte(r.Uint32())
	}

	return data
}

// write stores a file with random content and attributes.
func (s *source) write(r *rand.Rand, name string, size int) error {
	data := randomBytes(r, size)
	return s.replace(name, data, attributesOf(data))
}

// replace stores a file so that readers see all of it or nothing.
func (s *source) replace(name string, data []byte, attributes entry) error {
	draft := filepath.Join(s.direct, "draft")

	return errors.Join(os.WriteFile(draft, data, 0o600), setAttributes(draft, attributes),
		os.Rename(draft, s.path(name)), s.addVersion())
}

// change writes a few small files.
func (s *source) change(r *rand.Rand, files int) (err error) {
	for range files {
		err = errors.Join(err, s.write(r, fmt.Sprintf("%d/%d", r.IntN(3), r.IntN(2)), 10_000+r.IntN(30_000)))
	}

	return err
}

// swapFolders gives two folders each other's names.
func (s *source) swapFolders(r *rand.Rand) error {
	first := r.IntN(3)
	a, b := fmt.Sprint(first), fmt.Sprint((first+1)%3)

	return unix.Renameat2(unix.AT_FDCWD, s.path(a), unix.AT_FDCWD, s.path(b), unix.RENAME_EXCHANGE)
}

// renumber gives all files other inode numbers, as some servers do after a restart.
func (s *source) renumber(*rand.Rand) error {
	const script = `cd "$0"; cp -a files copy
		find copy -type f -printf '%P\n' | xargs -I@ mv copy/@ files/@; rm -r copy`

	return exec.CommandContext(context.Background(), "sh", "-ec", script, s.direct).Run()
}

// changeUnnoticeably gives a file other content with the same size and attributes.
func (s *source) changeUnnoticeably(r *rand.Rand) error {
	now := s.versions[s.newest()]
	name := pick(r, now.paths(func(e entry) bool { return e.mode.IsRegular() }))

	return s.replace(name, randomBytes(r, now[name].size), now[name])
}

// changeAttributes gives a file or a folder another mode and other owners, but keeps its date.
func (s *source) changeAttributes(r *rand.Rand) error {
	now := s.versions[s.newest()]
	name := pick(r, now.paths(func(e entry) bool { return e.mode.Type() != fs.ModeSymlink }))

	attributes := attributesOf(randomBytes(r, 8))
	attributes.modified = now[name].modified

	return setAttributes(s.path(name), attributes)
}

// shrink removes nearly all data, which makes the next backups suspicious.
func (s *source) shrink(*rand.Rand) (err error) {
	for _, name := range s.versions[s.newest()].paths(func(e entry) bool { return e.size > 1000 }) {
		err = errors.Join(err, os.Remove(s.path(name)))
	}

	return err
}
