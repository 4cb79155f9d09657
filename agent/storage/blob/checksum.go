package blob

import (
	"crypto/sha256"
	"errors"
	"io"

	"github.com/cespare/xxhash/v2"
)

// A storage computes the SHA-256 of each blob that it receives. To show damage on the way there, the client can send
// an XXH64, which costs a fraction.

// minQuickSize is the size from which that matters. The key file is smaller, and must come with its SHA-256.
const minQuickSize = 64 << 10

var errChangedBody = errors.New("the data has changed in this node's memory or spool")

type withQuickSum interface{ QuickSum() uint64 }

func quickSum(body Body) (uint64, error) {
	if known, ok := body.(withQuickSum); ok {
		return known.QuickSum(), nil
	}

	hash := xxhash.New()
	err := copyBody(hash, body)

	return hash.Sum64(), err
}

// checksum returns the SHA-256 of a body. It fails unless the body still has the XXH64 that it names.
func checksum(body Body) ([32]byte, error) {
	hash, quick := sha256.New(), xxhash.New()
	err := copyBody(io.MultiWriter(hash, quick), body)

	known, hasQuickSum := body.(withQuickSum)
	if err == nil && hasQuickSum && known.QuickSum() != quick.Sum64() {
		err = errChangedBody
	}

	return [32]byte(hash.Sum(nil)), err
}

func copyBody(to io.Writer, body Body) error {
	r := body.Open()
	_, err := io.Copy(to, r)

	return errors.Join(err, r.Close())
}
