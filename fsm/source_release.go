package fsm

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// A deployment moves a link from one release to the next, such as app/current from app/releases/41 to
// app/releases/42. Only the names of the folders tell that from a link to the files of somebody else.

// releaseFolders are the names under which tools for deployments keep their releases.
var releaseFolders = []string{"releases", "versions", "deployments", "deploys", "builds", "revisions"}

var digits = regexp.MustCompile(`\d+`)

// release returns the folder of the release if the link looks like that of a deployment, otherwise "". A release lies
// in a folder with a usual name, or beside the link with a number in its name.
func (r ResolvedPath) release() string {
	link, release := r.Path, r.Target
	for link != "/" && path.Base(link) == path.Base(release) { // the path may go on behind the link
		link, release = path.Dir(link), path.Dir(release)
	}

	for ; !isWithin(link, release); release = path.Dir(release) { // the link may name a folder within the release
		isBeside := path.Dir(link) != "/" && isWithin(release, path.Dir(link))
		if isInReleaseFolder(release) || isBeside && digits.MatchString(path.Base(release)) {
			return release
		}
	}

	return ""
}

func isInReleaseFolder(release string) bool {
	return slices.Contains(releaseFolders, path.Base(path.Dir(release)))
}

// mayMoveTo reports whether a path lies in what looks like another release of the link's deployment.
func (r ResolvedPath) mayMoveTo(p string) bool {
	release := r.release()
	rest, isSibling := strings.CutPrefix(p, path.Dir(release)+"/")
	name, other := path.Base(release), strings.Split(rest, "/")[0]

	switch {
	case release == "" || !isSibling || !digits.MatchString(name):
		return false
	case isInReleaseFolder(release): // the names may be those of commits
		return true
	}

	return digits.ReplaceAllString(name, "0") == digits.ReplaceAllString(other, "0")
}

// isReleaseAfter reports whether a link has only moved on as a deployment moves it.
func (r ResolvedPath) isReleaseAfter(old ResolvedPath) bool {
	before, after := old.release(), r.release()
	areSiblings := before != "" && after != "" && path.Dir(before) == path.Dir(after)
	isAsDeep := strings.Count(r.Target, "/") == strings.Count(old.Target, "/")

	return areSiblings && isAsDeep && SystemFolder(r.Target) == SystemFolder(old.Target)
}
