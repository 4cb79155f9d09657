package agent

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/fsm"
	"bcm/internal/mounttable"
)

// MachineIDFile is the file with the ID of this machine. The simulation gives each process its own.
var MachineIDFile = "/etc/machine-id"

// generatedName matches the host names that Docker and Podman make up for each new container.
var generatedName = regexp.MustCompile(`^[0-9a-f]{12}$`)

// MachineID returns [fsm.Machine.ID] for this machine.
func MachineID() string { return hashTrait(readTrait(MachineIDFile)) }

// ReadMachine describes the machine of this process, whose node has the data directory dir.
func ReadMachine(dir string) fsm.Machine {
	host, _ := os.Hostname() // it stays unknown
	inPod := os.Getenv("KUBERNETES_SERVICE_HOST") != ""

	m := fsm.Machine{
		Host:      strings.ToValidUTF8(host, "?"),
		ID:        MachineID(),
		Boot:      hashTrait(BootID()),
		Container: inPod || generatedName.MatchString(host),
	}
	if !m.Container { // a container may move between hosts with its volumes
		m.Hardware = hashTrait(readTrait("/sys/class/dmi/id/product_uuid"))
	}

	var st unix.Statx_t // without the number of the device, which may change with each boot
	if unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_INO|unix.STATX_BTIME, &st) == nil {
		m.DataDir = hashTrait(fmt.Sprint(st.Ino, st.Btime.Sec, st.Btime.Nsec))
	}

	namespace, err := os.Readlink("/proc/self/ns/mnt")
	boot := BootID()
	if err == nil && boot != "" {
		m.Mounts = hashTrait(boot + namespace + inodeOf("/"))
	}

	return m
}

// DiskID returns a number that is the same for all paths on one file system of this host, until it reboots. It
// returns 0 if that can't be known. The file system's own id would not do, because clones of a machine share it.
func DiskID(path string) uint64 {
	mounts, resolved := locate(path)

	// Unlike stat, the table has one device for all subvolumes of btrfs.
	return diskIDOf(mounttable.Holding(mounts, resolved).Device)
}

// SharedDiskIDs returns each [DiskID] that one failure can destroy together with the files at a path.
func SharedDiskIDs(path string) (ids []uint64) {
	for _, device := range mounttable.SharingDisk(locate(path)) {
		if id := diskIDOf(device); id != 0 {
			ids = append(ids, id)
		}
	}

	return ids
}

// locate returns the mounts, and the path without links. If either can't be known, it returns no mounts.
func locate(path string) (mounts []mounttable.Mount, resolved string) {
	absolute, errAbs := filepath.Abs(path)
	resolved, errLinks := filepath.EvalSymlinks(absolute)
	mounts, errMounts := mounttable.Read()
	if errors.Join(errAbs, errLinks, errMounts) != nil {
		return nil, ""
	}

	return mounts, resolved
}

func diskIDOf(device uint64) uint64 {
	boot := BootID()
	if boot == "" || device == 0 {
		return 0
	}

	sum := fnv.New64a()
	fmt.Fprint(sum, boot+"\n", device)

	return sum.Sum64()
}

// readTrait returns the ID in a file, "" if there is none. Kernels differ in the case of its letters.
func readTrait(path string) string {
	text, _ := os.ReadFile(path) // it stays unknown
	return strings.TrimPrefix(strings.ToLower(strings.TrimSpace(string(text))), "uninitialized")
}

// hashTrait hides an ID, as machine-id(5) asks of programs that send it over a network.
func hashTrait(id string) string {
	if id == "" {
		return ""
	}

	sum := sha256.Sum256([]byte("bcm " + id))
	return hex.EncodeToString(sum[:6])
}
