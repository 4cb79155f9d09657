package options

import (
	"path"
	"slices"
)

// SystemFolders returns the folders in which a new or changed file can give somebody root on a
// machine.
func SystemFolders() []string {
	return []string{
		"/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/libx32", "/opt", "/proc", "/root", "/run",
		"/sbin", "/sys", "/usr", "/var/lib", "/var/run", "/var/spool",
	}
}

// dataFolders lie in system folders, but contain only data of users.
var dataFolders = []string{"/dev/shm", "/run/media"}

// SystemFolder returns a system folder that an absolute path is in or contains, "" if there is
// none.
func SystemFolder(dir string) string {
	dir = path.Clean(dir)
	if !path.IsAbs(dir) || IsWithinAny(dir, dataFolders) {
		return ""
	}

	for _, folder := range SystemFolders() {
		if overlap(dir, folder) {
			return folder
		}
	}

	return ""
}

// IsWithinAny reports whether a clean path is one of the folders, or lies in one.
func IsWithinAny(dir string, folders []string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return isWithin(dir, path.Clean(folder)) })
}
