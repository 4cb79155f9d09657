package fsm

import (
	"path"
	"slices"
	"strings"
	"unicode"
)

// A deployment moves a link from one release to the next, such as app/current from app/releases/41 to
// app/releases/42. Releases can have any name. So a link may only move unasked if the names look like releases, but
// all that lies beside its target is kept from other clients.

// releaseFolders are the names under which tools for deployments keep their releases.
var releaseFolders = []string{"releases", "versions", "deployments", "deploys", "builds", "revisions"}

// location cuts off the part of the path that goes on behind the link.
func (r ResolvedPath) location() ResolvedPath {
	for r.Path != "/" && path.Base(r.Path) == path.Base(r.Target) {
		r = ResolvedPath{Path: path.Dir(r.Path), Target: path.Dir(r.Target)}
	}

	return r
}

// isBeside reports whether a path lies in the folder of a link. The root doesn't count, since it has everything.
func (r ResolvedPath) isBeside(p string) bool {
	return path.Dir(r.Path) != "/" && isWithin(p, path.Dir(r.Path))
}

// release returns the folder of the release if the link looks like that of a deployment, otherwise "". A release lies
// in a folder with a usual name, or beside the link with a number in its name.
func (r ResolvedPath) release() string {
	link := r.location()

	// The link may name a folder within the release.
	for release := link.Target; !isWithin(link.Path, release); release = path.Dir(release) {
		isInReleaseFolder := slices.Contains(releaseFolders, path.Base(path.Dir(release)))
		if isInReleaseFolder || link.isBeside(release) && hasDigit(path.Base(release)) {
			return release
		}
	}

	return ""
}

// isReleaseAfter reports whether a link has only moved on as a deployment moves it.
func (r ResolvedPath) isReleaseAfter(old ResolvedPath) bool {
	before, after := old.release(), r.release()
	areSiblings := before != "" && after != "" && path.Dir(before) == path.Dir(after)
	isAsDeep := strings.Count(r.Target, "/") == strings.Count(old.Target, "/")

	return areSiblings && isAsDeep && SystemFolder(r.Target) == SystemFolder(old.Target)
}

// folderOfReleases returns the folder in which a link may lead elsewhere at any time. It is "" without a link, and
// for the root.
func (r ResolvedPath) folderOfReleases() string {
	if r.Path == r.Target {
		return ""
	}

	link, release := r.location(), r.release()
	parent := path.Dir(link.Target)
	folder := parent

	switch {
	case release != "":
		folder = path.Dir(release)
	case link.isBeside(link.Target): // such as blue/public
		folder = path.Dir(link.Path)
	case hasDigit(path.Base(parent)) && !hasDigit(path.Base(link.Target)): // such as app-1.2/public
		folder = path.Dir(parent)
	}

	return strings.TrimSuffix(folder, "/")
}

// nameIn returns the first word of the target's name in a folder of releases: "shop" for shop-1.2. It is "" if the link
// has its releases elsewhere.
func (r ResolvedPath) nameIn(folder string) string {
	words := wordsOf(strings.TrimPrefix(r.Target, folder))
	if len(words) == 0 || r.folderOfReleases() != folder {
		return ""
	}

	return words[0]
}

// isNamedAfter reports whether the name of a release is a word of the link's path, or that of its earlier releases.
// A version, a date or a commit says nothing about its owner.
func (r ResolvedPath) isNamedAfter(earlier ResolvedPaths, folder string) bool {
	name := r.nameIn(folder)
	hasName := func(old ResolvedPath) bool { return old.nameIn(folder) == name }
	continuesName := name != "" && !hasDigit(name) && slices.ContainsFunc(earlier, hasName)

	return continuesName || slices.Contains(wordsOf(r.Path), name)
}

// sharesNameWith reports whether the name of a release would fit other links, too.
func (r ResolvedPath) sharesNameWith(others ResolvedPaths, folder string) bool {
	name := r.nameIn(folder)

	return slices.ContainsFunc(others, func(other ResolvedPath) bool {
		return other.nameIn(folder) == name || slices.Contains(wordsOf(other.Path), name)
	})
}

func wordsOf(p string) []string {
	return strings.FieldsFunc(p, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
}

func hasDigit(name string) bool { return strings.ContainsFunc(name, unicode.IsDigit) }
