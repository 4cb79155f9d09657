package format

import (
	"slices"
	"strings"
	"unicode"
)

// Clean replaces characters that could control a terminal, because texts come from other
// hosts. Newlines and tabs stay.
func Clean(s string) string {
	return strings.Map(func(r rune) rune {
		isControl := unicode.IsControl(r) || unicode.Is(unicode.Cf, r)
		if isControl && r != '\n' && r != '\t' {
			return unicode.ReplacementChar
		}
		return r
	}, s)
}

// Line is like [Clean], but joins all lines into one.
func Line(s string) string {
	return strings.Join(strings.Fields(Clean(s)), " ")
}

// Name is like [Clean] for a path or a name inside a message. A newline in it starts no line, and its spaces stay.
func Name(s string) string {
	return strings.ReplaceAll(Clean(s), "\n", string(unicode.ReplacementChar))
}

// Short cuts a text to a number of characters.
func Short(s string, limit int) string {
	if chars := []rune(Line(s)); len(chars) > limit {
		return string(chars[:limit-1]) + "…"
	}
	return s
}

// Labels formats labels as on the command line, sorted.
func Labels(m map[string]string) string {
	pairs := make([]string, 0, len(m))
	for k, v := range m {
		pairs = append(pairs, k+"="+v)
	}

	slices.Sort(pairs)
	return strings.Join(pairs, ",")
}

// YesNo returns "yes" or "no".
func YesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

// Enabled returns "enabled" or "disabled".
func Enabled(yes bool) string {
	if yes {
		return "enabled"
	}
	return "disabled"
}

// WithReason appends the reason for a status, if there is one.
func WithReason(status, reason string) string {
	if reason == "" {
		return status
	}
	return status + ": " + reason
}

// Origin returns the origin of an object, marked if its server can't be reached now.
func Origin(origin string, stale *bool) string {
	if Value(stale) {
		return origin + " (stale)"
	}
	return origin
}

// Value returns *p, or the zero value if p is nil.
func Value[T any](p *T) T {
	if p == nil {
		return *new(T)
	}
	return *p
}

// FileName returns the name of a file with the marks of ls -F.
func FileName(name, kind, target string) string {
	switch kind {
	case "directory":
		return name + "/"
	case "symlink":
		if target != "" { // searches don't read it
			return name + " -> " + target
		}
	}

	return name
}

// Qualified returns SERVER/NAME for an object of a SEP sesam server, and the name for other objects.
func Qualified(origin *string, name string) string {
	if origin == nil || *origin == "cluster" {
		return name
	}
	return *origin + "/" + name
}
