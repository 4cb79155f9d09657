package filename

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// kopia writes directories as JSON. Names that aren't UTF-8 would be changed by that, and two
// of them could become equal. So bytes that aren't valid UTF-8 are mapped to a private range of
// runes, and so are the bytes of runes that are in that range already. This way all names stay
// distinct and can be restored.
const escapeBase = 0x10FE00

// ErrInvalid is returned for names that no file can have.
var ErrInvalid = errors.New("invalid file name")

func isEscape(r rune) bool { return r >= escapeBase && r <= escapeBase+0xff }

// Stored converts a name on disk to one in the repository.
func Stored(name string) string {
	if utf8.ValidString(name) && !strings.ContainsFunc(name, isEscape) {
		return name
	}

	var b strings.Builder
	for len(name) > 0 {
		r, size := utf8.DecodeRuneInString(name)
		invalid := r == utf8.RuneError && size == 1
		if invalid || isEscape(r) {
			for i := range size {
				b.WriteRune(escapeBase + rune(name[i]))
			}
		} else {
			b.WriteString(name[:size])
		}

		name = name[size:]
	}

	return b.String()
}

// OnDisk converts a name in the repository to the one on disk. It rejects names that could
// lead out of the directory.
func OnDisk(stored string) (string, error) {
	name := stored
	if strings.ContainsFunc(stored, isEscape) {
		var b strings.Builder
		for _, r := range stored {
			if isEscape(r) {
				b.WriteByte(byte(r - escapeBase))
			} else {
				b.WriteRune(r)
			}
		}

		name = b.String()
	}

	if name == "" || name == "." || name == ".." || strings.ContainsAny(name, "/\x00") {
		return "", ErrInvalid
	}

	return name, nil
}
