package kopia

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/storage/storagetest"
	"bcm/internal/test/testenv"
)

// randomTree creates and changes random trees with files of all types and attributes.
type randomTree struct {
	t      *testing.T
	random *rand.Rand
	root   string
	files  []string // regular files, some of them deleted
	dirs   []string
}

func newRandomTree(t *testing.T, seed uint64) *randomTree {
	t.Helper()
	root := filepath.Join(t.TempDir(), "tree")
	if err := os.Mkdir(root, 0o755); err != nil {
		t.Fatal(err)
	}

	return &randomTree{
		t:      t,
		random: rand.New(rand.NewPCG(seed, 1)),
		root:   root,
		dirs:   []string{root},
	}
}

func pickOne[T any](f *randomTree, all []T) T { return all[f.random.IntN(len(all))] }

// name returns an unused name.
func (f *randomTree) name() string {
	odd := []string{
		"a", "ä", "Büro", "latin-\xe4\xf6", "with space ", "new\nline", "-dash", "[2]", "quote\"s",
		`back\slash`, "*", "<&>", "\u2028", "\U0010fe41", strings.Repeat("long", 50),
	}
	return fmt.Sprintf("%s%d", pickOne(f, odd), f.random.IntN(1_000_000))
}

// try stops the test if preparing the tree failed.
func (f *randomTree) try(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// grow adds a file or directory of a random type.
func (f *randomTree) grow() {
	path := filepath.Join(pickOne(f, f.dirs), f.name())
	switch kind := f.random.IntN(12); {
	case kind < 2:
		f.try(os.Mkdir(path, 0o755))
		f.dirs = append(f.dirs, path)
	case kind == 2:
		f.try(os.Symlink(pickOne(f, []string{"nowhere", "/etc/passwd", "../" + f.name(), "latin-\xe4"}), path))
		f.try(unix.Lchown(path, f.random.IntN(3)*1000, f.random.IntN(3)*1000))
		f.date(path)
		return
	case kind == 3:
		f.special(path)
	case kind == 4 && len(f.files) > 0:
		if os.Link(pickOne(f, f.files), path) != nil {
			return // the file was deleted
		}
	case kind == 5:
		f.sparse(path)
		f.files = append(f.files, path)
	default:
		f.try(os.WriteFile(path, f.bytes(), 0o644))
		f.files = append(f.files, path)
	}

	f.decorate(path)
}

func (f *randomTree) bytes() []byte {
	data := make([]byte, pickOne(f, []int{0, 1, 100, 5_000, 300_000}))
	for i := range data {
		data[i] = byte(f.random.Uint32())
	}
	return data
}

// sparseUnit scales the sparse files. Comparing them takes most of the time of the tests.
var sparseUnit = testenv.Size[int64](2<<20, 10<<20)

func (f *randomTree) sparse(path string) {
	file, err := os.Create(path)
	f.try(err)
	f.try(file.Truncate(f.random.Int64N(4 * sparseUnit)))

	for range f.random.IntN(3) {
		_, err := file.WriteAt(f.bytes(), f.random.Int64N(3*sparseUnit))
		f.try(err)
	}

	f.try(file.Close())
}

func (f *randomTree) special(path string) {
	kinds := []uint32{unix.S_IFIFO, unix.S_IFSOCK}
	if os.Geteuid() == 0 && unix.Mknod(path+"?", unix.S_IFCHR, int(unix.Mkdev(1, 3))) == nil {
		f.try(os.Remove(path + "?"))
		kinds = append(kinds, unix.S_IFCHR, unix.S_IFBLK)
	}

	f.try(unix.Mknod(
		path,
		pickOne(f, kinds)|0o600,
		int(unix.Mkdev(uint32(f.random.IntN(300)), uint32(f.random.IntN(300)))),
	))
}

// decorate sets random attributes of all kinds.
func (f *randomTree) decorate(path string) {
	info, err := os.Lstat(path)
	f.try(err)
	if os.Geteuid() == 0 {
		f.try(os.Lchown(path, f.random.IntN(3)*1000, f.random.IntN(3)*1000))
	}

	mode := uint32(f.random.IntN(0o1000))
	if f.random.IntN(4) == 0 {
		mode |= uint32(f.random.IntN(8)) << 9 // setuid, setgid, sticky
	}
	if info.IsDir() {
		mode |= 0o700
	}

	f.try(unix.Chmod(path, mode))
	if info.IsDir() || info.Mode().IsRegular() {
		f.xattrs(path, info.IsDir())
	}

	f.date(path)
}

func (f *randomTree) xattrs(path string, dir bool) {
	values := map[string][]byte{}
	switch f.random.IntN(6) {
	case 0:
		values["user.note"] = []byte("a note\x00with a zero")
	case 1:
		values[attributes.AccessACL] = accessList(uint16(f.random.IntN(8)), uint16(f.random.IntN(8)))
	case 2:
		if dir {
			values[attributes.DefaultACL] = accessList(7, uint16(f.random.IntN(8)))
		} else if os.Geteuid() == 0 {
			values["security.capability"] = append([]byte{1, 0, 0, 2, 0, 4, 0, 0}, make([]byte, 12)...)
		}
	}

	for name, value := range values {
		err := unix.Setxattr(path, name, value, 0)
		if err != nil && !attributes.IsUnsupported(err) {
			f.t.Fatalf("%s: %v", name, err)
		}
	}
}

// accessList returns an access control list that names user 1000. group and mask are the
// permissions of the file's group and of the mask.
func accessList(group, mask uint16) []byte {
	list := binary.LittleEndian.AppendUint32(nil, 2)
	for _, e := range []struct {
		tag, perm uint16
		id        uint32
	}{{1, 6, ^uint32(0)}, {2, 6, 1000}, {4, group, ^uint32(0)}, {0x10, mask, ^uint32(0)}, {0x20, 0, ^uint32(0)}} {
		list = binary.LittleEndian.AppendUint16(list, e.tag)
		list = binary.LittleEndian.AppendUint16(list, e.perm)
		list = binary.LittleEndian.AppendUint32(list, e.id)
	}

	return list
}

// date sets a modification time, sometimes one far in the past or future.
func (f *randomTree) date(path string) {
	sec := pickOne(f, []int64{0, 1, -1, -2_000_000_000, 1_700_000_000, 4_102_444_800, 13_569_465_600})
	spec := unix.Timespec{Sec: sec, Nsec: f.random.Int64N(1_000_000_000)}
	f.try(unix.UtimesNanoAt(unix.AT_FDCWD, path, []unix.Timespec{spec, spec}, unix.AT_SYMLINK_NOFOLLOW))
}

// change makes a random change to an existing file.
func (f *randomTree) change() {
	if len(f.files) == 0 {
		return
	}

	path := pickOne(f, f.files)
	info, err := os.Lstat(path)
	if err != nil {
		return // deleted already
	}

	switch f.random.IntN(7) {
	case 0: // different content with the same size and time
		data := make([]byte, min(info.Size(), 1000))
		for i := range data {
			data[i] = byte(f.random.Uint32())
		}

		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		f.try(err)
		_, err = file.WriteAt(data, 0)
		f.try(err)
		f.try(file.Close())
		f.try(os.Chtimes(path, info.ModTime(), info.ModTime()))
	case 1: // replaced by a different file with the same size and time
		f.try(os.WriteFile(path+"~", make([]byte, min(info.Size(), 1<<20)), 0o600))
		f.try(os.Chtimes(path+"~", info.ModTime(), info.ModTime()))
		f.try(os.Rename(path+"~", path))
	case 2:
		f.try(os.Remove(path))
	case 3:
		f.decorate(path)
	case 4:
		to := filepath.Join(pickOne(f, f.dirs), f.name())
		if err := os.Rename(path, to); !errors.Is(err, unix.EXDEV) {
			f.try(err)
		}
		f.files = append(f.files, to)
	default:
		f.grow()
	}
}

// sameByRsync compares two trees with rsync, including all attributes.
func sameByRsync(t *testing.T, want, got string) {
	t.Helper()
	program, err := exec.LookPath("rsync")
	if err != nil {
		t.Skip("rsync was not found")
	}

	out, err := exec.CommandContext(t.Context(), program, "-aHAXS", "--checksum", "--dry-run",
		"--itemize-changes", "--delete",
		want+"/", got+"/").CombinedOutput()
	if err != nil || len(out) > 0 {
		t.Errorf("rsync finds differences: %v\n%s", err, out)
	}
}

// A restored tree is identical to the original, also after changes between backups.
func TestRandomTrees(t *testing.T) {
	eachSeedAndBackend(t, 3, 2, func(t *testing.T, seed uint64, s *storagetest.Storage) {
		f := newRandomTree(t, seed)
		w := newRepositoryOn(t, s, Options{ctimeResolution: 20 * time.Millisecond})

		for range 60 {
			f.grow()
		}

		for round := range 3 {
			snap := w.backup(f.root)
			if snap.WarningCount != 0 {
				t.Errorf("round %d: %v", round, snap.Warnings)
			}

			sameByRsync(t, f.root, w.withoutCache().restore(snap.ID))
			for range 15 {
				f.change()
			}
		}

		w.verify()
	})
}
