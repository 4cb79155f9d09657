package disk

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"bcm/agent/backup/workload"
	"bcm/fsm"
)

// Backup implements [workload.Kind].
func Backup(ctx context.Context, run *workload.Run) (c workload.Cursor, _ error) {
	name, use := run.Source.Disk, ""
	d, err := open(name, os.O_RDONLY|os.O_EXCL)
	if errors.Is(err, syscall.EBUSY) {
		use = claimed
		d, err = open(name, os.O_RDONLY)
	}
	if err != nil {
		return c, err
	}
	defer d.Close()

	use = cmp.Or(use, d.findUser(true))
	written := d.writeCount()
	stats, err := run.Builder.AddImage(ctx, "disk.raw", d, 0)
	if err != nil {
		return c, err
	}

	use = cmp.Or(use, d.findUser(true))
	if use == "" && d.writeCount() != written {
		use = "it was written to during the backup"
	}
	if use != "" {
		run.Omit(fsm.Omission{Path: name, Kind: fsm.TornFile},
			use+", so the copy may be damaged; read a snapshot of it, or its virtual machine with --vm")
	}

	c.Identity, c.Sizes = identify(ctx, name), []fsm.PathSize{{Path: "the disk", Bytes: stats.Data}}
	c.State, err = json.Marshal(state{d.sectorSize()})

	return c, err
}

// identify returns the ID of the file system or the partition table, "" if there is none. The name of a device may
// pass to another one at each boot, and a snapshot is a new device with the same data.
func identify(ctx context.Context, name string) string {
	program, _ := exec.LookPath("blkid")
	ids, _ := exec.CommandContext(ctx, cmp.Or(program, "/sbin/blkid"),
		"--probe", "--output", "value", "--match-tag", "UUID", "--match-tag", "PTUUID", name).Output()

	return strings.Join(strings.Fields(string(ids)), " ")
}
