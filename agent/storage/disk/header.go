package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"time"

	"bcm/agent/storage/backend"
)

// headerSize is the size of the header before the content of a blob.
const headerSize = 64

var headerMagic = [8]byte{'b', 'c', 'm', 'b', 'l', 'o', 'b', '1'}

// header is the header of a blob's file.
type header struct {
	created time.Time
	size    int64
	sum     [32]byte
}

// encode returns the header: magic 8 bytes, time 8, size 8, SHA-256 32, CRC-32C 4, zeros 4.
func (h header) encode() []byte {
	b := make([]byte, headerSize)
	copy(b, headerMagic[:])
	binary.BigEndian.PutUint64(b[8:], uint64(h.created.UnixNano()))
	binary.BigEndian.PutUint64(b[16:], uint64(h.size))
	copy(b[24:], h.sum[:])
	binary.BigEndian.PutUint32(b[56:], crc32.Checksum(b[:56], crc32.MakeTable(crc32.Castagnoli)))

	return b
}

// readHeader reads the header of a file with the given size. The error wraps
// [backend.ErrCorrupt] if the
// header is invalid or the size differs.
func readHeader(r io.Reader, fileSize int64) (header, error) {
	b := make([]byte, headerSize)
	if _, err := io.ReadFull(r, b); err != nil {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			err = fmt.Errorf("%w: the file ends within its header", backend.ErrCorrupt)
		}
		return header{}, err
	}

	if bytes.Equal(b[:7], headerMagic[:7]) && b[7] > headerMagic[7] && b[7] <= '9' {
		return header{}, errNewerVersion // a newer version can read it, so it must not go to the quarantine
	}
	if !bytes.Equal(b[:8], headerMagic[:]) {
		return header{}, fmt.Errorf("%w: the file does not begin like a blob", backend.ErrCorrupt)
	}
	if crc32.Checksum(b[:56], crc32.MakeTable(crc32.Castagnoli)) != binary.BigEndian.Uint32(b[56:]) {
		return header{}, fmt.Errorf("%w: the header has a wrong checksum", backend.ErrCorrupt)
	}

	h := header{
		created: time.Unix(0, int64(binary.BigEndian.Uint64(b[8:]))),
		size:    int64(binary.BigEndian.Uint64(b[16:])),
	}

	copy(h.sum[:], b[24:])
	if h.size < 0 || fileSize != headerSize+h.size {
		return header{}, fmt.Errorf("%w: the file has %d bytes of content, its header says %d",
			backend.ErrCorrupt, fileSize-headerSize, h.size)
	}

	return h, nil
}
