package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"golang.org/x/sys/unix"
)

// probes matches the programs that look at each new or changed device for a moment.
var probes = regexp.MustCompile(`udev|blkid`)

// findUser says who uses the device without claiming it, as QEMU does, or returns "". Its partitions count too,
// and so do the disk of a partition and the file behind a loop device.
func (d *device) findUser(onlyWriters bool) string {
	disk := d.info
	if readText(d.info+"/partition") != "" {
		disk += "/.."
	}

	ids := []string{readText(d.info + "/dev"), readText(disk + "/dev"), idOf(readText(disk + "/loop/backing_file"))}
	for _, partition := range glob(d.info + "/*/partition") {
		ids = append(ids, readText(filepath.Dir(partition)+"/dev"))
	}

	overlaps := func(name string) bool {
		id := idOf(name)
		return id != "" && slices.Contains(ids, id)
	}

	for _, loop := range glob("/sys/block/loop*") {
		isOwn := readText(loop+"/dev") == readText(disk+"/dev")
		if !isOwn && overlaps(readText(loop+"/loop/backing_file")) {
			return "it is attached to /dev/" + filepath.Base(loop)
		}
	}

	own := fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), d.Fd())
	for _, file := range glob("/proc/[0-9]*/fd/*") {
		link, err := os.Lstat(file)
		if err != nil || file == own {
			continue
		}

		isWriter := link.Mode()&0o200 != 0 // the link's mode says how the file was opened
		counts := isWriter || !onlyWriters
		if !counts || !overlaps(file) {
			continue
		}

		process := filepath.Dir(filepath.Dir(file))
		if program := readText(process + "/comm"); !probes.MatchString(program) {
			return fmt.Sprintf("it is open in %s (process %s)", program, filepath.Base(process))
		}
	}

	return ""
}

// checkUnused returns an error unless it has seen that no program uses the device.
func (d *device) checkUnused() error {
	if use := d.findUser(false); use != "" {
		return inUse(d.Name(), use)
	}

	// A lock also shows a program outside of the agent's container.
	isLocked, err := d.isLocked()
	if err != nil {
		return fmt.Errorf("reading the locks of %s: %w", d.Name(), err)
	}
	if isLocked {
		return inUse(d.Name(), "a program has locked it, as QEMU does for a running machine")
	}

	if err := checkSeesAllOpenFiles(); err != nil {
		return fmt.Errorf("the agent can't see whether %s is in use: %w", d.Name(), err)
	}

	return nil
}

// isLocked looks for both kinds of locks, which don't see each other.
func (d *device) isLocked() (bool, error) {
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	if err := unix.FcntlFlock(d.Fd(), unix.F_OFD_GETLK, &lock); err != nil {
		return false, err
	}
	if lock.Type != unix.F_UNLCK {
		return true, nil
	}

	err := unix.Flock(int(d.Fd()), unix.LOCK_SH|unix.LOCK_NB) // shared, because udev takes such a lock to look
	if errors.Is(err, unix.EWOULDBLOCK) {
		return true, nil
	}
	if err != nil {
		return false, err
	}

	return false, unix.Flock(int(d.Fd()), unix.LOCK_UN)
}
