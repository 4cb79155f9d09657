package pki

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// ErrWeakPassword is wrapped when a password is refused. The text tells the user why.
var ErrWeakPassword = errors.New("password refused")

const (
	// MinPasswordLength is the minimum length of a password, in characters.
	MinPasswordLength = 12
	// maxPasswordBytes is the maximum length of a password, in bytes. It limits the cost of
	// hashing.
	maxPasswordBytes = 1024
	// minWithoutName is how many characters must remain without the user name.
	minWithoutName = 8
	// minUncommon is how many characters must remain without common words and sequences.
	minUncommon = 6
	// minSequence is the minimum length of a sequence.
	minSequence = 4
	// minDistinct is the minimum number of different characters.
	minDistinct = 5
)

// CheckPasswordPolicy returns an error for passwords that are too short or among the first that
// attackers try: a common word with a few characters around it, a row of the keyboard, or the
// user name. It does not require particular types of characters, since that leads to worse
// passwords. The error wraps [ErrWeakPassword].
func CheckPasswordPolicy(password, username string) error {
	if !utf8.ValidString(password) {
		return fmt.Errorf("%w: it is not valid UTF-8", ErrWeakPassword)
	}

	password = norm.NFC.String(password)
	if n := utf8.RuneCountInString(password); n < MinPasswordLength {
		return fmt.Errorf("%w: it has %d characters, at least %d are needed", ErrWeakPassword, n, MinPasswordLength)
	}
	if len(password) > maxPasswordBytes {
		return fmt.Errorf("%w: it is longer than %d bytes", ErrWeakPassword, maxPasswordBytes)
	}

	lower := strings.ToLower(password)
	name := strings.ToLower(strings.TrimSpace(username))
	if name != "" && strings.Contains(lower, name) &&
		utf8.RuneCountInString(strings.ReplaceAll(lower, name, "")) < minWithoutName {
		return fmt.Errorf("%w: it consists mostly of the user name", ErrWeakPassword)
	}
	if countDistinct(lower) < minDistinct {
		return fmt.Errorf("%w: it repeats too few characters", ErrWeakPassword)
	}
	if isGuessable(lower) {
		return fmt.Errorf("%w: it is one of the first that attackers try", ErrWeakPassword)
	}

	return nil
}

func countDistinct(s string) int {
	seen := make(map[rune]bool)
	for _, r := range s {
		seen[r] = true
	}
	return len(seen)
}

// keyboardSequences returns sequences that are easy to type.
func keyboardSequences() []string {
	return []string{
		"abcdefghijklmnopqrstuvwxyz",
		"01234567890",
		"09876543210",
		"qwertyuiop",
		"qwertzuiop",
		"azertyuiop",
		"asdfghjkl",
		"zxcvbnm",
		"yxcvbnm",
		"1qaz2wsx3edc4rfv5tgb",
		"1q2w3e4r5t6z7u8i",
		"1q2w3e4r5t6y7u8i",
	}
}

// commonWords returns common parts of passwords for products like this one. Longer words come
// before those that they contain.
func commonWords() []string {
	return []string{
		"administrator", "superuser", "password", "passwort", "kennwort", "willkommen", "welcome", "changeme",
		"letmein", "iloveyou", "operator", "sunshine", "princess", "football", "default", "restore",
		"cluster", "manager",
		"backup", "secret", "geheim", "dragon", "monkey", "master", "sesam", "admin", "login",
	}
}

// isGuessable reports whether too little of a password, given in lower case, remains without
// common words and sequences.
func isGuessable(password string) bool {
	plain := strings.NewReplacer("@", "a", "$", "s", "0", "o").Replace(password)
	return min(uncommonLength(password), uncommonLength(plain)) < minUncommon
}

// uncommonLength returns the number of characters in s outside of common words and sequences.
func uncommonLength(s string) int {
	for _, word := range commonWords() {
		s = strings.ReplaceAll(s, word, "")
	}

	for _, run := range keyboardSequences() {
		for size := len(run); size >= minSequence; size-- {
			for at := 0; at+size <= len(run); at++ {
				s = strings.ReplaceAll(s, run[at:at+size], "")
			}
		}
	}

	return utf8.RuneCountInString(s)
}
