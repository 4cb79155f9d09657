package attributes

import (
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// Parent has the rights of a directory above a source path. A restore to the origin needs them if
// the directory is gone. The names of the JSON fields are a stored format.
type Parent struct {
	Mode   uint32            `json:"mode"`
	User   uint32            `json:"uid,omitempty"`
	Group  uint32            `json:"gid,omitempty"`
	Xattrs map[string][]byte `json:"xattrs,omitempty"`
}

// ParentsOf returns the readable directories above absolute paths, except the root directory. If a path leads
// through symlinks, those above its real place count too.
func ParentsOf(paths []string) map[string]Parent {
	places := slices.Clone(paths)
	for _, path := range paths {
		resolved, err := filepath.EvalSymlinks(path)
		if err == nil && resolved != path {
			places = append(places, resolved)
		}
	}

	all := map[string]Parent{}
	for _, path := range places {
		for dir := filepath.Dir(filepath.Clean(path)); len(dir) > 1; dir = filepath.Dir(dir) {
			var st unix.Stat_t
			xattrs, err := xattrsByPath(dir + "/").all() // with the slash, a link is followed
			if err != nil || unix.Stat(dir, &st) != nil {
				continue
			}

			all[dir] = Parent{
				Mode:   st.Mode,
				User:   st.Uid,
				Group:  st.Gid,
				Xattrs: xattrs,
			}
		}
	}

	return all
}
