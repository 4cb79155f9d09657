package textfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	utf "golang.org/x/text/encoding/unicode"
)

func in(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	out, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}

	return out
}

var (
	littleEndian = utf.UTF16(utf.LittleEndian, utf.UseBOM)
	bigEndian    = utf.UTF16(utf.BigEndian, utf.UseBOM)
)

// Decode returns the same text regardless of how an editor saved it.
func TestDecode(t *testing.T) {
	for _, text := range []string{
		"",
		"a",
		"name: Büro\nsite: Größe\n",
		"one\n\ntwo  \n",
		"Öl, Süß",
		"Käthe Köhler-Müßig\nÄpfel\n",
	} {
		windows := strings.ReplaceAll(text, "\n", "\r\n")
		for name, saved := range map[string]string{
			"UTF-8":            text,
			"UTF-8 of Windows": "\uFEFF" + windows,
			"CRLF":             windows,
			"CR":               strings.ReplaceAll(text, "\n", "\r"),
			"UTF-16 LE":        in(t, littleEndian, windows),
			"UTF-16 BE":        in(t, bigEndian, text),
		} {
			got, err := Decode([]byte(saved))
			if err != nil || string(got) != text {
				t.Errorf("%q as %s: %q, %v", text, name, got, err)
			}
		}
	}

	got, err := Decode([]byte("\uFEFFone\r\n\uFEFFtwo"))
	if err != nil || string(got) != "one\ntwo" {
		t.Errorf("joined files: %q, %v", got, err)
	}
}

// Text in another encoding is refused with an error that names the file, the line and the cause.
func TestDecodeRefuses(t *testing.T) {
	const codePage = "neither UTF-8 nor UTF-16, but probably in a code page such as Windows-1252; " +
		`save the file as UTF-8 ("CSV UTF-8" if it is a table)`

	for name, c := range map[string]struct{ text, cause string }{
		"Windows-1252":           {in(t, charmap.Windows1252, "a\r\nb\r\nsite: München\r\n"), codePage},
		"in a comment":           {in(t, charmap.Windows1252, "a\nb\n# Genève\n"), codePage},
		"in the last byte":       {in(t, charmap.Windows1252, "a\nb\ncafé"), codePage},
		"in the first byte":      {in(t, charmap.Windows1252, "a\nb\nÖl"), codePage},
		"after a long line":      {strings.Repeat("ü", 5000) + "\nb\nB\xfcro\n", codePage},
		"after a mark for UTF-8": {"\uFEFFa\nb\nB\xfcro\n", codePage},
		"DOS":                    {in(t, charmap.CodePage850, "a\nb\nBüro Größe\n"), codePage},
		"macOS":                  {in(t, charmap.Macintosh, "a\rb\rBüro\r"), codePage},
		"Cyrillic":               {in(t, charmap.Windows1251, "a\nb\nдьяк\n"), codePage},
		"UTF-16 without a mark":  {"a\nb\nc\x00d\x00", "without a byte-order mark"},
		"cut UTF-16":             {in(t, littleEndian, "a\nb\nc") + "x", "damaged"},
	} {
		got, err := ReadFrom(strings.NewReader(c.text), "bcm.yaml", 1<<20)
		if err == nil {
			t.Errorf("%s: got %q, want an error", name, got)
			continue
		}

		for _, want := range []string{"bcm.yaml: line 3: ", c.cause, "save the file as UTF-8"} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got the error %q, want %q in it", name, err, want)
			}
		}
	}
}

// Files of office programs are refused with the way to save them as text.
func TestDecodeRefusesDocuments(t *testing.T) {
	got, err := Decode([]byte("PK\x03\x04text"))
	if err == nil || !strings.Contains(err.Error(), "spreadsheet") {
		t.Errorf("%q, %v", got, err)
	}
}

func TestFirstLine(t *testing.T) {
	for text, want := range map[string]string{
		"Long pass 42": "Long pass 42", "\uFEFFLong pass 42\r\n# of ada\r\n": "Long pass 42", " blanks \n": " blanks ",
		in(t, littleEndian, "Kätzchen\u010a 42\r\nnext"): "Kätzchen\u010a 42", "Kätzchen\n\xff": "Kätzchen",
	} {
		got, err := FirstLine(iotest.OneByteReader(strings.NewReader(text)), "f")
		if err != nil || got != want {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}

	r, w := io.Pipe() // stays open
	go w.Write([]byte("secret\n"))
	got, err := FirstLine(r, "f")
	if err != nil || got != "secret" {
		t.Errorf("%q, %v", got, err)
	}

	for _, empty := range []string{"", "\n", "\r\nsecret", "\uFEFF"} {
		if got, err := FirstLine(strings.NewReader(empty), "f"); !errors.Is(err, ErrEmpty) {
			t.Errorf("%q: %q, %v", empty, got, err)
		}
	}

	if _, err := FirstLine(strings.NewReader(strings.Repeat("x", 5000)), "f"); err == nil {
		t.Error("a line of 5000 bytes was accepted")
	}
}

func TestReadBounds(t *testing.T) {
	file := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(file, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := Read(file, 5)
	if err != nil || string(got) != "12345" {
		t.Errorf("%q, %v", got, err)
	}

	_, err = Read(file, 4)
	if err == nil || !strings.Contains(err.Error(), file) {
		t.Error(err)
	}
}
