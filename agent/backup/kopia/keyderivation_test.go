//go:build !simulation

package kopia

import (
	"crypto/sha256"
	_ "unsafe"
)

// fastDeriver replaces the derivation of keys by a fast hash in these tests. With the race
// detector, it takes up to a second each time a repository is opened. This type isn't in a package
// of its own, because a program could import that by mistake.
type fastDeriver struct{}

func (fastDeriver) deriveKeyFromPassword(password string, salt []byte, keySize int) ([]byte, error) {
	sum := sha256.Sum256(append([]byte(password), salt...))
	return sum[:keySize], nil
}

//go:linkname derivers github.com/kopia/kopia/internal/crypto.keyDerivers
var derivers map[string]interface {
	deriveKeyFromPassword(password string, salt []byte, keySize int) ([]byte, error)
}

func init() {
	derivers[scrypt] = fastDeriver{}
	derivers[keyDerivation] = fastDeriver{}
}
