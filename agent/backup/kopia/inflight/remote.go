package inflight

import (
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/internal/mounttable"
)

// remoteTypes maps the numbers by which statfs reports network and cluster file systems to their
// names in the table of mounts.
var remoteTypes = map[uint32][]string{
	unix.AFS_FS_MAGIC:      {"afs"},
	unix.AFS_SUPER_MAGIC:   {"afs"},
	unix.CEPH_SUPER_MAGIC:  {"ceph"},
	unix.CIFS_SUPER_MAGIC:  {"cifs"},
	unix.CODA_SUPER_MAGIC:  {"coda"},
	unix.FUSE_SUPER_MAGIC:  {"fuse", "virtiofs"},
	unix.NFS_SUPER_MAGIC:   {"nfs", "nfs4"},
	unix.OCFS2_SUPER_MAGIC: {"ocfs2"},
	unix.SMB2_SUPER_MAGIC:  {"cifs", "smb3"},
	unix.V9FS_MAGIC:        {"9p"},
	0x01161970:             {"gfs2"},
	0x0bd00bd0:             {"lustre"},
	0x18031977:             {"wekafs"},
	0x19830326:             {"beegfs"},
	0x20030528:             {"pvfs2"},
	0x47504653:             {"gpfs"},
	0x786f4256:             {"vboxsf"},
	0xaad7aaea:             {"panfs"},
}

// localHelpers are FUSE file systems that many hosts have, and that show no data of a server.
var localHelpers = []string{"fuse.gvfsd-fuse", "fuse.lxcfs", "fuse.portal", "fuse.snapfuse", "fuse.squashfuse"}

// IsRemote reports whether an open file is on a network, cluster or FUSE file system. FUSE file
// systems on a local disk, such as NTFS, don't count.
func IsRemote(fd int) bool {
	var system unix.Statfs_t
	if unix.Fstatfs(fd, &system) != nil {
		return false
	}
	if system.Type != unix.FUSE_SUPER_MAGIC {
		return remoteTypes[uint32(system.Type)] != nil
	}

	var st unix.Statx_t
	err := unix.Statx(fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, 0, &st)

	return err != nil || st.Dev_major == 0
}

// RemoteMounts returns the mount points of the file systems that may be remote, including those
// that are mounted on demand. It touches none of them, so it returns even if a server is gone.
func RemoteMounts() []string {
	mounts, _ := mounttable.Read() // without the table, none are known
	return remotePoints(mounts)
}

func remotePoints(mounts []mounttable.Mount) (points []string) {
	for _, m := range mounts {
		if mayBeRemote(m.Point, m.Type) {
			points = append(points, m.Point)
		}
	}

	return points
}

func mayBeRemote(point, fileSystem string) bool {
	if fileSystem == "autofs" { // systemd also mounts these local ones on demand
		return !strings.HasPrefix(point, "/proc/") && !slices.Contains([]string{"/boot", "/boot/efi", "/efi"}, point)
	}

	mainType, _, _ := strings.Cut(fileSystem, ".")
	for _, names := range remoteTypes {
		if slices.Contains(names, mainType) {
			return !slices.Contains(localHelpers, fileSystem)
		}
	}

	return false
}
