package source

import (
	"encoding/binary"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/fsm"
)

const (
	sectorSize    = 512
	imageHeadSize = 68 << 10 // includes all imageMarks

	sqliteMagic = "SQLite format 3\x00"
	qcowMagic   = "QFI\xfb"
	minQcowSize = 3 * blockSize // a header and two tables
)

// imageMarks has the offsets of the bytes that identify disk images, and databases in a single file.
var imageMarks = map[string]int{
	"KDMV":             0, // VMDK
	"vhdxfile":         0,
	"conectix":         0, // VHD
	"LUKS\xba\xbe":     0,
	"XFSB":             0,
	"\xed\xda\x0c\xed": 16,   // bbolt, as in etcd
	"\xde\xc0\xef\xbe": 16,   // LMDB
	"\x7f\x10\xda\xbe": 64,   // VDI
	"\x55\xaa":         510,  // a partition table, FAT or NTFS
	"LABELONE":         512,  // LVM
	"\x53\xef":         1080, // ext2 to ext4
	"_BHRfS_M":         65600,
}

var (
	imageOrDatabase = regexp.MustCompile(`(?i)\.(` + imageEndings + `|` + databaseEndings + `)$|` + imageNames)
	// growingFile matches logs and downloads, whose programs may reserve space in whole blocks.
	growingFile = regexp.MustCompile(`(?i)\.(log|journal~?|part|partial|crdownload|tmp|iso)$`)
	// qemuProtocol matches the backing names that QEMU doesn't take as paths, such as nbd:host:10809 and json:{}.
	qemuProtocol = regexp.MustCompile(`^[^/]*:`)
)

// tornKindOf returns the omission for a file that changed while it was read, or "" if it is neither a database nor
// a disk image. head has its first bytes.
func tornKindOf(name string, size int64, head string) fsm.OmissionKind {
	switch {
	case strings.HasPrefix(head, sqliteMagic):
		return fsm.TornSQLite
	case strings.HasPrefix(head, qcowMagic):
		return fsm.TornFile
	case size%sectorSize != 0 || growingFile.MatchString(name):
		return ""
	case imageOrDatabase.MatchString(name), consistsOfBlocks(size) && !isText(head):
		return fsm.TornFile
	}

	for mark, offset := range imageMarks {
		if strings.HasPrefix(head[min(offset, len(head)):], mark) {
			return fsm.TornFile
		}
	}

	return ""
}

func isText(head string) bool { return !strings.Contains(head, "\x00") }

// qcowNeeds returns the names of the backing file and of the external data file of an open qcow2 image.
func qcowNeeds(fd int) (names []string) {
	const (
		versionAt, backingAt, backingLengthAt, headerLengthAt = 4, 8, 16, 100

		dataFileExtension = 0x44415441
	)

	head := make([]byte, 2*blockSize)
	copy(head, readAt(fd, 0, len(head)))
	number := func(at int64) int64 { return int64(binary.BigEndian.Uint32(head[at:])) }
	add := func(at, length int64) {
		name := readAt(fd, at, int(min(length, unix.PathMax)))
		if at != 0 && name != "" {
			names = append(names, name)
		}
	}

	add(int64(binary.BigEndian.Uint64(head[backingAt:])), number(backingLengthAt))
	if number(versionAt) < 3 {
		return names
	}

	// Each extension of the header has a type, a length, and data that is padded to eight bytes.
	for at := number(headerLengthAt); at+8 <= int64(len(head)) && number(at) != 0; at += 8 + (number(at+4)+7)&^7 {
		if number(at) == dataFileExtension {
			add(at+8, number(at+4))
			break
		}
	}

	return names
}
