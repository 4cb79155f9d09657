package simulation

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"
)

// tree has the files, folders and links below a folder by their paths, and the folder itself as ".".
type tree map[string]entry

// entry is what a restore must bring back. The zero value stands for a missing one.
type entry struct {
	content
	mode        fs.FileMode // with the type
	user, group uint32
	modified    int64 // in nanoseconds since 1970
}

// content is the data of a file, or the target of a link.
type content struct {
	sum  [sha256.Size]byte
	size int
}

func (e entry) String() string {
	if e == (entry{}) {
		return "nothing"
	}

	return fmt.Sprintf("%v %d:%d %v, %d bytes (%.4x)",
		e.mode, e.user, e.group, time.Unix(0, e.modified).UTC(), e.size, e.sum)
}

func readTree(dir string) (tree, error) {
	t := tree{}
	folder := os.DirFS(dir)

	return t, fs.WalkDir(folder, ".", func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			t[path], err = readEntry(folder, path)
		}

		return err
	})
}

func readEntry(folder fs.FS, path string) (entry, error) {
	info, err := fs.Lstat(folder, path)
	if err != nil {
		return entry{}, err
	}

	var data []byte
	if info.Mode().IsRegular() {
		data, err = fs.ReadFile(folder, path)
	} else if !info.IsDir() {
		var target string
		target, err = fs.ReadLink(folder, path)
		data = []byte(target)
	}

	stat := info.Sys().(*syscall.Stat_t)

	return entry{
		content:  content{sha256.Sum256(data), len(data)},
		mode:     info.Mode(),
		user:     stat.Uid,
		group:    stat.Gid,
		modified: info.ModTime().UnixNano(),
	}, err
}

// paths returns the sorted paths of the entries that match.
func (t tree) paths(match func(entry) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(path string) bool { return !match(t[path]) })
}

// differences describes each path at which a restored tree equals none of the versions that its backup
// may have read. A path that the backup has left out may be missing, but not wrong.
func (t tree) differences(versions []tree, leftOut omissions) (wrong []string) {
	paths := maps.Clone(t)
	maps.Copy(paths, versions[0])

	for _, path := range slices.Sorted(maps.Keys(paths)) {
		got, exists := t[path]
		if !exists && leftOut.cover(path) {
			continue
		}
		if !slices.ContainsFunc(versions, func(v tree) bool { return v[path] == got }) {
			wrong = append(wrong, fmt.Sprintf("%q is %v, want %v", path, got, versions[len(versions)-1][path]))
		}
	}

	return wrong
}
