package source

import (
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/inflight"
	"bcm/fsm"
	"bcm/fsm/table"
)

// anyTime is later than each task, however the clocks of the nodes differ.
var anyTime = time.Unix(0, math.MaxInt64)

// addLink records that an absolute path has led to another one, and what the disk shows about who has chosen that.
func (s *Source) addLink(path, target string, owner uint32) {
	link := fsm.ResolvedPath{Path: path, Target: strings.ToValidUTF8(target, "?"), Owner: owner}
	s.Links = append(s.Links, link)

	var walked route
	end, err := walked.follow("/", path)
	hasChanged := err != nil || end != target

	chosenAt := anyTime
	if !hasChanged {
		chosenAt = latestChoice(walked.hops, target)
	}

	s.Evidence.ChosenAt = max(s.Evidence.ChosenAt, table.At(chosenAt))
	if hasChanged || slices.ContainsFunc(walked.hops, hop.leadsToOtherUser) || lacksLinkBesideDeployment(link) {
		s.Evidence.Undeployed = append(s.Evidence.Undeployed, link)
	}
}

// hop is a folder, a file or a link that a path passes.
type hop struct {
	path     string
	to       string      // the content of a link, otherwise ""
	target   string      // where the link has led
	info     fs.FileInfo // of the link
	isRemote bool
}

// route records one walk along a path. A second walk may find other links.
type route struct {
	hops  []hop
	links int
}

// follow walks from a folder as the kernel does, and returns where a path ends.
func (r *route) follow(at, path string) (end string, _ error) {
	if filepath.IsAbs(path) {
		at = "/"
	}

	for name := range strings.SplitSeq(path, "/") {
		next, err := readHop(filepath.Join(at, name))
		if err != nil {
			return "", err
		}

		next.target = next.path
		if next.to != "" {
			r.links++
			if r.links > backup.MaxLinks {
				return "", unix.ELOOP
			}
			if next.target, err = r.follow(at, next.to); err != nil {
				return "", err
			}
		}

		r.hops, at = append(r.hops, next), next.target
	}

	return at, nil
}

// readHop reads all through one descriptor, because the link may be replaced at any time.
func readHop(path string) (hop, error) {
	f, err := os.OpenFile(path, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return hop{}, err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil || info.Mode()&fs.ModeSymlink == 0 {
		return hop{path: path}, err
	}

	to := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(int(f.Fd()), "", to)

	return hop{
		path:     path,
		to:       string(to[:max(n, 0)]),
		info:     info,
		isRemote: inflight.IsRemote(int(f.Fd())),
	}, err
}

// isCurrent reports whether a link is a deployment's by its name and its place, and gives its maker nothing new.
func (h hop) isCurrent() bool {
	staysInFolder := h.to != "" && strings.HasPrefix(h.target, filepath.Dir(h.path)+"/")
	return staysInFolder && filepath.Base(h.path) == "current" && !h.leadsToOtherUser()
}

// leadsToOtherUser reports whether a user may have placed a link that leads to something of another one. The owner of
// its folder can rename anybody's link.
func (h hop) leadsToOtherUser() bool {
	if h.to == "" {
		return false
	}

	folder, folderErr := os.Lstat(filepath.Dir(h.path))
	target, targetErr := os.Lstat(h.target)
	isOwnerUnknown := folderErr != nil || targetErr != nil
	isOtherUser := func(info fs.FileInfo) bool {
		return !backup.IsOwnedByRoot(info) && backup.OwnerOf(info) != backup.OwnerOf(target)
	}

	return isOwnerUnknown || isOtherUser(h.info) || isOtherUser(folder)
}

func lacksLinkBesideDeployment(resolved fsm.ResolvedPath) bool {
	link, isNeeded := resolved.LinkBesideDeployment()
	target, _ := filepath.EvalSymlinks(link.Path)

	return isNeeded && target != link.Target
}

// latestChoice returns the time since which some hops have surely led to a target, by links that root has made. It
// goes by the times of the inodes' last changes, which their owners can't set back.
func latestChoice(hops []hop, target string) (since time.Time) {
	for _, h := range hops {
		isAboveTarget := h.path == "/" || strings.HasPrefix(target+"/", h.path+"/")
		if isAboveTarget || h.isCurrent() {
			continue
		}

		// On a share, owners and times are only what its server says.
		mayBeByCustomer := h.to != "" && (h.isRemote || !backup.IsOwnedByRoot(h.info))
		if mayBeByCustomer {
			return anyTime
		}

		if placed := placedAt(h.path); placed.After(since) {
			since = placed
		}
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
		return anyTime
	}

	return time.Unix(st.Ctim.Unix())
}
