package world

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// diskSize is large, because nodes keep a reserve free.
const diskSize = "size=20g"

func mountMemory(dir string) error { return mountNamed("tmpfs", dir) }

func mountNamed(name, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	return syscall.Mount(name, dir, "tmpfs", 0, diskSize+",mode=700")
}

// MakeReadOnly refuses to open files below a directory for writing, until repair is called.
func MakeReadOnly(dir string) (repair func() error, err error) {
	return unmounter(dir), errors.Join(
		syscall.Mount(dir, dir, "", syscall.MS_BIND, ""),
		syscall.Mount("", dir, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
}

// Unmount shows an empty directory instead of a disk, until repair is called.
func Unmount(dir string) (repair func() error, err error) { return unmounter(dir), mountMemory(dir) }

func unmounter(dir string) func() error {
	return func() error { return syscall.Unmount(dir, syscall.MNT_DETACH) }
}

// Hang makes everybody wait who opens or reads a file on the disk of a directory, until repair is called.
// The kernel asks this process for permission, and gets no answer.
func Hang(dir string) (repair func() error, err error) {
	fanotify, err := guard(dir, unix.FAN_OPEN_PERM|unix.FAN_ACCESS_PERM)
	return func() error { return unix.Close(fanotify) }, err
}

// guard returns a descriptor on which the kernel asks for permission for some events on a disk.
func guard(dir string, events uint64) (int, error) {
	const flags = unix.FAN_CLASS_CONTENT | unix.FAN_CLOEXEC | unix.FAN_NONBLOCK

	fanotify, err := unix.FanotifyInit(flags, unix.O_RDONLY|unix.O_CLOEXEC)
	if err != nil {
		return 0, err
	}

	return fanotify, unix.FanotifyMark(fanotify, unix.FAN_MARK_ADD|unix.FAN_MARK_MOUNT, events, unix.AT_FDCWD, dir)
}

// FailNowAndThen makes each fifth opening of a file on the disk of a directory fail, until repair is called.
func FailNowAndThen(dir string) (repair func() error, err error) {
	opened := 0
	return answerOpenings(dir, 0, func(opening) uint32 {
		if opened++; opened%5 == 0 {
			return unix.FAN_DENY
		}
		return unix.FAN_ALLOW
	})
}

// HangMount is like [Hang], but only this machine has to wait.
func (m *Machine) HangMount(dir string) (repair func() error, err error) {
	return answerOpenings(dir, 0, func(o opening) uint32 {
		if m.hasProcess(o.Pid) {
			return noAnswer
		}
		return unix.FAN_ALLOW
	})
}

// HangAfter is like [Hang], but first lets a number of files be opened. It closes the channel when
// somebody has to wait.
func HangAfter(dir string, files int) (hangs <-chan struct{}, repair func() error, err error) {
	waits := make(chan struct{})
	report := sync.OnceFunc(func() { close(waits) })

	repair, err = answerOpenings(dir, 0, func(opening) uint32 {
		if files--; files >= 0 {
			return unix.FAN_ALLOW
		}

		report()
		return noAnswer
	})

	return waits, repair, err
}

// Forbid makes a folder below a directory unreadable, even for root, until repair is called.
func Forbid(dir, folder string) (repair func() error, err error) {
	return answerOpenings(dir, unix.FAN_ONDIR, func(o opening) uint32 {
		path, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", o.Fd)) // the descriptor is open
		if strings.HasSuffix(path, "/"+folder) {
			return unix.FAN_DENY
		}
		return unix.FAN_ALLOW
	})
}

// opening is the kernel's question whether a process may open a file.
type opening = unix.FanotifyEventMetadata

const noAnswer = 0

// answerOpenings lets a function decide about each process that opens a file on the disk of a directory.
func answerOpenings(dir string, flags uint64, decide func(opening) uint32) (repair func() error, err error) {
	fd, err := guard(dir, unix.FAN_OPEN_PERM|flags)
	if err != nil {
		return nil, err
	}

	return answerEvents(fd, decide), nil
}

// answerEvents answers the kernel's questions on a descriptor, until stop is called.
func answerEvents(fd int, decide func(opening) uint32) (stop func() error) {
	fanotify := os.NewFile(uintptr(fd), "fanotify")
	go func() {
		// Errors mean that it is repaired. Unanswered events keep their descriptors, which identify them.
		var event opening
		for binary.Read(fanotify, binary.NativeEndian, &event) == nil {
			answer := unix.FanotifyResponse{Fd: event.Fd, Response: decide(event)}
			if answer.Response == noAnswer {
				continue
			}

			if binary.Write(fanotify, binary.NativeEndian, answer) != nil {
				answer.Response &= unix.FAN_ALLOW | unix.FAN_DENY // older kernels can't choose the error
				_ = binary.Write(fanotify, binary.NativeEndian, answer)
			}
			_ = unix.Close(int(event.Fd))
		}
	}()

	return fanotify.Close
}

// NewShare returns a directory that all machines can read, and another mount of it in which the
// faults of the first have no effect.
func (w *World) NewShare(name string) (shared, direct string, err error) {
	shared, direct = filepath.Join(w.Root, "shares", name), filepath.Join(w.Root, "exports", name)
	return shared, direct, mountTwice("nas:/"+name, shared, direct)
}

func mountTwice(name, dir, direct string) error {
	return errors.Join(mountNamed(name, direct), os.MkdirAll(dir, 0o700),
		syscall.Mount(direct, dir, "", syscall.MS_BIND, ""))
}

// SaveImage copies the disks of a machine, which must be off.
func (m *Machine) SaveImage() error {
	return run("", "sh", "-ec", `cd "$0"; rm -rf image; mkdir image; cp -a data storage image`, filepath.Dir(m.DataDir))
}

// PutBack replaces some disks of a machine, which must be off, by their last image.
func (m *Machine) PutBack(dirs ...string) (err error) {
	for _, dir := range dirs {
		image := filepath.Join(filepath.Dir(dir), "image", filepath.Base(dir))
		err = errors.Join(err, Erase(dir), run("", "cp", "-aT", image, dir))
	}

	return err
}

// Erase removes all that is in some directories.
func Erase(dirs ...string) error {
	return run("", "find", append(dirs, "-mindepth", "1", "-delete")...)
}
