package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"bcm/fsm"
	"bcm/pki"
)

// InstanceFile is the name of a file that the data directory has once its node has run.
const InstanceFile = "instance.json"

// instanceFile is the content of [InstanceFile]: the last process that used the directory.
type instanceFile struct {
	ID   string `json:"id"`
	Boot string `json:"boot,omitempty"` // boot id of the host
	Dir  string `json:"dir,omitempty"`  // device and inode of the directory
}

// NextInstance returns an id for this process of the node and the id of the previous process in
// the same directory. With them managers detect two processes that run on copies of one
// directory. The directory must be locked. address is where other nodes reach this one, "" if
// they don't.
func NextInstance(dir, address string) (fsm.ClaimNode, error) {
	path := filepath.Join(dir, InstanceFile)
	var last instanceFile
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fsm.ClaimNode{}, fmt.Errorf("instance: %w", err)
	}
	if err == nil && json.Unmarshal(data, &last) != nil {
		last = instanceFile{} // damaged by a power cut; managers then wait to see whether the old process still reports
	}

	now := instanceFile{
		ID:   pki.NewID(),
		Boot: BootID(),
		Dir:  inodeOf(dir),
	}

	text, err := json.Marshal(now)
	if err == nil {
		err = WriteFile(path, append(text, '\n'), 0o600)
	}
	if err != nil {
		return fsm.ClaimNode{}, fmt.Errorf("instance: %w", err)
	}

	// If the directory was neither copied nor moved to another host, holding its lock proves
	// that the last process has ended.
	sameBoot := now.Boot != "" && last.Boot == now.Boot
	sameDir := now.Dir != "" && last.Dir == now.Dir
	ended := last.ID != "" && sameBoot && sameDir

	return fsm.ClaimNode{
		Instance: now.ID,
		Before:   last.ID,
		Ended:    ended,
		Place:    describeProcess(dir, address),
		Machine:  ReadMachine(dir),
	}, nil
}

// BootID returns the boot id of the host, "" if unknown. The simulation gives each of its machines one.
var BootID = func() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}

// inodeOf returns the device and inode of a directory. A copy has different ones.
func inodeOf(dir string) string {
	var st syscall.Stat_t
	if err := syscall.Stat(dir, &st); err != nil {
		return ""
	}
	return fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

// describeProcess describes for people where the process runs: host name, address and directory.
func describeProcess(dir, address string) string {
	host, err := os.Hostname()
	if err != nil {
		host = "a host without a name"
	}
	if address == "" {
		address = hostAddress()
	}
	if full, err := filepath.Abs(dir); err == nil {
		dir = full
	}

	return fmt.Sprintf("%s (%s, %s)", host, address, dir)
}

// hostAddress returns the first global unicast address of this host.
func hostAddress() string {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return "no address"
	}

	for _, a := range all {
		n, ok := a.(*net.IPNet)
		if ok && n.IP.IsGlobalUnicast() {
			return n.IP.String()
		}
	}

	return "no address"
}
