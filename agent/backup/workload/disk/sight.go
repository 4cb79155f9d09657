package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

const initProcess = "/proc/1"

var errNoCapability = errors.New("it may not look at other processes; " +
	"run it as root with the capability CAP_SYS_PTRACE, which no-commands.conf takes away")

// seesHostsProcesses reports whether the agent is in the first namespace of processes, which has a fixed number.
func seesHostsProcesses() bool {
	const firstNamespace = "pid:[4026531836]"

	namespace, err := os.Readlink("/proc/self/ns/pid")
	return namespace == firstNamespace || errors.Is(err, fs.ErrNotExist) // a kernel without namespaces
}

// checkSeesAllOpenFiles returns an error unless /proc shows the agent the files of all programs.
func checkSeesAllOpenFiles() error {
	all := glob("/proc/[0-9]*")
	if !slices.Contains(all, initProcess) { // hidden by an option of the mount
		return errNoCapability
	}

	hidden := slices.DeleteFunc(all, showsOpenFiles)
	if len(hidden) > 0 && !mayTraceProcesses() {
		return errNoCapability
	}

	return checkNoneIsProgram(hidden)
}

// checkNoneIsProgram returns an error if a hidden process could use a disk. Some hosts hide their first process and
// the kernel's threads even from root.
func checkNoneIsProgram(hidden []string) error {
	for _, process := range hidden {
		isKernelThread := readText(process+"/cmdline") == ""
		if process != initProcess && !isKernelThread {
			return fmt.Errorf("a security policy of the host hides the open files of %s (process %s); "+
				"allow the agent to read them, stop that program, or restore on another node",
				readText(process+"/comm"), filepath.Base(process))
		}
	}

	return nil
}

func showsOpenFiles(process string) bool {
	_, err := os.Readlink(process + "/root") // needs the same permission as the links to its files
	return !errors.Is(err, fs.ErrPermission)
}

func mayTraceProcesses() bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])

	return err == nil && sets[0].Effective&(1<<unix.CAP_SYS_PTRACE) != 0
}
