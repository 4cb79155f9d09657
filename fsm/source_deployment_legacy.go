package fsm

import (
	"path"
	"slices"
	"strings"
	"unicode"
)

// A tool moves a link from one deployment to the next, such as app/current from app/releases/41 to
// app/releases/42. A link may only move unasked if the names look like those of deployments.

// deploymentFolders are the names under which tools keep their deployments.
var deploymentFolders = []string{"releases", "versions", "deployments", "deploys", "builds", "revisions"}

func isDeploymentFolder(p string) bool { return slices.Contains(deploymentFolders, path.Base(p)) }

// location cuts off the part of the path that goes on behind the link.
func (r ResolvedPath) location() ResolvedPath {
	for r.Path != "/" && path.Base(r.Path) == path.Base(r.Target) {
		r = ResolvedPath{Path: path.Dir(r.Path), Target: path.Dir(r.Target)}
	}

	return r
}

// deployment returns the folder of the deployment that the link seems to lead to, otherwise "". A deployment lies
// in a folder with a usual name, or beside the link with a number in its name. The link may name a folder within it.
func (r ResolvedPath) deployment() string {
	link := r.location()
	home := path.Dir(link.Path)

	for deployment := link.Target; !isWithin(link.Path, deployment); deployment = path.Dir(deployment) {
		isBeside := home != "/" && isWithin(deployment, home)
		if isDeploymentFolder(path.Dir(deployment)) || isBeside && hasDigit(path.Base(deployment)) {
			return deployment
		}
	}

	return ""
}

// isDeploymentAfter reports whether a link has only moved on from one deployment to the next.
func (r ResolvedPath) isDeploymentAfter(old ResolvedPath) bool {
	before, after := old.deployment(), r.deployment()
	areSiblings := before != "" && after != "" && path.Dir(before) == path.Dir(after)
	namesSamePart := strings.TrimPrefix(r.Target, after) == strings.TrimPrefix(old.Target, before)
	isAlike := r.Owner == old.Owner && SystemFolder(r.Target) == SystemFolder(old.Target)

	return areSiblings && namesSamePart && isAlike
}

// reach returns the folder within which a link may lead elsewhere at any time. Deployments can have any name, so that
// is all that has both the link and its target, unless a usual name shows where the deployments lie.
func (r ResolvedPath) reach() string {
	both := commonFolder(r.Path, r.Target)
	for folder := path.Dir(r.Target); len(folder) > len(both); folder = path.Dir(folder) {
		if isDeploymentFolder(folder) {
			return folder
		}
	}

	return both
}

// looksLikeOwnerOf reports whether a folder lies beside a link, or is named after it.
func (r ResolvedPath) looksLikeOwnerOf(folder string) bool {
	both := commonFolder(r.Path, folder)
	ownWords := wordsOf(strings.TrimPrefix(r.Path, both))
	isOwnWord := func(word string) bool { return slices.Contains(ownWords, word) }

	return isWithin(folder, path.Dir(r.location().Path)) ||
		slices.ContainsFunc(wordsOf(strings.TrimPrefix(folder, both)), isOwnWord)
}

// nameIn returns the words with which the target's path goes on below a folder, up to a version: "shop" and "eu" for
// shop-eu-1.2. The first word always counts.
func (r ResolvedPath) nameIn(folder string) []string {
	rest, isBelow := strings.CutPrefix(r.Target, folder+"/")
	words := wordsOf(strings.Split(rest, "/")[0])
	if !isBelow || len(words) == 0 {
		return nil
	}

	if version := slices.IndexFunc(words[1:], hasDigit); version >= 0 {
		return words[:1+version]
	}

	return words
}

// hasOwnNameIn reports whether the name of a target says whose it is, among the deployments of other links. It
// continues the name of earlier deployments, or at first begins with a word of the link's path.
func (r ResolvedPath) hasOwnNameIn(folder string, earlier, others ResolvedPaths) bool {
	name := r.nameIn(folder)
	if name == nil {
		return false
	}

	fitsOther := func(other ResolvedPath) bool {
		theirs := other.nameIn(folder)
		return theirs != nil && theirs[0] == name[0] || slices.Contains(wordsOf(other.Path), name[0])
	}
	isContinued := func(old ResolvedPath) bool { return slices.Equal(old.nameIn(folder), name) }

	continues := !hasDigit(name[0]) && slices.ContainsFunc(earlier, isContinued) // a version says nothing
	isOfLink := slices.Contains(wordsOf(r.Path), name[0]) && (len(earlier) == 0 || len(name) == 1)

	return (continues || isOfLink) && !slices.ContainsFunc(others, fitsOther)
}

// commonFolder returns the deepest folder that has two clean paths.
func commonFolder(p, q string) string {
	for path.IsAbs(p) && !isWithin(q, p) {
		p = path.Dir(p)
	}

	return p
}

func wordsOf(p string) []string {
	return strings.FieldsFunc(p, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
}

func hasDigit(name string) bool { return strings.ContainsFunc(name, unicode.IsDigit) }
