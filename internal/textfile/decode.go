package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Read reads and decodes a file. It returns an error if the file has more than limit bytes.
func Read(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadFrom(f, path, limit)
}

// ReadFrom is like [Read] for an open file or standard input. Errors refer to it by name.
func ReadFrom(r io.Reader, name string, limit int64) ([]byte, error) {
	data, err := readLimited(r, name, limit)
	if err != nil {
		return nil, err
	}
	if data, err = Decode(data); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}

	return data, nil
}

func readLimited(r io.Reader, name string, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", name, err)
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s has more than %d bytes", name, limit)
	}

	return data, nil
}

const byteOrderMark = "\uFEFF"

func isUTF16(data []byte) bool {
	return bytes.HasPrefix(data, []byte{0xff, 0xfe}) || bytes.HasPrefix(data, []byte{0xfe, 0xff})
}

// Decode returns text as UTF-8 with \n line endings and without byte-order marks. It accepts
// UTF-8, and UTF-16 with a byte-order mark. For other data, its error names the line.
func Decode(data []byte) ([]byte, error) {
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) { // ZIP, the container of .xlsx, .docx and .odt
		return nil, errors.New(`this is a spreadsheet, a document or an archive; ` +
			`save a table as "CSV UTF-8", and other text as a plain text file`)
	}

	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return nil, err
	}

	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	if !bytes.Contains(text, []byte("\n")) {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n")) // line endings of the classic Mac OS
	}

	if err := checkDecoded(text, isUTF16(data)); err != nil {
		return nil, err
	}

	// Concatenated files have byte-order marks at the beginning of later lines, too.
	text = bytes.TrimPrefix(text, []byte(byteOrderMark))
	return bytes.ReplaceAll(text, []byte("\n"+byteOrderMark), []byte("\n")), nil
}

// checkDecoded returns an error if the file was in another encoding, or damaged. The error doesn't quote the
// line, which may be a secret.
func checkDecoded(text []byte, wasUTF16 bool) error {
	at := bytes.IndexRune(text, utf8.RuneError)
	if at >= 0 && wasUTF16 {
		return fmt.Errorf("line %d: the UTF-16 text is damaged; save the file as UTF-8", lineNumber(text, at))
	}
	if at := bytes.IndexByte(text, 0); at >= 0 {
		return fmt.Errorf("line %d: there is a NUL character, as in binary data or in UTF-16 without a "+
			"byte-order mark; save the file as UTF-8", lineNumber(text, at))
	}
	if _, at, err := transform.Bytes(encoding.UTF8Validator, text); err != nil {
		return fmt.Errorf("line %d: the text is neither UTF-8 nor UTF-16, but probably in a code page such as "+
			`Windows-1252; save the file as UTF-8 ("CSV UTF-8" if it is a table)`, lineNumber(text, at))
	}

	return nil
}

func lineNumber(text []byte, at int) int { return 1 + bytes.Count(text[:at], []byte("\n")) }

// ErrEmpty is wrapped by the error for a file whose first line is empty.
var ErrEmpty = errors.New("the first line is empty")

// maxLine is the maximum length of the first line, in bytes.
const maxLine = 4096

// endsLine reports whether data ends with a line break. In UTF-16, one byte can't show that.
func endsLine(data []byte) bool { return !isUTF16(data) && bytes.HasSuffix(data, []byte("\n")) }

// FirstLine reads the first line of a file, such as a password. It does not wait for further
// lines, because standard input may stay open.
func FirstLine(r io.Reader, name string) (string, error) {
	var data []byte
	one := make([]byte, 1)
	for len(data) <= maxLine && !endsLine(data) {
		n, err := r.Read(one)
		data = append(data, one[:n]...)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return "", fmt.Errorf("reading %s: %w", name, err)
		}
	}

	text, err := Decode(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}

	line, _, _ := strings.Cut(string(text), "\n")
	switch {
	case line == "":
		return "", fmt.Errorf("%s: %w", name, ErrEmpty)
	case len(line) > maxLine:
		return "", fmt.Errorf("%s: the first line has more than %d bytes", name, maxLine)
	}

	return line, nil
}
