package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"bcm/agent/backup"
	"bcm/agent/backup/workload"
)

// packedImages are known by their names: the raw image of a device may have any content, even that of qcow2.
var packedImages = strings.Fields(".qcow2 .vmdk .vdi .vhdx .gz .xz .zst .bz2 .lz4")

// Restore writes the image at a path of a snapshot onto the target's disk, and returns its size. The rest of a larger
// disk stays as it is. It first reads the whole image, because half of one would only destroy what the disk has.
func Restore(ctx context.Context, from workload.Stored, at string, t backup.Target) (size int64, err error) {
	at, size, err = findImage(ctx, from, at)
	if err != nil {
		return 0, err
	}

	if slices.Contains(packedImages, strings.ToLower(path.Ext(at))) {
		return 0, refuse(errors.New(at + " is not a raw image; restore it into a folder, and unpack it " +
			"onto the disk, for example with qemu-img convert -O raw"))
	}

	d, err := openTarget(t.Disk, size)
	if err != nil {
		return 0, refuse(err)
	}

	if err = from.Check(ctx, at); err != nil {
		err = fmt.Errorf("%w; nothing was written", err)
	} else {
		err = d.checkSectors(ctx, from, at)
	}
	if err := errors.Join(err, d.Close()); err != nil {
		return 0, err
	}

	if d, err = openTarget(t.Disk, size); err != nil { // hours may have passed
		return 0, refuse(err)
	}
	defer d.Close()

	if t.DryRun {
		return size, nil
	}

	err = cmp.Or(from.Copy(ctx, at, io.NewOffsetWriter(d, 0)), d.Sync())
	if _, ofDisk := errors.AsType[*os.PathError](err); ofDisk {
		err = fmt.Errorf("%w: %w", backup.ErrTarget, err)
	}
	if err != nil {
		return 0, fmt.Errorf("%w; %s is partly overwritten, so restore again before you use it", err, t.Disk)
	}

	return size, nil
}

// openTarget claims a device that is unused, and large enough for an image.
func openTarget(name string, size int64) (*device, error) {
	hidden := checkNoHiddenHolder(name)
	d, err := open(name, os.O_WRONLY|os.O_EXCL)
	if errors.Is(err, syscall.EBUSY) {
		err = inUse(name, claimed)
	}
	if err != nil {
		return nil, err
	}

	if err := cmp.Or(d.checkTarget(size), hidden); err != nil { // the first can name a program
		return nil, errors.Join(err, d.Close())
	}

	return d, nil
}

func refuse(err error) error {
	return fmt.Errorf("%w: %w; nothing was written", backup.ErrRefused, err)
}

func inUse(name, use string) error { return fmt.Errorf("%s is in use: %s; end that first", name, use) }

// findImage returns the file at a path, or the only raw image in that folder.
func findImage(ctx context.Context, from workload.Stored, at string) (file string, size int64, err error) {
	files, err := from.Files(ctx, at)
	if err != nil {
		return "", 0, err
	}

	files = slices.DeleteFunc(files, func(f backup.Entry) bool { return f.Name != "" && path.Ext(f.Name) != ".raw" })
	if len(files) == 1 {
		return path.Join(at, files[0].Name), files[0].Size, nil
	}

	var names []string
	for _, f := range files {
		names = append(names, path.Join(at, f.Name))
	}

	return "", 0, refuse(fmt.Errorf("choose an image with --path; the backup has %s",
		cmp.Or(strings.Join(names, ", "), "no file that ends with .raw in "+at)))
}

func (d *device) checkTarget(size int64) error {
	if err := d.checkUnused(); err != nil {
		return err
	}

	switch {
	case d.size < size:
		return fmt.Errorf("%s is too small: it has %d bytes, and the image needs %d", d.Name(), d.size, size)
	case readText(d.info+"/ro") == "1":
		return fmt.Errorf("%s is read-only; to change that: blockdev --setrw %[1]s", d.Name())
	}

	return nil
}
