package folders

import (
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A backup with the data directory of a node or a storage would contain its own repository and the
// grid's secrets.

// DrillMarker is a file in the folder of a drill. That folder has the files of other clients, so it counts as
// the data of its node wherever it lies.
const DrillMarker = ".bcm-drill"

// MayBeOwnData reports whether a directory with some names is worth a call of [IsOwnData].
func MayBeOwnData(names []string) bool {
	return slices.Contains(names, "lock") || slices.Contains(names, DrillMarker)
}

// IsOwnData reports whether a path relative to an open directory is the data directory of a node or a
// storage. The names in it are too common to prove that.
func IsOwnData(dir int, path string) bool {
	has := func(name string, kind uint32) bool {
		var st unix.Stat_t
		return unix.Fstatat(dir, path+"/"+name, &st, 0) == nil && st.Mode&unix.S_IFMT == kind
	}

	switch {
	case !has("lock", unix.S_IFREG):
		return has(DrillMarker, unix.S_IFREG)
	case has("endpoints.json", unix.S_IFREG) && has("identity/node.json", unix.S_IFREG):
		return true
	}

	return has("blobs", unix.S_IFDIR) && has("format", unix.S_IFREG) && namesStorage(dir, path+"/format")
}

// namesStorage reports whether a file begins with the format of a storage.
func namesStorage(dir int, path string) bool {
	fd, err := unix.Openat(dir, path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }() // it was only read from

	head := make([]byte, 32)
	_, _ = unix.Read(fd, head) // zeros name no format

	return strings.HasPrefix(string(head), "bcm-storage ") || strings.HasPrefix(string(head), "bcm-bucket-storage")
}

// IsNodeKey reports whether an entry of an open directory is the private key in the data directory of a node. A source
// path may name that directory, or lead into it.
func IsNodeKey(dir int, name string) bool { return name == "key.pem" && IsOwnData(dir, "..") }
