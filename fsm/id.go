package fsm

import (
	"crypto/sha256"
	"encoding/base32"
	"strings"
)

// DeriveID derives an id from the purpose of an object, so that two leaders create the same one. It
// has the format of random ids.
func DeriveID(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:16]))
}
