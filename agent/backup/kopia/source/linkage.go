package source

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// linkedSince returns the time since which an absolute path has surely led to a target. It goes by the times of the
// inodes' last changes, which their owners can't set back.
func linkedSince(path, target string) (since time.Time) {
	at, ahead := "/", strings.Split(path, "/")

	for links := 0; len(ahead) > 0 && links <= maxLinks; {
		next := filepath.Join(at, ahead[0])
		ahead = ahead[1:]

		isAboveTarget := next == "/" || strings.HasPrefix(target+"/", next+"/")
		placed := placedAt(next)
		if !isAboveTarget && placed.After(since) {
			since = placed
		}

		to, err := os.Readlink(next)
		if err != nil { // it is no link
			at = next
			continue
		}

		if filepath.IsAbs(to) {
			at = "/"
		}
		ahead, links = append(strings.Split(to, "/"), ahead...), links+1
	}

	if at != target {
		return time.Now() // it has just changed
	}

	return since
}

// placedAt returns the latest time at which an entry may have got its name. That changes both it and its folder.
func placedAt(path string) time.Time {
	entry, folder := changedAt(path), changedAt(filepath.Dir(path))
	if folder.Before(entry) {
		return folder
	}

	return entry
}

func changedAt(path string) time.Time {
	var st unix.Stat_t
	if err := unix.Lstat(path, &st); err != nil {
		return time.Now()
	}

	return time.Unix(st.Ctim.Unix())
}
