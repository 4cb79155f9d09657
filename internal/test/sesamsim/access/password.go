package access

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode"
)

// hashRounds is small, because these are test passwords and fifty simulated servers may share
// one machine.
const hashRounds = 1000

// HashPassword returns the salt and hash of a password.
func HashPassword(password string) (string, error) {
	salt := make([]byte, 16)
	rand.Read(salt) //nolint:errcheck // it never returns an error
	sum, err := pbkdf2.Key(sha256.New, password, salt, hashRounds, 32)
	if err != nil {
		return "", fmt.Errorf("hashing a password: %w", err)
	}

	return hex.EncodeToString(salt) + ":" + hex.EncodeToString(sum), nil
}

// verifyPassword reports whether a password matches a hash. No password matches an empty hash.
func verifyPassword(hash, password string) bool {
	saltText, sumText, ok := strings.Cut(hash, ":")
	if !ok {
		return false
	}

	salt, err1 := hex.DecodeString(saltText)
	want, err2 := hex.DecodeString(sumText)
	if err1 != nil || err2 != nil {
		return false
	}

	sum, err := pbkdf2.Key(sha256.New, password, salt, hashRounds, len(want))
	return err == nil && subtle.ConstantTimeCompare(sum, want) == 1
}

// IsComplex reports whether a password fits the policy "complex".
func IsComplex(password string) bool {
	var lower, upper, digit bool
	n := 0
	for _, c := range password {
		n++
		lower = lower || unicode.IsLower(c)
		upper = upper || unicode.IsUpper(c)
		digit = digit || unicode.IsDigit(c)
	}

	return n >= 8 && lower && upper && digit
}

// RandomPassword returns a password that every policy accepts.
func RandomPassword() string { return "Rs1" + rand.Text()[:13] + "x" }
