package disk

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/workload"
)

// state is a stored format; see [workload.Cursor].
type state struct {
	SectorSize int `json:"sector_size,omitempty"`
}

// sectorSize returns 0 if it is unknown.
func (d *device) sectorSize() int {
	size, _ := unix.IoctlGetInt(int(d.Fd()), unix.BLKSSZGET)
	return size
}

// checkSectors refuses a disk on which the partitions of an image would not be found, or its file system not mount.
func (d *device) checkSectors(ctx context.Context, from workload.Stored, at string) error {
	var stored state
	_ = json.Unmarshal(from.Cursor().State, &stored) // other kinds of backups don't know the size

	start := &imageStart{}
	err := from.Copy(ctx, at, start)
	if err != nil && !errors.Is(err, errEnough) {
		return err
	}

	has := d.sectorSize()
	needed := start.sectorSize(stored.SectorSize)
	if needed != 0 && needed != has {
		return refuse(fmt.Errorf("the partitions of the image need sectors of %d bytes, and %s has %d; "+
			"choose another disk, or restore into a folder and use losetup --partscan --sector-size %[1]d",
			needed, d.Name(), has))
	}

	largest := cmp.Or(start.blockSize(), stored.SectorSize)
	if largest != 0 && largest < has {
		return refuse(fmt.Errorf("the image is made for sectors of at most %d bytes, and %s has %d; "+
			"choose another disk, or restore into a folder and use losetup", largest, d.Name(), has))
	}

	return nil
}

const smallSector, largeSector = 512, 4096

// startSize includes the first superblock of btrfs.
const startSize = 68 << 10

// imageStart keeps the first bytes that are written to it.
type imageStart struct{ bytes []byte }

var errEnough = errors.New("the rest is not needed")

func (s *imageStart) Write(p []byte) (int, error) {
	if s.bytes = append(s.bytes, p[:min(len(p), startSize-len(s.bytes))]...); len(s.bytes) == startSize {
		return 0, errEnough
	}
	return len(p), nil
}

func (s *imageStart) hasAt(offset int, mark string) bool {
	return bytes.HasPrefix(s.bytes[min(offset, len(s.bytes)):], []byte(mark))
}

// sectorSize returns the size that the image's table of partitions needs, or 0. Only a GPT shows that by itself.
func (s *imageStart) sectorSize(stored int) int {
	switch {
	case s.hasAt(smallSector, "EFI PART"):
		return smallSector
	case s.hasAt(largeSector, "EFI PART"):
		return largeSector
	case s.hasAt(510, "\x55\xaa"): // a table of DOS, or a file system such as NTFS that counts in sectors too
		return stored
	}

	return 0
}

// blockSize returns the smallest unit in which the image's file system writes, 0 if that is unknown.
func (s *imageStart) blockSize() int {
	const extSuperblock, btrfsSuperblock = 1 << 10, 64 << 10

	switch {
	case len(s.bytes) < startSize:
		return 0
	case s.hasAt(0, "XFSB"):
		return int(binary.BigEndian.Uint16(s.bytes[102:]))
	case s.hasAt(extSuperblock+56, "\x53\xef"):
		return 1024 << s.bytes[extSuperblock+24]
	case s.hasAt(btrfsSuperblock+64, "_BHRfS_M"):
		return int(binary.LittleEndian.Uint32(s.bytes[btrfsSuperblock+144:]))
	}

	return 0
}
