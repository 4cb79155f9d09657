package exclude

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	errBracket   = errors.New(`close each [ with ], or write \[ for a literal bracket`)
	errBackslash = errors.New(`write \\ for a literal backslash`)
)

var (
	// tokenRegexp matches one element of a pattern: an escaped character, stars, a set or a
	// character.
	tokenRegexp = regexp.MustCompile(`(?s)\\.|\*+|\[(?:\[:\w+:\]|\\.|[^\]\\])*\]|.`)
	// setMemberRegexp matches one element of a set: a class, a range or a character.
	setMemberRegexp = regexp.MustCompile(`(?s)\[:(\w+):\]|\\?(.)(?:-\\?(.))?`)
)

// glob is a compiled text with wildcards.
type glob struct {
	literal    string // part of every match; a quick test that rules out most files
	expression *regexp.Regexp
}

func (g *glob) match(text string) bool {
	return strings.Contains(text, g.literal) && g.expression.MatchString(text)
}

// dialect says how wildcards are read.
type dialect int

const (
	strict dialect = iota // a star stops at slashes, and brackets are a set only if isIntendedSet says so
	loose                 // as in some other programs: a star also matches slashes, and brackets are always sets
)

// compile translates a text with wildcards.
func compile(text string, d dialect) (*glob, error) {
	tokens := tokenRegexp.FindAllString(text, -1)
	sets := d == loose || slices.ContainsFunc(tokens, isIntendedSet)

	var expression, literal, longest string
	for i := 0; i < len(tokens); i++ {
		t, before := tokens[i], literal
		literal = ""

		switch {
		case t == "[":
			return nil, errBracket
		case t == `\`:
			return nil, errBackslash
		case t == "?":
			expression += "[^/]"
		case t[0] == '*':
			stars, used := translateStars(tokens, i, d)
			expression += stars
			i += used - 1
		case t[0] == '[' && sets:
			set, err := translateSet(t[1 : len(t)-1])
			if err != nil {
				return nil, err
			}
			expression += "(?:" + set + "|" + regexp.QuoteMeta(t) + ")"
		default:
			t = strings.TrimPrefix(t, `\`)
			expression += regexp.QuoteMeta(t)
			literal = before + t
		}

		if len(literal) > len(longest) {
			longest = literal
		}
	}

	compiled, err := regexp.Compile("(?s)^" + expression + "$")

	return &glob{longest, compiled}, err
}

// translateStars returns the expression for the stars at tokens[i], and how many tokens it covers.
func translateStars(tokens []string, i int, d dialect) (expression string, used int) {
	first, last := i == 0, i == len(tokens)-1
	double := len(tokens[i]) > 1 && (first || tokens[i-1] == "/")

	switch {
	case double && !last && tokens[i+1] == "/":
		return "(?:.*/)?", 2
	case double && (first || last), d == loose:
		return ".*", 1
	default:
		return "[^/]*", 1
	}
}

// classes has the expressions for the character classes of POSIX, as in [[:digit:]].
var classes = map[string]string{
	"alnum":  `\pL\p{Nd}`,
	"alpha":  `\pL`,
	"ascii":  `[:ascii:]`,
	"blank":  `\p{Zs}\t`,
	"cntrl":  `\p{Cc}`,
	"digit":  `\p{Nd}`,
	"graph":  `\pL\pM\pN\pP\pS`,
	"lower":  `\p{Ll}`,
	"print":  `\pL\pM\pN\pP\pS `,
	"punct":  `\pP\pS`,
	"space":  `\pZ[:space:]`,
	"upper":  `\p{Lu}`,
	"xdigit": `[:xdigit:]`,
}

// translateSet returns the expression for the text between the brackets of a set.
func translateSet(text string) (string, error) {
	set := `\x00` // no file name contains a zero byte, and a set must not be empty
	if len(text) > 1 && strings.ContainsAny(text[:1], "!^") {
		set, text = "^/", text[1:]
	}

	for _, m := range setMemberRegexp.FindAllStringSubmatch(text, -1) {
		class := m[1]
		from := []rune(m[2])
		to := []rune(m[3])

		switch {
		case class != "" && classes[class] == "":
			return "", fmt.Errorf("there is no character class [:%s:]", class)
		case class != "":
			set += classes[class]
		case len(to) == 0:
			set += fmt.Sprintf(`\x{%x}`, from[0])
		case from[0] <= to[0]:
			set += fmt.Sprintf(`\x{%x}-\x{%x}`, from[0], to[0])
		}
	}

	return "[" + set + "]", nil
}

// isIntendedSet reports whether a token is meant as a set, such as [Dd]. Brackets around one
// character or around repeated ones are part of a name: as a set, "Draft [2]" would match "Draft
// 2".
func isIntendedSet(token string) bool {
	if token[0] != '[' || len(token) < len("[ab]") {
		return false
	}

	members := token[1 : len(token)-1]
	for i, c := range members {
		if strings.ContainsRune(members[:i], c) {
			return strings.ContainsAny(members, `-[\`) // ranges, classes and escapes repeat characters
		}
	}

	return true
}
