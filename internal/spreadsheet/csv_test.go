package spreadsheet

import (
	"strings"
	"testing"
)

func TestTextStaysText(t *testing.T) {
	for cell, want := range map[string]string{
		"web-1":         "web-1",
		"-12":           "-12",
		"=1+1":          "'=1+1",
		"\t@SUM(A1)":    "\"'\t@SUM(A1)\"",
		"a;=1+1;b":      `"a;=1+1;b"`,
		"-2+3":          "'-2+3",
		`a "b", c`:      `"a ""b"", c"`,
		"+cmd|' /C a'!": "'+cmd|' /C a'!",
	} {
		var got strings.Builder
		err := Write(&got, [][]string{{cell}})
		if err != nil || got.String() != want+"\n" {
			t.Errorf("%q: got %q and %v, want %q", cell, got.String(), err, want)
		}
	}
}
