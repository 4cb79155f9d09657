package hiding

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"bcm/internal/advice"

	"bcm/fsm"
)

// nounPattern matches the words with which messages introduce a name: "client " or "clients/".
var nounPattern = regexp.MustCompile(`\b(client|task|schedule|repositor|node)(?:y | |s/|ies/)`)

// Redact replaces "client NAME" by "a hidden client" in a message, and likewise for the other
// nouns. Names that the user has sent in the request stay. Words without such a noun before them
// stay, too, because a task may be called "backup" or "files".
func (f *Filter) Redact(message, request string) string {
	if !f.HidesAnything() {
		return message
	}

	var out strings.Builder
	done := 0
	for _, at := range nounPattern.FindAllStringSubmatchIndex(message, -1) {
		singular, plural := nounOf(message[at[2]:at[3]])
		found := f.hidden().nameAt(plural, message, at[1])
		if at[0] < done || found == "" || hasWord(strings.ToLower(request), strings.ToLower(found)) {
			continue
		}

		out.WriteString(message[done:at[0]] + "a hidden " + singular)
		done = at[1] + len(found)
	}

	return out.String() + message[done:]
}

func nounOf(stem string) (singular, plural string) {
	if stem == "repositor" {
		return "repository", "repositories"
	}

	return stem, stem + "s"
}

// RedactError applies [Filter.Redact] to the messages of an error.
func (f *Filter) RedactError(err error, request string) error {
	e, ok := errors.AsType[*fsm.Error](err)
	if !ok || !f.HidesAnything() {
		return err
	}

	if f.scope != nil && mayBelongToClient(e.Missing.Noun) {
		return fsm.OutOfScope(f.user) // or a limited user could guess the names of other clients
	}

	redacted := *e // the state may own the original
	redacted.Message = f.redactMessage(e.Message, request, e)
	redacted.Fields = nil
	redacted.Names = nil
	redacted.Mentions = nil
	for _, field := range e.Fields {
		field.Message = f.redactMessage(field.Message, request, e)
		redacted.Fields = append(redacted.Fields, field)
	}

	return &redacted
}

// mayBelongToClient reports whether a limit hides some objects of a kind, which is given in the singular.
func mayBelongToClient(noun string) bool {
	return noun == "node" || noun == "storage" || noun == "repository" || slices.Contains(fsm.ACLNouns(), noun+"s")
}

// redactMessage also removes the hidden objects that an error carries, whatever word comes before them.
func (f *Filter) redactMessage(message, request string, e *fsm.Error) string {
	message = f.Redact(message, request)

	names := slices.Clone(e.Names)
	for _, o := range e.Mentions {
		names = append(names, o.Name)
	}

	for _, name := range names {
		if f.hidesName(e, name) && !hasWord(strings.ToLower(request), strings.ToLower(name)) {
			message = replaceWord(replaceWord(message, advice.Quote(name)), name)
		}
	}

	return message
}

// hidesName judges a name by its object. Only the texts of older versions and of servers have none.
func (f *Filter) hidesName(e *fsm.Error, name string) bool {
	isKnown := false
	for _, o := range e.Mentions {
		if o.Name == name && name != "" && Find(f.view, o.Noun, o.ID) != nil {
			if isKnown = true; !f.SeesObject(o.Noun, o.ID) {
				return true
			}
		}
	}

	return !isKnown && f.hidden().names[objectName{"", name}]
}

func replaceWord(message, word string) string {
	for at := len(message) - len(word); at >= 0; at-- {
		if strings.HasPrefix(message[at:], word) && beginsWord(message, at) && endsWord(message, at+len(word)) {
			message = message[:at] + "(hidden)" + message[at+len(word):]
		}
	}

	return message
}

// mentions reports whether a text contains the name of a hidden object as a whole word.
func (f *Filter) mentions(text string) bool {
	return f.HidesAnything() && f.hidden().isMentionedIn(text)
}

func (x *hiddenIndex) isMentionedIn(text string) bool {
	for start := range text {
		if beginsWord(text, start) && x.nameAt("", text, start) != "" {
			return true
		}
	}

	return false
}

// nameAt returns the longest hidden name that begins at a position of a text, or "".
func (x *hiddenIndex) nameAt(noun, text string, start int) string {
	for end := min(len(text), start+x.maxNameLength); end > start; end-- {
		if endsWord(text, end) && x.names[objectName{noun, text[start:end]}] {
			return text[start:end]
		}
	}

	return ""
}

func hasWord(text, word string) bool {
	for start := range text {
		if strings.HasPrefix(text[start:], word) && beginsWord(text, start) && endsWord(text, start+len(word)) {
			return true
		}
	}

	return false
}

func beginsWord(text string, at int) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:at])

	return !isWordRune(before) && before != '.'
}

// endsWord reports whether a word ends at a position. A dot only ends it at the end of a sentence,
// so that web is not found in web.example.org.
func endsWord(text string, at int) bool {
	next, _ := utf8.DecodeRuneInString(strings.TrimPrefix(text[at:], "."))

	return !isWordRune(next)
}

func isWordRune(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' || r == '_'
}
