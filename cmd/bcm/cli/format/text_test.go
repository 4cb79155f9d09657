package format

import "testing"

func TestClean(t *testing.T) {
	for text, want := range map[string]string{
		"plain ä":    "plain ä",
		"a\x1b[31mb": "a\ufffd[31mb",
		"bell\a":     "bell\ufffd",
		"rtl\u202e":  "rtl\ufffd",
		"two\nlines": "two\nlines",
	} {
		if got := Clean(text); got != want {
			t.Errorf("%q: %q, wanted %q", text, got, want)
		}
	}

	if got := Line("two\n  lines\t"); got != "two lines" {
		t.Errorf("%q", got)
	}
	if got, want := Name("/two\n  lines\a"), "/two\ufffd  lines\ufffd"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
