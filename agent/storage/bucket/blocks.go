package bucket

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
)

// The SHA-256 of a whole blob can't verify a read of a part of it. So each object also has a CRC-32C for every
// block, in its user metadata. These checksums come with the answer to each GET.
const (
	blocksMetadata = "bcm-blocks" // 4 bytes for each block, in base64
	minBlockSize   = 64 << 10
	maxBlocks      = 192 // their checksums take half of the 2 KiB that S3 allows for metadata
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// blockSizeFor returns the size of the blocks of a blob. It is a power of two, so that the aligned
// segments that backup managers read consist of whole blocks.
func blockSizeFor(size int64) int64 {
	blockSize := int64(minBlockSize)
	for size > maxBlocks*blockSize {
		blockSize *= 2
	}

	return blockSize
}

// blockSums computes and holds the checksums of a blob's blocks.
type blockSums struct {
	blockSize int64
	sums      []byte
	written   int64
}

func newBlockSums(size int64) *blockSums {
	blockSize := blockSizeFor(size)
	blocks := (size + blockSize - 1) / blockSize

	return &blockSums{blockSize: blockSize, sums: make([]byte, blocks*crc32.Size)}
}

// parseBlockSums returns the checksums in the metadata of a blob, nil if they are missing or invalid.
func parseBlockSums(metadata map[string]string, size int64) *blockSums {
	b := newBlockSums(size)
	sums, err := base64.StdEncoding.DecodeString(metadata[blocksMetadata])
	if err != nil || len(sums) != len(b.sums) {
		return nil
	}

	b.sums = sums

	return b
}

// Write takes the next bytes of the blob, which must not exceed its size.
func (b *blockSums) Write(data []byte) (int, error) {
	for rest := data; len(rest) > 0; {
		n := min(int64(len(rest)), b.blockSize-b.written%b.blockSize)
		sum := b.sumAt(b.written)
		binary.BigEndian.PutUint32(sum, crc32.Update(binary.BigEndian.Uint32(sum), castagnoli, rest[:n]))

		b.written += n
		rest = rest[n:]
	}

	return len(data), nil
}

func (b *blockSums) sumAt(offset int64) []byte { return b.sums[offset/b.blockSize*crc32.Size:] }

// matches reports whether a block that begins at offset matches its checksum.
func (b *blockSums) matches(offset int64, block []byte) bool {
	return crc32.Checksum(block, castagnoli) == binary.BigEndian.Uint32(b.sumAt(offset))
}

func (b *blockSums) String() string { return base64.StdEncoding.EncodeToString(b.sums) }
