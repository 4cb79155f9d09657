package disk

import (
	"errors"
	"fmt"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A container hides the host's processes. But the kernel keeps a device's pages in its cache only while somebody has
// the device open. So a page that outlasts the agent's own use shows another holder.

var errInContainer = errors.New("it runs in a container that hides the host's processes; " +
	"restore with an agent on the host, or give the container --pid=host")

// checkNoHiddenHolder returns an error unless it has seen that nobody outside of the agent's container has a device
// open. The agent must not have it open either.
func checkNoHiddenHolder(name string) error {
	const tries = 5 // udev looks at devices for a moment

	if seesHostsProcesses() {
		return nil
	}

	for range tries {
		isHeld, err := keepsPages(name)
		if err != nil {
			return fmt.Errorf("the agent can't see whether %s is in use: %w", name, err)
		}
		if !isHeld {
			return nil
		}

		time.Sleep(200 * time.Millisecond)
	}

	return inUse(name, "a program outside of the agent's container has it open")
}

func keepsPages(name string) (bool, error) {
	wasCached, err := isFirstPageCached(name, true)
	if err == nil && !wasCached {
		err = errInContainer
	}
	if err != nil {
		return false, err
	}

	return isFirstPageCached(name, false)
}

func isFirstPageCached(name string, readsFirst bool) (bool, error) {
	d, err := open(name, os.O_RDONLY)
	if err != nil {
		return false, err
	}
	defer d.Close()

	if readText(d.info+"/partition") != "" { // its pages don't tell who has the whole disk open
		return false, errInContainer
	}

	page := make([]byte, os.Getpagesize())
	if readsFirst {
		if _, err := d.File.ReadAt(page, 0); err != nil {
			return false, err
		}
	}

	mapped, err := unix.Mmap(int(d.Fd()), 0, len(page), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return false, err
	}

	var state byte
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])), uintptr(len(mapped)),
		uintptr(unsafe.Pointer(&state)))

	return state&1 != 0 || errno != 0, unix.Munmap(mapped)
}
