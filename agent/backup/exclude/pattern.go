package exclude

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

var slashes = regexp.MustCompile(`//+`)

// pattern is an exclude, and what it has matched so far.
type pattern struct {
	original  string
	text      string // without a leading ! and a trailing /
	exception bool   // the pattern includes files again
	dirOnly   bool

	name              *glob                     // set if the pattern has no slash
	relative          *glob                     // set if the pattern is relative to each root
	wholePaths        map[string][]prefixedGlob // set for a whole path; by the path of the root
	otherProgramsGlob *glob                     // as rsync, restic or borg read it; nil if that is the same

	firstMatch atomic.Pointer[string] // first path that the pattern has matched
	firstMiss  atomic.Pointer[string] // first path that only otherProgramsGlob matches
}

// prefixedGlob matches the paths below a root, each with a prefix.
type prefixedGlob struct {
	prefix string
	*glob
}

// parse reads a pattern for a source with the given roots.
func parse(original string, roots []Root) (*pattern, error) {
	p := &pattern{original: original, wholePaths: map[string][]prefixedGlob{}}
	p.text = slashes.ReplaceAllString(normalize(trim(original)), "/")
	p.text, p.exception = strings.CutPrefix(p.text, "!")
	p.text, p.dirOnly = strings.CutSuffix(p.text, "/")

	for _, root := range roots {
		if err := p.addWholePaths(root); err != nil {
			return nil, err
		}
	}

	inRoot, explicit := strings.CutPrefix(p.text, "./")

	var err error
	switch {
	case !strings.Contains(p.text, "/"):
		p.name, err = compile(p.text, strict)
	case len(p.wholePaths) == 0, p.exception: // in doubt, a file stays in the backup
		p.relative, err = compile(strings.TrimPrefix(inRoot, "/"), strict)
	}

	if !explicit && !p.exception && strings.ContainsAny(p.text, "/[") {
		p.otherProgramsGlob = globOfOtherPrograms(p.text)
	}

	return p, err
}

// globOfOtherPrograms returns the widest meaning that a pattern has in rsync, restic or borg.
func globOfOtherPrograms(text string) *glob {
	if !path.IsAbs(text) {
		text = "**/" + text
	}

	g, err := compile(text, loose)
	if err != nil {
		return nil
	}

	return g
}

// trim removes the white space around a pattern. It stays at the end if it is escaped, and in
// patterns as short as "* ".
func trim(text string) string {
	if len(text) > 2 && text[len(text)-2] != '\\' {
		return strings.TrimSpace(text)
	}

	return strings.TrimLeftFunc(text, unicode.IsSpace)
}

// normalize composes letters such as "ü". Macs store them as two characters, and both look the
// same.
func normalize(text string) string { return norm.NFC.String(text) }

// addWholePaths reads the pattern as a whole path, and adds a glob for each path or alias of the
// root below which it can match.
func (p *pattern) addWholePaths(root Root) error {
	for _, folder := range root.AllPaths() {
		prefix := strings.TrimSuffix(normalize(folder), "/") + "/"
		text, literal := strings.CutPrefix(p.text, prefix)

		switch {
		case literal && folder == root.Path:
			prefix = ""
		case !p.exception && slices.Contains(root.RepeatedNames, FirstElement(p.text)):
			continue // it also makes sense as a relative pattern
		case literal:
			prefix = ""
		case len(p.wholePaths[root.Path]) > 0:
			continue // in "/srv/*/cache", the star doesn't mean the snapshot /srv/.bcm
		case !leadsInto(p.text, prefix):
			continue
		}

		g, err := compile(text, strict)
		if err != nil {
			return err
		}

		p.wholePaths[root.Path] = append(p.wholePaths[root.Path], prefixedGlob{prefix, g})
	}

	return nil
}

// FirstElement returns the first element of an absolute path.
func FirstElement(absolute string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(absolute, "/"), "/")

	return name
}

// leadsInto reports whether an absolute pattern can match files below a folder. Its first element
// must be spelt out, because "/*/cache" is a common relative pattern.
func leadsInto(text, folder string) bool {
	if !path.IsAbs(text) || FirstElement(text) != FirstElement(folder) {
		return false
	}

	parts := strings.Split(text[1:], "/")
	for i, name := range strings.Split(strings.Trim(folder, "/"), "/") {
		if i == len(parts)-1 {
			return false
		}
		if parts[i] == "**" {
			return true
		}

		g, err := compile(parts[i], strict)
		if err != nil || !g.match(name) {
			return false
		}
	}

	return true
}

// match reports whether the pattern matches a path that is relative to a root.
func (p *pattern) match(root, rel string, dir bool) bool {
	switch {
	case p.dirOnly && !dir:
		return false
	case p.name != nil:
		return p.name.match(path.Base(rel))
	case p.relative != nil && p.relative.match(rel):
		return true
	default:
		return slices.ContainsFunc(p.wholePaths[root], func(w prefixedGlob) bool { return w.match(w.prefix + rel) })
	}
}
