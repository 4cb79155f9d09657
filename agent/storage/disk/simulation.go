//go:build simulation

package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// The disks of the simulation are in memory, so they have no cache. Their files play its part. What the medium holds
// instead of a file lies in a folder of the simulation, under the number of the inode.

func init() { dropCached = loadFromMedium }

func loadFromMedium(f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}

	onMedium := filepath.Join(os.Getenv("BCM_SIMULATED_MEDIUM"), fmt.Sprint(info.Sys().(*syscall.Stat_t).Ino))
	content, err := os.ReadFile(onMedium)
	if err != nil {
		return ignoreMissing(err)
	}

	cached, err := os.OpenFile(fmt.Sprint("/proc/self/fd/", f.Fd()), os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	_, err = cached.Write(content)
	if err = errors.Join(err, cached.Close()); err != nil {
		return err
	}

	return ignoreMissing(os.Remove(onMedium))
}
