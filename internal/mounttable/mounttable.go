package mounttable

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// BackupType is the type of a mounted backup.
const BackupType = "fuse.bcm"

// Mount is a mounted file system.
type Mount struct {
	Device uint64
	Point  string
	Root   string // the folder of the file system that is mounted
	Type   string // such as nfs4 or fuse.glusterfs
	Source string // such as server:/export

	Options []string // those of the file system, such as vers=4.2
}

// Read returns the mounts of this process. It asks no file system, so it returns even if a server
// is gone.
func Read() ([]Mount, error) {
	table, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil, err
	}

	return Parse(string(table)), nil
}

// pathEscapes decodes the characters that the kernel escapes in paths.
var pathEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// Parse returns the mounts in a table in the format of mountinfo; see proc(5).
func Parse(table string) (mounts []Mount) {
	for line := range strings.Lines(table) {
		before, after, _ := strings.Cut(line, " - ")
		place, origin := strings.Split(before, " "), strings.Split(after, " ")
		if len(place) < 5 || len(origin) < 3 {
			continue
		}

		var major, minor uint32
		if _, err := fmt.Sscanf(place[2], "%d:%d", &major, &minor); err != nil {
			continue
		}

		mounts = append(mounts, Mount{
			Device: unix.Mkdev(major, minor),
			Point:  pathEscapes.Replace(place[4]),
			Root:   pathEscapes.Replace(place[3]),
			Type:   origin[0],
			Source: origin[1],

			Options: strings.Split(strings.TrimSpace(origin[2]), ","),
		})
	}

	return mounts
}

// Containing returns the mount that has a path without links. A later one hides those at and below its place.
func Containing(mounts []Mount, path string) (found Mount) {
	for _, m := range mounts {
		isRoot := m.Point == "/" && len(found.Point) <= 1 // the table may list it after mounts that lie on it
		if isRoot || strings.HasPrefix(path+"/", m.Point+"/") && m.Point != "/" {
			found = m
		}
	}

	return found
}
