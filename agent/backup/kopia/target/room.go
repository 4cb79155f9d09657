package target

import (
	"cmp"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"bcm/internal/mounttable"
)

// Room is the free space of a file system.
type Room struct {
	Dir           string // a directory on it, for messages
	Bytes, Inodes int64  // [math.MaxInt64] if it reports no limit
	DirSize       int64  // the room that a directory takes
	Compresses    bool

	block int64
}

// SizeOnDisk rounds the size of a file up to whole blocks.
func (r *Room) SizeOnDisk(size int64) int64 { return (size + r.block - 1) / r.block * r.block }

// Rooms has one [Room] for each file system. It is safe for concurrent use.
type Rooms struct {
	mu    sync.Mutex
	known map[roomKey]*Room
}

// roomKey is the same for bind mounts and subvolumes. A directory with a quota reports a size of its own.
type roomKey struct{ device, blocks uint64 }

// NewRooms returns an empty set of file systems.
func NewRooms() *Rooms { return &Rooms{known: map[roomKey]*Room{}} }

// Of returns the file system that has or would get a directory of a target.
func (all *Rooms) Of(t *Target, rel string) *Room {
	dir, _ := splitExisting(path.Join(t.mounts().dir, rel))
	mount := t.mounts().containing(dir)

	var system unix.Statfs_t
	_ = unix.Statfs(dir, &system) // zeros mean no limit

	key := roomKey{mount.Device, system.Blocks}
	if mount.Type == "zfs" || mount.Type == "btrfs" {
		key.blocks = 0 // their sizes vary
	}

	all.mu.Lock()
	defer all.mu.Unlock()

	if all.known[key] == nil {
		all.known[key] = newRoom(dir, mount, &system)
	}

	return all.known[key]
}

func newRoom(dir string, mount mounttable.Mount, system *unix.Statfs_t) *Room {
	unit := cmp.Or(system.Frsize, system.Bsize, BlockSize)
	r := &Room{
		Dir:        dir,
		Inodes:     freeOf(system.Files, system.Ffree),
		Compresses: mount.Type == "zfs" || slices.ContainsFunc(mount.Options, turnsCompressionOn),
		block:      min(unit, BlockSize), // shares report the size of their transfers
	}

	available := system.Bavail
	switch uint32(system.Type) {
	case unix.EXT4_SUPER_MAGIC:
		r.DirSize = r.block
		if os.Geteuid() == 0 { // root may use the reserved blocks, except those that ext4 keeps for itself
			available = max(available, system.Bfree-min(system.Bfree, system.Blocks/50, 4096))
		}
	case unix.BTRFS_SUPER_MAGIC:
		r.block = 1 // it stores small files with their metadata
	case unix.FUSE_SUPER_MAGIC:
		r.Inodes = math.MaxInt64 // many programs make this number up
	}

	r.Bytes = freeOf(system.Blocks, min(available, uint64(math.MaxInt64/unit))*uint64(unit))
	return r
}

func turnsCompressionOn(option string) bool {
	return strings.HasPrefix(option, "compress") && !strings.Contains(option, "=no")
}

// freeOf returns the available bytes or inodes of a file system. A total of zero means that it has no fixed limit.
func freeOf(total, available uint64) int64 {
	if total == 0 {
		return math.MaxInt64
	}
	return int64(min(available, math.MaxInt64))
}

// RoomOfReplaced returns the bytes that become free when f replaces a file. ok is false if it replaces none, or
// one that has further names.
func (t *Target) RoomOfReplaced(f *File) (bytes int64, ok bool) {
	if !f.Replaces {
		return 0, false
	}
	return t.roomOf(f.Path)
}

func (t *Target) roomOf(rel string) (bytes int64, ok bool) {
	info, err := t.lstat(rel)
	if err != nil {
		return 0, false
	}

	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok || st.Nlink > 1 && !info.IsDir() {
		return 0, false
	}

	return st.Blocks * 512, true
}

// RoomOfLeftovers returns what becomes free when a restore removes the temporary files of ended ones from a
// directory.
func (t *Target) RoomOfLeftovers(rel string) (bytes, inodes int64) {
	if t.dirMissing {
		return 0, 0
	}

	dir, err := t.openDir(rel)
	if err != nil {
		return 0, 0
	}
	defer func() { _ = dir.Close() }() // it was only read from

	count := func(rel string, _ fs.DirEntry, _ error) error {
		if n, ok := t.roomOf(rel); ok {
			bytes, inodes = bytes+n, inodes+1
		}
		return nil
	}

	for err == nil {
		var names []string
		names, err = dir.Readdirnames(listBatch)

		for _, name := range names {
			// The readers of an earlier attempt end with their workspace.
			at := path.Join(rel, name)
			if isTemporary(name) && (strings.HasPrefix(name, t.workspaceName()) || t.isAbandoned(at)) {
				_ = fs.WalkDir(t.root.FS(), at, count) // count returns no error
			}
		}
	}

	return bytes, inodes
}
