package kdftest

import (
	"crypto/hkdf"
	"crypto/sha256"
)

// Quick derives a key at once. The real algorithms take up to a second for each repository.
func Quick(password string, salt []byte, size int) ([]byte, error) {
	return hkdf.Key(sha256.New, []byte(password), salt, "", size)
}
