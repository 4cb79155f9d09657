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
			"Windows-1252":     in(t, charmap.Windows1252, windows),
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

// Ambiguous text is refused with an error that names the line.
func TestDecodeRefuses(t *testing.T) {
	for name, text := range map[string]string{
		"a letter that code pages differ in": "a\nb\nGen" + in(t, charmap.Windows1252, "è") + "ve\n",
		"DOS":                                "a\nb\n" + in(t, charmap.CodePage850, "Büro Größe") + "\n",
		"macOS":                              "a\nb\n" + in(t, charmap.Macintosh, "Büro") + "\n",
		"Cyrillic":                           "a\nb\n" + in(t, charmap.Windows1251, "дьяк") + "\n",
		"Greek":                              "a\nb\n" + in(t, charmap.Windows1253, "όχι") + "\n",
		"mixed":                              "a Büro\nb\nB\xfcro\n",
		"UTF-16 without a mark":              "a\nb\nc\x00d\x00",
		"cut UTF-16":                         in(t, littleEndian, "a\nb\nc") + "x",
	} {
		got, err := Decode([]byte(text))
		if err == nil || !strings.HasPrefix(err.Error(), "line 3: ") || !strings.Contains(err.Error(), "UTF-8") {
			t.Errorf("%s: %q, %v", name, got, err)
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
