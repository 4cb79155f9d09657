package pki

import (
	"crypto/rand"
	"encoding/base32"
)

// base32Lower is the encoding for everything that people copy: lower case, no padding, and no 0 or
// 1, which look like letters.
var base32Lower = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

const (
	idBytes     = 16
	secretBytes = 32
)

// NewID returns a random id of 128 bits as 26 characters a-z and 2-7.
func NewID() string {
	var b [idBytes]byte
	fillRandom(b[:])
	return base32Lower.EncodeToString(b[:])
}

// NewSecret returns 256 random bits, e.g. for a [Key] or a gossip key.
func NewSecret() [32]byte {
	var b [secretBytes]byte
	fillRandom(b[:])
	return b
}

// fillRandom fills b with random bytes. crypto/rand ends the process instead of returning an error.
func fillRandom(b []byte) { _, _ = rand.Read(b) }

// validName reports whether s can be part of an identity URI: 1 to 63 characters a-z, 0-9 and
// '-', not beginning with '-'. None of them needs escaping, so each identity has exactly one
// URI.
func validName(s string) bool {
	if s == "" || len(s) > 63 || s[0] == '-' {
		return false
	}

	for i := range len(s) {
		c := s[i]
		letter := 'a' <= c && c <= 'z'
		digit := '0' <= c && c <= '9'
		if !letter && !digit && c != '-' {
			return false
		}
	}

	return true
}
