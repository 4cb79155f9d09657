package daemon

import (
	"fmt"
	"hash/fnv"
	"os"
	"syscall"
)

// diskID returns a number that is the same for all directories on one file system of this host, until
// it reboots. It returns 0 if that can't be known. The file system's own id would not do, because
// clones of a machine share it.
func diskID(dir string) uint64 {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	var st syscall.Stat_t
	if err != nil || syscall.Stat(dir, &st) != nil {
		return 0
	}

	sum := fnv.New64a()
	fmt.Fprint(sum, string(boot), st.Dev)

	return sum.Sum64()
}
