package backup

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
)

// maxTail is how many bytes of a command's output are kept.
const maxTail = 2 << 10

// maskByte replaces each byte of a secret. It never occurs in UTF-8 text.
const maskByte = 0xff

// Tail keeps the last bytes written to it and masks secrets in them.
type Tail struct {
	last    []byte
	secrets []string
	longest int // length of the longest secret
}

// addSecret adds a secret to mask. Each line of a secret with several lines is masked on its own.
func (t *Tail) addSecret(secret string) {
	for line := range strings.Lines(secret) {
		if line = strings.TrimRight(line, "\r\n"); line != "" {
			t.secrets = append(t.secrets, line)
			t.longest = max(t.longest, len(line))
		}
	}

	// longest first: one secret may contain another
	slices.SortFunc(t.secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
}

// Write appends p and drops old bytes from the start.
func (t *Tail) Write(p []byte) (int, error) {
	t.last = append(t.last, p...)

	// Keep some bytes before the returned text, in case a secret begins there.
	if over := len(t.last) - maxTail - t.longest; over > 0 {
		t.last = append(t.last[:0], t.last[over:]...)
	}

	return len(p), nil
}

// String returns the kept text with *** in place of secrets.
func (t *Tail) String() string {
	text := t.last
	for _, s := range t.secrets { // the replacement has the same length, so the cut below stays correct
		text = bytes.ReplaceAll(text, []byte(s), bytes.Repeat([]byte{maskByte}, len(s)))
	}

	text = text[max(len(text)-maxTail, 0):]
	if len(t.secrets) == 0 {
		return string(text)
	}

	var out strings.Builder
	for i, c := range text {
		switch {
		case c != maskByte:
			out.WriteByte(c)
		case i == 0 || text[i-1] != maskByte:
			out.WriteString("***")
		}
	}

	return out.String()
}

// lines returns the lines that aren't empty.
func (t *Tail) lines() (all []string) {
	for line := range strings.Lines(t.String()) {
		if line = strings.TrimSpace(line); line != "" {
			all = append(all, line)
		}
	}

	return all
}
