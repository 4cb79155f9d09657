package disk

import (
	"bytes"
	"context"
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

// checkSectors refuses a disk on which the partitions of an image would not be found: their table counts in sectors.
func (d *device) checkSectors(ctx context.Context, from workload.Stored, at string) error {
	var stored state
	_ = json.Unmarshal(from.Cursor().State, &stored) // other kinds of backups don't know the size

	start := &imageStart{}
	err := from.Copy(ctx, at, start)
	if err != nil && !errors.Is(err, errEnough) {
		return err
	}

	needed := start.sectorSize(stored.SectorSize)
	if needed == 0 || needed == d.sectorSize() {
		return nil
	}

	return refuse(fmt.Errorf("the partitions of the image need sectors of %d bytes, and %s has %d; "+
		"choose another disk, or restore into a folder and use losetup --partscan --sector-size %[1]d",
		needed, d.Name(), d.sectorSize()))
}

const smallSector, largeSector = 512, 4096

// imageStart keeps the first two sectors that are written to it.
type imageStart struct{ bytes []byte }

var errEnough = errors.New("the rest is not needed")

func (s *imageStart) Write(p []byte) (int, error) {
	if s.bytes = append(s.bytes, p[:min(len(p), 2*largeSector-len(s.bytes))]...); len(s.bytes) == 2*largeSector {
		return 0, errEnough
	}
	return len(p), nil
}

// sectorSize returns the size that the image's table of partitions needs, or 0. Only a GPT shows that by itself.
func (s *imageStart) sectorSize(stored int) int {
	hasAt := func(offset int, mark string) bool {
		return bytes.HasPrefix(s.bytes[min(offset, len(s.bytes)):], []byte(mark))
	}

	switch {
	case hasAt(smallSector, "EFI PART"):
		return smallSector
	case hasAt(largeSector, "EFI PART"):
		return largeSector
	case hasAt(510, "\x55\xaa"): // a table of DOS, or a file system such as NTFS that counts in sectors too
		return stored
	}

	return 0
}
