package source

import (
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// uuidQuery is an ioctl whose answer has a UUID.
type uuidQuery struct {
	request        uintptr
	offset, length int
}

// uuidQueries has the file systems that tell their UUID through an ioctl.
var uuidQueries = map[uint32]uuidQuery{
	unix.BTRFS_SUPER_MAGIC: {0x8400941f, 16, 16}, // BTRFS_IOC_FS_INFO, which is the same for all subvolumes
	unix.XFS_SUPER_MAGIC:   {0x80705864, 64, 16}, // XFS_IOC_FSGEOMETRY_V1
	unix.MSDOS_SUPER_MAGIC: {0x80047213, 0, 4},   // FAT_IOCTL_GET_VOLUME_ID
	unix.F2FS_SUPER_MAGIC:  kernelsUUID,
	unix.TMPFS_MAGIC:       kernelsUUID,
}

// kernelsUUID is FS_IOC_GETFSUUID, which Linux has since 6.9.
var kernelsUUID = uuidQuery{0x80111500, 1, 16}

// identifyFileSystem returns the file system that a path leads to, or the zero value if the path can't be opened.
func identifyFileSystem(at string) fsm.FileSystemID {
	opened, err := os.OpenFile(at, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if errors.Is(err, unix.ENOTDIR) {
		resolved, _ := backup.ResolveLinks(at) // the kernel has just followed them
		opened, err = os.OpenFile(path.Dir(resolved), os.O_RDONLY|unix.O_DIRECTORY, 0)
	}
	if err != nil {
		return fsm.FileSystemID{}
	}
	defer func() { _ = opened.Close() }() // it was only read from

	var st unix.Statfs_t
	if unix.Fstatfs(int(opened.Fd()), &st) != nil {
		return fsm.FileSystemID{}
	}

	id := fsm.FileSystemID{Type: uint32(st.Type)}
	switch id.Type {
	case unix.EXT4_SUPER_MAGIC, zfsMagic: // others derive this number from the device, which may change with a start
		id.Name = fmt.Sprintf("%08x%08x", uint32(st.Fsid.Val[0]), uint32(st.Fsid.Val[1]))
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC:
		id.Name = exportedPath(opened)
	case unix.TMPFS_MAGIC:
		boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // without it, a restart counts as another one
		id.Boot = strings.TrimSpace(string(boot))
	}
	if query, ok := uuidQueries[id.Type]; ok {
		id.Name = query.ask(opened)
	}

	return id
}

// ask returns the UUID in hexadecimal digits, or "" if there is none.
func (q uuidQuery) ask(opened *os.File) string {
	var answer [1024]byte
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, opened.Fd(), q.request, uintptr(unsafe.Pointer(&answer)))
	if errno != 0 {
		return ""
	}

	return hex.EncodeToString(answer[q.offset:][:q.length])
}

// exportedPath returns the share of an open directory, such as /export/a for nas:/export/a. It leaves the server out,
// because nodes may know it by different names.
func exportedPath(opened *os.File) string {
	at, _ := backup.PathOfOpen(opened) // no mount has an empty path
	for _, m := range slices.Backward(realMounts()) {
		if _, within := relativeTo(m.Point, at); within {
			_, export, _ := strings.Cut(strings.TrimPrefix(m.Source, "//"), "/")
			return strings.ToValidUTF8(strings.ToLower(path.Join("/", export, m.Root)), "\uFFFD")
		}
	}

	return ""
}

// withMountIDs returns the file systems of a coverage together with those of the lasting mounts that it has read.
func (s *Source) withMountIDs(c *attributes.Coverage) map[string]fsm.FileSystemID {
	ids := maps.Clone(c.FileSystemIDs)
	for _, stored := range c.Mounts {
		t, _ := s.pathOf(stored)
		_, isSkipped := slices.BinarySearch(c.Skipped, stored)
		origin := s.originOf(stored)
		if t != nil && !isSkipped && !isTransient(origin, t.origin) {
			ids[origin] = identifyFileSystem(origin)
		}
	}

	return ids
}

// OtherFileSystems returns the paths at or below a source path that are on another file system than during the backup.
func (s *Scope) OtherFileSystems(source string) (found []string) {
	for _, at := range slices.Sorted(maps.Keys(s.coverage.FileSystemIDs)) {
		if _, isWithin := relativeTo(source, at); !isWithin {
			continue
		}

		existing, _, _ := backup.SplitExisting(at) // after an error, the file system is unknown
		if identifyFileSystem(existing).IsOtherThan(s.coverage.FileSystemIDs[at]) {
			found = append(found, at)
		}
	}

	return found
}

// FileSystemsAt returns the file system that a path is on or would be created on, and the lasting mounts below it.
func FileSystemsAt(place string) backup.FileSystems {
	existing, missing, _ := backup.SplitExisting(place) // after an error, the file system is unknown
	found := backup.FileSystems{place: identifyFileSystem(existing)}
	resolved := path.Join(existing, missing)

	for _, m := range realMounts() {
		rel, isWithin := relativeTo(resolved, m.Point)
		if !isWithin || m.Point == resolved || isTransient(m.Point, resolved) {
			continue
		}

		// A share is known by its address, because the restore may not need it, and its server may be down.
		id := fsm.FileSystemID{Type: unix.NFS_SUPER_MAGIC, Name: m.Source}
		if strings.HasPrefix(m.Source, "/dev/") {
			id = identifyFileSystem(m.Point)
		}

		found[path.Join(place, rel)] = id
	}

	return found
}
