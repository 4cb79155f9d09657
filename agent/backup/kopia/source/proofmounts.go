package source

import (
	"crypto/rand"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strings"
	"sync"

	"bcm/internal/mounttable"
)

// Device numbers differ between machines. This file describes the file systems of a source in terms that
// nodes can compare, for an [IdentityProof].

// bootID identifies this machine until it restarts. A clone has another one.
var bootID = sync.OnceValue(func() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return fmt.Sprint("process ", rand.Text()) // equal to no other machine's
	}

	return strings.TrimSpace(string(id))
})

// readMounts returns the mounts of this process. If the mount table can't be read, all file systems are
// treated as local.
func readMounts() []mounttable.Mount {
	mounts, _ := mounttable.Read()
	return mounts
}

// fileSystem describes a file system in terms that are equal on all nodes that see it.
type fileSystem struct {
	identity string // the type if it is shared, or else the machine and the device
	share    string // such as server:/export; other nodes may know the server by another name
	shared   bool
	number   uint64 // see [Inspector.FileSystemNumber]

	mount share // how this node has mounted it
}

// fileSystemOf describes the file system with a device number.
func (ins *Inspector) fileSystemOf(device uint64) fileSystem {
	ins.mu.Lock()
	defer ins.mu.Unlock()

	if known, ok := ins.fileSystems[device]; ok {
		return known
	}

	mounts := slices.DeleteFunc(readMounts(), func(m mounttable.Mount) bool { return m.Device != device })
	f := fileSystem{identity: fmt.Sprintf("device %x of machine %s", device, bootID())}
	place := f.identity

	if len(mounts) > 0 {
		f.mount = shareOf(mounts[0])
	}
	if len(mounts) > 0 && mounts[0].IsShared() {
		f.identity, f.share = mounts[0].Type, mounts[0].Source
		f.shared = true
	}

	if i := slices.IndexFunc(ins.Paths, func(t OpenPath) bool { return t.Device == device }); i >= 0 {
		place = ins.Paths[i].Name
	} else if inside := ins.pathsOf(mounts); len(inside) > 0 {
		place = inside[0]
	}

	hash := fnv.New64a()
	hash.Write([]byte(place))
	f.number = hash.Sum64()

	if ins.fileSystems == nil {
		ins.fileSystems = map[uint64]fileSystem{}
	}

	ins.fileSystems[device] = f
	return f
}

// FileSystemNumber returns a replacement for a device number that is the same on all nodes. It is
// derived from the first place where the file system appears in the source. Different file systems
// have different numbers.
func (ins *Inspector) FileSystemNumber(device uint64) uint64 { return ins.fileSystemOf(device).number }

// IsShared reports whether a path of the source is on a file system that other machines can mount.
func (ins *Inspector) IsShared() bool {
	return slices.ContainsFunc(ins.Paths, func(t OpenPath) bool { return ins.fileSystemOf(t.Device).shared })
}

// Mounts returns the sorted paths at which something is mounted inside the source now.
func (ins *Inspector) Mounts() []string { return ins.pathsOf(readMounts()) }
