package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bytesize"
	"bcm/internal/filename"
	"bcm/internal/remove"
)

// scratchParent is not the agent's own folder, because QEMU runs as another user. /tmp is often in memory.
func scratchParent() string { return cmp.Or(os.Getenv("TMPDIR"), "/var/tmp") }

// scratchPrefix goes by the machine's name, because a transient machine that has ended has no ID any more.
func scratchPrefix(machine string) string {
	return "bcm-vm-" + shortID(os.Getenv("LIBVIRT_DEFAULT_URI")+" "+machine) + "-"
}

// lockName is also the prefix of the scratch folders of versions before 0.13.0.
func (d *domain) lockName() string { return "bcm-vm-" + shortID(d.uuid()) + "-" }

// makeScratch returns a folder for QEMU's socket and scratch files.
func (d *domain) makeScratch(desc *description) (string, error) {
	dir, err := os.MkdirTemp(scratchParent(), scratchPrefix(d.Name))
	if err != nil {
		return "", err
	}

	var daemon syscall.Stat_t
	if err := syscall.Stat(d.daemonSocket, &daemon); err != nil {
		return "", err
	}

	user := int(daemon.Uid)
	for _, label := range desc.Security {
		_, _ = fmt.Sscanf(label.ImageLabel, "+%d:", &user) // the labels of AppArmor and SELinux look different
	}
	if os.Chown(dir, user, -1) != nil {
		return "", errors.New("the agent can't give QEMU's user a scratch folder; run the agent as root")
	}

	return dir, checkRoom()
}

func (d *domain) removeScratch() error {
	return errors.Join(removeFolders(scratchPrefix(d.Name)), removeFolders(d.lockName()))
}

func removeFolders(prefix string) error {
	dirs, err := filename.Glob(scratchParent(), prefix+"*")
	for _, dir := range dirs {
		err = errors.Join(err, remove.Tree(dir))
	}
	return err
}

func checkRoom() error {
	const maxReserve = 1 << 30

	var st syscall.Statfs_t
	if err := syscall.Statfs(scratchParent(), &st); err != nil {
		return err
	}

	free, size := int64(st.Bavail)*st.Bsize, int64(st.Blocks)*st.Bsize
	if free >= min(maxReserve, size/2) {
		return nil
	}

	return fmt.Errorf("%s has only %s left for what the guest overwrites during the backup; "+
		"make room, or give the agent another folder in TMPDIR", scratchParent(), bytesize.Format(free))
}

// watchRoom ends the job before the scratch files fill their disk, because the guest's writes would then fail.
func (d *domain) watchRoom(ctx context.Context, fail context.CancelCauseFunc) {
	for backoff.Sleep(ctx, 50*time.Millisecond) == nil {
		if err := checkRoom(); err != nil {
			fail(err)
			_ = d.endJob() // the clean-up tries again
		}
	}
}
