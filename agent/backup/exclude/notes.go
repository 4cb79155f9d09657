package exclude

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Limits that keep the notes within the log of a run.
const (
	maxExplained = 20  // patterns with a line of their own
	maxListBytes = 400 // of a line that lists the others
)

// foreignSyntax lists what shells and other backup programs interpret, and this one takes
// literally.
var foreignSyntax = []struct {
	form   *regexp.Regexp
	advice string
}{
	{regexp.MustCompile(`^!?~[\w.-]*/`), "~ is not expanded; write the whole path, such as /home/*/.cache"},
	{regexp.MustCompile(`\$\{\w+\}|\$[A-Z_]+(/|$)`), "variables are not expanded; write the whole path"},
	{regexp.MustCompile(`^(re|sh|fm|pp|pf):`), "borg's prefixes are not supported; write a path with * and **"},
	{regexp.MustCompile(`\{.*,.*\}`), "braces are not expanded; write one pattern for each alternative"},
	{regexp.MustCompile(`^(".*"|'.*')$`), "the quotation marks count as part of the name; remove them"},
	{regexp.MustCompile(`^(-|!|exclude) `), "filter rules are not supported; write only the pattern"},
	{regexp.MustCompile(`^(\+|include) `), "filter rules are not supported; write !PATTERN after the excludes"},
	{regexp.MustCompile(`\w\\\w`), `a backslash doesn't separate folders; write /`},
	{regexp.MustCompile(`\S\s*\n\s*\S`), "it has several lines; give each pattern separately"},
}

// Advice says what to write instead of a pattern in the syntax of another program. It returns ""
// for all other patterns.
func Advice(original string) string {
	for _, s := range foreignSyntax {
		if s.form.MatchString(trim(original)) {
			return s.advice
		}
	}

	return ""
}

// Notes returns lines for the log after all entries of a source were checked. They name the
// patterns that had no effect, or another one than in other programs.
func (l *List) Notes() []string {
	var notes, unused, different []string
	for _, p := range l.patterns {
		note := l.explain(p)

		switch {
		case note != "" && len(notes) < maxExplained:
			notes = append(notes, fmt.Sprintf("exclude %q %s", p.original, note))
		case p.firstMatch.Load() == nil:
			unused = append(unused, p.original)
		case note != "":
			different = append(different, p.original)
		}
	}

	return slices.Concat(
		notes,
		wrapList("excludes that left out nothing: ", unused),
		wrapList("more excludes that other programs read differently: ", different),
	)
}

// explain says why a pattern may not have done what was meant, or returns "".
func (l *List) explain(p *pattern) string {
	matched, missed := p.firstMatch.Load(), p.firstMiss.Load()

	switch {
	case matched == nil && Advice(p.original) != "":
		return "left out nothing: " + Advice(p.original)
	case matched == nil && p.exception:
		return "included nothing again: it must follow the exclude, and can't reach into an excluded folder; " +
			"exclude FOLDER/* instead of FOLDER"
	case p.exception:
		return ""
	case matched != nil && p.coversServiceCaches(*matched):
		return "leaves out folders that services need to start on a restored machine: " +
			"replace it with /var/cache/apt/archives/*.deb (bcm task update --exclude sets the whole list)"
	case matched != nil && p.relative != nil && path.IsAbs(p.text):
		return fmt.Sprintf("was applied inside each path of the source, and matched %s", *matched)
	case l.coversRoot(p):
		return "matches a path of the source itself, which is never left out"
	case missed == nil:
		return ""
	case matched == nil:
		return fmt.Sprintf("left out nothing, not even %s: %s", *missed, p.explainDifference())
	default:
		return fmt.Sprintf("did not leave out %s: %s", *missed, p.explainDifference())
	}
}

// coversServiceCaches reports whether a pattern that has matched a path leaves out all of the machine's
// /var/cache. The tasks that older versions made for enrolled machines have such a pattern.
func (p *pattern) coversServiceCaches(matched string) bool {
	const folder = "/var/cache"

	return strings.TrimRight(p.text, "/*") == folder && strings.HasPrefix(matched, folder)
}

// coversRoot reports whether a pattern would exclude a root if it were an ordinary entry.
func (l *List) coversRoot(p *pattern) bool {
	return slices.ContainsFunc(l.roots, func(r Root) bool {
		if p.name != nil {
			return p.name.match(path.Base(r.Path))
		}

		return r.Path != "/" && p.otherProgramsGlob != nil && p.otherProgramsGlob.match(r.Path)
	})
}

// explainDifference says why a pattern matches less than in other programs.
func (p *pattern) explainDifference() string {
	switch {
	case p.name != nil:
		return "brackets around one character or repeated ones are part of the name"
	case p.relative == nil:
		return "* stands for one name; write /**/ for any number of folders"
	default:
		return "a pattern with a slash begins inside each path of the source; " +
			"write the whole path, or **/ for any number of folders"
	}
}

// wrapList returns as many lines with a heading as the patterns need.
func wrapList(heading string, patterns []string) (lines []string) {
	for _, original := range patterns {
		quoted := strconv.Quote(strings.TrimSpace(original))
		last := len(lines) - 1
		if last < 0 || len(lines[last])+len(quoted) > maxListBytes {
			lines = append(lines, heading+quoted)
		} else {
			lines[last] += ", " + quoted
		}
	}

	return lines
}
