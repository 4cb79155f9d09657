package source

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/inflight"
)

// linkedSince returns the time since which an absolute path has surely led to a target, by links that root has made.
// It goes by the times of the inodes' last changes, which their owners can't set back.
func linkedSince(path, target string) (since time.Time) {
	at, ahead := "/", strings.Split(path, "/")

	for links := 0; len(ahead) > 0 && links <= maxLinks; {
		next := filepath.Join(at, ahead[0])
		ahead = ahead[1:]

		to, err := os.Readlink(next)
		isLink := err == nil
		isAboveTarget := next == "/" || strings.HasPrefix(target+"/", next+"/")

		switch {
		case isAboveTarget, isLink && isDeployment(next, to):
		case isLink && !isMadeByRoot(next):
			return time.Now()
		case placedAt(next).After(since):
			since = placedAt(next)
		}

		if !isLink {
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

// isDeployment reports whether a link has the usual name, and stays in its own folder. A user who can replace it could
// as well rename its target, and so gains nothing by it.
func isDeployment(link, to string) bool {
	folder := filepath.Dir(link)
	if !filepath.IsAbs(to) {
		to = folder + "/" + to
	}

	resolved, err := filepath.EvalSymlinks(to)

	return err == nil && filepath.Base(link) == "current" && strings.HasPrefix(resolved, folder+"/")
}

// isMadeByRoot is false on a share, where owners and times are only what its server says.
func isMadeByRoot(link string) bool {
	f, err := os.OpenFile(link, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return false
	}
	defer f.Close()

	info, err := f.Stat()

	return err == nil && backup.IsOwnedByRoot(info) && !inflight.IsRemote(int(f.Fd()))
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
