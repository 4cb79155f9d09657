package fileclass

import (
	"bytes"
	"encoding/binary"
	"strings"

	"github.com/gabriel-vasile/mimetype"
)

// endMarks has the bytes with which some formats end.
var endMarks = map[string]string{
	"application/pdf":  "%%EOF",
	"application/x-xz": "YZ",
	"application/zip":  "PK\x05\x06",
	"image/gif":        "\x00;",
	"image/jpeg":       "\xff\xd9",
	"image/png":        "IEND",
}

const (
	sectorSize = 512
	// lzmaStart has the usual properties of that format, which has no signature.
	lzmaStart = "\x5d\x00\x00"
	// sevenZipCipher identifies AES in the header of a 7z archive, which is at its end.
	sevenZipCipher = "\x06\xf1\x07\x01"
)

// hasFormat reports whether a file has the signature of a binary format, no password, and no foreign end.
func (s *samples) hasFormat() bool {
	if bytes.HasPrefix(s.start, []byte(lzmaStart)) {
		return true
	}

	format := family(mimetype.Detect(s.start))
	if format == "" || format == "text/plain" || s.hasPassword(format) || s.matchesByChance(format) {
		return false
	}

	return s.endsLike(format) || !count(s.end).hasRandomBytes()
}

// family returns the most general type of a file, such as application/zip for a Word document, or "" if it has none.
func family(detected *mimetype.MIME) (name string) {
	for m := detected; m.Parent() != nil; m = m.Parent() {
		name = m.String()
	}

	name, _, _ = strings.Cut(name, ";")
	return name
}

// matchesByChance reports whether random bytes may have a signature, because it has only two bytes, as that of MP3 has.
func (s *samples) matchesByChance(format string) bool {
	const shortSignature, gzipWithDeflate = 2, "\x1f\x8b\x08"

	if !count(s.start).isRandom() || bytes.HasPrefix(s.start, []byte(gzipWithDeflate)) {
		return false
	}

	changed := bytes.Clone(s.start)
	for i := shortSignature; i < len(changed); i++ {
		changed[i] = ^changed[i]
	}

	return family(mimetype.Detect(changed)) == format
}

func (s *samples) hasPassword(format string) bool {
	const zipFlags, zipEncrypted = 6, 1

	switch format {
	case "application/zip":
		return s.start[zipFlags]&zipEncrypted != 0
	case "application/x-7z-compressed":
		return bytes.Contains(s.end, []byte(sevenZipCipher))
	}

	return false
}

// endsLike reports whether a file ends as its format demands. Ransomware that leaves the start alone usually appends
// its key, while ordinary programs append text.
func (s *samples) endsLike(format string) bool {
	const riffHeader = 8

	if mark, ok := endMarks[format]; ok {
		_, trailer, found := bytes.CutLast(s.end, []byte(mark))
		return found && !count(trailer).hasRandomBytes()
	}

	switch {
	case format == "application/x-ole-storage", format == "application/x-tar", format == "application/vnd.sqlite3":
		return s.size%sectorSize == 0
	case bytes.HasPrefix(s.start, []byte("RIFF")):
		length := int64(binary.LittleEndian.Uint32(s.start[4:]))
		return s.size <= riffHeader+length+1 // an odd length is padded
	}

	return true
}
