package raftstore

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
)

// checksumFormat is the first byte of an entry's extensions if a CRC-32C of the entry follows. The
// first version of the program writes no extensions, but keeps and forwards them.
const checksumFormat = 1

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// addChecksum adds a checksum to an entry, unless it has one.
func addChecksum(l *raft.Log) {
	if len(l.Extensions) == 0 {
		l.Extensions = binary.BigEndian.AppendUint32([]byte{checksumFormat}, checksum(l))
	}
}

// checkEntry refuses an entry whose checksum does not match its content. It accepts entries
// without a checksum, or with one in a newer format.
func checkEntry(l *raft.Log) error {
	if len(l.Extensions) != 5 || l.Extensions[0] != checksumFormat {
		return nil
	}
	if got, want := checksum(l), binary.BigEndian.Uint32(l.Extensions[1:]); got != want {
		return fmt.Errorf("%w: entry %d of the log has the checksum %08x instead of %08x",
			ErrDamaged, l.Index, got, want)
	}

	return nil
}

func checksum(l *raft.Log) uint32 {
	head := binary.BigEndian.AppendUint64(nil, l.Index)
	head = binary.BigEndian.AppendUint64(head, l.Term)
	head = append(head, byte(l.Type))
	return crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, l.Data)
}
