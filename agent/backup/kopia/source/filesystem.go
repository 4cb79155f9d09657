package source

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"bcm/internal/mounttable"
)

const zfsMagic = 0x2fc12fc1

// fileSystemOf returns the type of the file system of an open file, or 0 if it is unknown.
func fileSystemOf(fd int) uint32 {
	var st unix.Statfs_t
	if err := unix.Fstatfs(fd, &st); err != nil {
		return 0
	}

	return uint32(st.Type)
}

// kernelFileSystems contains the types of kernel file systems such as /proc. They don't store
// files, and some of their files are endless. It doesn't contain tmpfs, where users store files,
// and autofs, below which other file systems are mounted.
var kernelFileSystems = map[uint32]bool{
	unix.BINFMTFS_MAGIC:        true,
	unix.BPF_FS_MAGIC:          true,
	unix.CGROUP2_SUPER_MAGIC:   true,
	unix.CGROUP_SUPER_MAGIC:    true,
	unix.DEBUGFS_MAGIC:         true,
	unix.DEVPTS_SUPER_MAGIC:    true,
	unix.EFIVARFS_MAGIC:        true,
	unix.HUGETLBFS_MAGIC:       true,
	unix.PROC_SUPER_MAGIC:      true,
	unix.PSTOREFS_MAGIC:        true,
	unix.RDTGROUP_SUPER_MAGIC:  true,
	unix.SECURITYFS_MAGIC:      true,
	unix.SELINUX_MAGIC:         true,
	unix.SMACK_MAGIC:           true,
	unix.SYSFS_MAGIC:           true,
	unix.TRACEFS_MAGIC:         true,
	0x19800202 /* mqueue */ :   true,
	0x62656570 /* configfs */ : true,
	0x65735543 /* fusectl */ :  true,
}

// imageFileSystems contains the types of file systems that can't be written.
var imageFileSystems = map[uint32]bool{
	unix.CRAMFS_MAGIC:         true,
	unix.EROFS_SUPER_MAGIC_V1: true,
	unix.ISOFS_SUPER_MAGIC:    true,
	unix.SQUASHFS_MAGIC:       true,
}

var (
	// snapshotPath matches where snapper, Timeshift and ZFS keep snapshots, and where NetApp, Synology
	// and QNAP show them.
	snapshotPath = regexp.MustCompile(`/(\.snapshots/\d+/snapshot|timeshift(-btrfs)?/snapshots(/[^/]+/@[^/]*)?|` +
		`\.zfs/snapshot|[.~#]snapshot|@Recently-Snapshot)$`)
	// containerPath matches where Docker, Podman, containerd and LXC mount containers. Overlays in
	// other places can be part of the machine itself, as /etc is on some systems.
	containerPath = regexp.MustCompile(`/(overlay2?/[^/]+/merged|rootfs(/overlayfs/[^/]+)?)$`)
	// snapPath matches where snaps are mounted. In containers, they are FUSE file systems.
	snapPath = regexp.MustCompile(`/snap/[^/]+/x?\d+$`)
)

// isSnapshotPath reports whether a known program keeps snapshots at a path.
func isSnapshotPath(path string) bool {
	return strings.Contains(path, "napshot") && snapshotPath.MatchString(path)
}

// Inode numbers with a fixed meaning in btrfs.
const (
	subvolumeInode   = 256
	placeholderInode = 2 // the empty directory that a snapshot has in place of a nested subvolume
)

// subvolumeInfo is the kernel's struct btrfs_ioctl_get_subvol_info_args.
type subvolumeInfo struct {
	_        [288]byte
	flags    uint64
	_        [16]byte
	parent   [16]byte
	received [16]byte
	_        [160]byte
}

const (
	getSubvolumeInfo  = 0x81f8943c // BTRFS_IOC_GET_SUBVOL_INFO
	subvolumeReadOnly = 1 | 2      // BTRFS_ROOT_SUBVOL_RDONLY or BTRFS_SUBVOL_RDONLY
)

// isBtrfsSnapshot reports whether an open subvolume is a read-only snapshot. People work in
// writable snapshots, and those received from other machines may be the only copy of their data.
func isBtrfsSnapshot(fd int) bool {
	var info subvolumeInfo
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), getSubvolumeInfo, uintptr(unsafe.Pointer(&info)))
	if errno != 0 {
		return false
	}

	var none [16]byte

	return info.flags&subvolumeReadOnly != 0 && info.parent != none && info.received == none
}

// isBackupMount reports whether "bcm backup mount" covers a name in a directory. It doesn't touch the mount, which
// may be dead or belong to another user.
func isBackupMount(dir *os.File, name string) bool {
	parent, err := os.Readlink(fmt.Sprint("/proc/self/fd/", dir.Fd()))
	mounts, _ := mounttable.Read() // without the table, it is backed up

	// A later mount at the same place, or above it, hides an earlier one.
	point := path.Join(parent, name)
	for _, m := range slices.Backward(mounts) {
		if strings.HasPrefix(point+"/", m.Point+"/") {
			return err == nil && m.Type == mounttable.BackupType && m.Point == point
		}
	}

	return false
}
