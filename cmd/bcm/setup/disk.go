package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/sys/unix"

	"bcm/agent"
	diskstore "bcm/agent/storage/disk"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/host"
	"bcm/internal/mounttable"
)

// storeFolder is the only folder of a disk that setup writes to.
const storeFolder = "bcm"

// probeFile exists on a disk only while setup tests it. The name is fixed, so that the next setup finds a leftover.
const probeFile = ".bcm-setup-probe"

// disk is a mounted file system for backups.
type disk struct {
	path  string // that the user has named, without links
	store string // the directory of the storage
	mount mounttable.Mount
	free  int64

	formerNode  string // id of the storage that has last used the disk; empty if setup didn't make that one
	isRemovable bool
}

// openDisk describes the disk at a path. The path may also be the directory of a storage.
func openDisk(path string) (*disk, error) {
	resolved, err := filepath.Abs(path)
	if err == nil {
		resolved, err = filepath.EvalSymlinks(resolved)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, usage.Errorf("--disk: %s does not exist; mount the disk there first\n%s",
			format.Name(path), describeDisks())
	}

	var space unix.Statfs_t
	if err == nil {
		err = unix.Statfs(resolved+"/.", &space)
	}
	if err != nil {
		return nil, usage.Errorf("--disk %s: %s; give the folder at which the disk is mounted",
			format.Name(path), format.Name(err.Error()))
	}

	isAwkward := func(r rune) bool { return unicode.IsControl(r) || strings.ContainsRune(`"\$`, r) }
	if strings.ContainsFunc(resolved, isAwkward) {
		return nil, usage.Errorf(`--disk %q: mount the disk at a path without " \ or $`, resolved)
	}
	if space.Flags&unix.ST_RDONLY != 0 {
		return nil, usage.Errorf("--disk: %s is read-only; mount the disk for writing", resolved)
	}

	mounts, err := mounttable.Read()
	d := &disk{
		path:  resolved,
		store: filepath.Join(resolved, storeFolder),
		mount: mounttable.Containing(mounts, resolved),
		free:  int64(space.Bavail) * space.Bsize,
	}
	if isStore(resolved) {
		d.store = resolved
	}
	if err == nil && isStore(d.store) {
		err = d.readFormerNode()
	}

	return d, err
}

// isStore reports whether a storage has used a directory.
func isStore(dir string) bool {
	_, errBlobs := os.Stat(filepath.Join(dir, "blobs"))
	_, errLedger := os.Stat(filepath.Join(dir, "ledger"))
	_, errID := os.Stat(filepath.Join(dir, "id"))

	return errBlobs == nil && (errLedger == nil || errID == nil)
}

// label returns the part of a storage's name that stands for the disk.
func (d *disk) label() string {
	name := filepath.Base(strings.TrimSuffix(d.store, "/"+storeFolder))
	words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })

	return cmp.Or(strings.Join(words, "-"), "disk")
}

// readFormerNode fails for a file that can't be read: a recovery would start a new storage beside the lost one.
func (d *disk) readFormerNode() error {
	id, err := os.ReadFile(filepath.Join(d.store, diskstore.OwnerFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return usage.Errorf("--disk: setup can't tell whose backups these are: %v; check the disk", err)
	}

	d.formerNode = strings.TrimSpace(string(id))
	return nil
}

// sharesSystemDisk reports whether one failure would destroy both the system and its backups.
func (d *disk) sharesSystemDisk() bool {
	return d.mount.Point == "/" || slices.Contains(agent.SharedDiskIDs("/"), agent.DiskID(d.path))
}

// checkNewDisk returns an error unless a new storage can begin on the disk. ifUsed says what to do about backups on it.
func (s *setup) checkNewDisk(d *disk, ifUsed string) error {
	if isStore(d.store) {
		return usage.Errorf("%s has earlier backups, which stay as they are. %s", d.store, ifUsed)
	}

	entries, err := os.ReadDir(d.store)
	isForeign := func(e fs.DirEntry) bool {
		return e.Name() != "lost+found" && !strings.Contains(e.Name(), diskstore.OwnerFile)
	}
	_, missing := os.Lstat(d.store)

	switch reserve := config.Default().Storage.Reserve; {
	case errors.Is(err, fs.ErrPermission):
		return usage.Errorf("%v; run the command with sudo", err)
	case missing == nil && err != nil, slices.ContainsFunc(entries, isForeign):
		return usage.Errorf("%s exists, but isn't bcm's, and stays as it is; create another folder on the disk, "+
			"and give that as --disk", d.store)
	case d.free <= reserve:
		return usage.Errorf("%s has only %s free, and a storage leaves %s unused; choose a larger disk",
			d.path, format.Size(d.free), format.Size(reserve))
	}

	if d.sharesSystemDisk() {
		s.note("%s is on the disk of this system. Is the disk for the backups mounted?", d.path)
		err := s.confirm("use this folder, although one broken disk would then destroy the system and its backups")
		if err != nil {
			return err
		}
	}

	return s.checkDiskLasts(d)
}

// checkDiskLasts returns an error if the disk can't hold a storage, and warns if it won't be back after a restart.
func (s *setup) checkDiskLasts(d *disk) error {
	mountsItself := d.mount.Point == "/" || d.mount.Type == "zfs"
	mayStayAway := mountsItself || d.isRemovable

	switch {
	case d.mount.Type == "tmpfs":
		s.note("warning: %s is only in memory, so a restart of this machine destroys its backups", d.path)
	case !mayStayAway && !host.MountsAtBoot(s.cmd.Context(), d.mount.Point):
		s.note("warning: %s is not in /etc/fstab, so after a restart backups wait until you mount it", d.mount.Point)
	}

	if s.dryRun {
		return nil
	}

	return d.checkLinks()
}

// checkLinks returns an error if the file system has no hard links, with which a storage keeps replaced data.
func (d *disk) checkLinks() error {
	file := filepath.Join(d.path, probeFile)
	link := file + "-link"
	removeProbe := func() { _, _ = os.Remove(file), os.Remove(link) } // empty files harm nobody

	removeProbe() // a setup that was killed may have left it
	defer removeProbe()

	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		return usage.Errorf("--disk: root can't write to %s: %v", d.path, err)
	}

	if os.Link(file, link) != nil {
		return usage.Errorf("the file system of %s (%s) has no hard links, like FAT and exFAT, and a storage "+
			"needs them; use a disk with ext4, XFS or Btrfs", d.path, d.mount.Type)
	}

	return nil
}

func (s *setup) confirm(what string) error {
	return s.app.Confirm(s.cmd, s.yes || s.dryRun, "%s", what)
}

// mountedDisks returns the mount points of the local disks, apart from those that only start the system.
func mountedDisks() (points []string) {
	mounts, _ := mounttable.Read() // the list is only a help
	for _, m := range mounts {
		isLocal := strings.HasPrefix(m.Source, "/dev/") || m.Type == "zfs"
		isForBoot := strings.HasPrefix(m.Point, "/boot") || m.Point == "/efi"
		if !isLocal || isForBoot || slices.Contains(points, m.Point) {
			continue
		}

		if _, err := os.Stat(m.Point + "/."); err == nil { // a single file may be mounted, too
			points = append(points, m.Point)
		}
	}

	return points
}

// describeDisks lists the mounted disks for a message.
func describeDisks() string {
	var lines []string
	for _, point := range mountedDisks() {
		d, err := openDisk(point)
		if err != nil {
			continue
		}

		line := fmt.Sprintf("  %s  (%s, %s free)", point, d.mount.Type, format.Size(d.free))
		if isStore(d.store) {
			line += ", has backups"
		}
		if d.sharesSystemDisk() {
			line += ", holds this system"
		}

		lines = append(lines, line)
	}

	if len(lines) == 0 {
		return "No disk is mounted; lsblk lists those that are attached."
	}

	return "These disks are mounted:\n" + strings.Join(lines, "\n")
}
