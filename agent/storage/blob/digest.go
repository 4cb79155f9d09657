package blob

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"
)

// Hash returns what a blob adds to a [Digest]. Lost blobs and session markers add nothing.
func (b Info) Hash() uint64 {
	if isOutsideDigest(b) {
		return 0
	}

	data := make([]byte, 16, 128) // enough for usual names
	binary.LittleEndian.PutUint64(data, uint64(b.Size))
	binary.LittleEndian.PutUint64(data[8:], uint64(b.Created.UnixNano()))

	return xxhash.Sum64(append(data, b.Name...))
}

func isOutsideDigest(b Info) bool { return b.Lost || IsSessionMarker(b.Name) }

// Digest identifies the names, sizes and times of some blobs. It is a sum, so a store can keep it up to date
// without listing them. It shows accidents, not attacks.
func Digest(all []Info) (sum uint64) {
	for _, b := range all {
		sum += b.Hash()
	}

	return sum
}
