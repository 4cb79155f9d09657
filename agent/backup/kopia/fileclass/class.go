package fileclass

// Class says what the content of a file looks like. Backups store these values.
type Class string

// The classes.
const (
	// None is the class of a file below [MinSize], and of one that a version before 0.14.0 has stored.
	None Class = ""
	// Recognised is text, or a file format that has a signature.
	Recognised Class = "k"
	// Random is not recognised, and begins with random bytes or with their base64.
	Random Class = "r"
	// Mixed is not recognised, and has random bytes somewhere.
	Mixed Class = "m"
	// Plain is everything else, such as the pages of a database.
	Plain Class = "p"
)

// MinSize is the size of the smallest file whose bytes say anything about randomness.
const MinSize = 64

// IsOpaque reports whether a file of this class may be the result of an encryption.
func (c Class) IsOpaque() bool { return c == Random || c == Mixed }

// IsEncryption reports whether a change of class suggests that a file was encrypted. A change from plain to mixed
// doesn't, because databases and disk images fill with compressed data.
func IsEncryption(before, after Class) bool {
	if before == Recognised {
		return after.IsOpaque()
	}

	return (before == Plain || before == Mixed) && after == Random
}

func (s *samples) class() Class {
	if s.size < MinSize {
		return None
	}

	start := count(s.start)
	middle := count(s.middle)
	end := count(s.end)

	switch {
	case start.isBase64() && middle.isBase64():
		return Random
	case start.isText() && middle.isText() && end.isText(), s.hasFormat():
		return Recognised
	case start.isRandom():
		return Random
	case start.hasRandomBytes() || middle.hasRandomBytes() || end.hasRandomBytes():
		return Mixed
	}

	return Plain
}

// IsText reports whether data has no control characters except those of text.
func IsText(data []byte) bool { return count(data).isText() }
