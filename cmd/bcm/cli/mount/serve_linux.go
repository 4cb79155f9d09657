package mount

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/mounttable"
)

// serve mounts, and returns after a signal or when somebody has unmounted.
func serve(cmd *cobra.Command, a *command.App, r request) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	signal.Ignore(syscall.SIGPIPE) // a closed output must not leave a dead mount
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()

	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
		defer stop()
	}

	dir, err := prepare(r.dir)
	if err != nil {
		return err
	}

	s := newSession(ctx, a, g, cmd.ErrOrStderr())
	defer s.close()

	root, what, err := s.openRoot(r)
	if err != nil {
		return err
	}

	server, err := fs.Mount(dir, root, options(r))
	if err != nil {
		advice := "You must be allowed to write to the folder and to /dev/fuse, and --allow-other needs " +
			"user_allow_other in /etc/fuse.conf"
		_, missing := exec.LookPath("fusermount3")
		if missing != nil || os.Geteuid() == 0 {
			advice = withoutFUSE
		}

		return fmt.Errorf("mounting %s: %s. %s", dir, strings.TrimSpace(err.Error()), advice)
	}

	fmt.Fprintf(cmd.OutOrStdout(), "%s at %s; press Ctrl-C to unmount\n", what, dir)
	unmounted := make(chan struct{})
	go func() {
		server.Wait()
		close(unmounted)
	}()
	go s.keepAlive()

	select {
	case <-unmounted:
		return nil
	case <-ctx.Done():
		return detach(dir)
	}
}

const withoutFUSE = "Mounts need FUSE: install the package fuse3, or give the container /dev/fuse. " +
	"Without it, use bcm restore or bcm backup download"

// prepare returns the real path of an empty folder. It removes the mount that a killed command has left there.
func prepare(name string) (string, error) {
	if _, err := os.Stat("/dev/fuse"); err != nil {
		return "", errors.New("this machine has no /dev/fuse. " + withoutFUSE)
	}

	dir, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}

	mounts, _ := mounttable.Read() // without it, the folder is refused below
	isHere := func(m mounttable.Mount) bool { return m.Point == dir && m.Type == mounttable.BackupType }
	if slices.ContainsFunc(mounts, isHere) {
		if err := syscall.Statfs(dir, new(syscall.Statfs_t)); !errors.Is(err, syscall.ENOTCONN) {
			return "", usage.Errorf("a backup is mounted at %s already; choose another folder", dir)
		}
		if err := detach(dir); err != nil {
			return "", err
		}
	}

	switch entries, err := os.ReadDir(dir); {
	case err != nil:
		return "", usage.Errorf("%v; create an empty folder for the mount", err)
	case len(entries) > 0:
		return "", usage.Errorf("%s is not empty, and a mount would hide its files; choose an empty folder", dir)
	}

	return dir, nil
}

func options(r request) *fs.Options {
	o := &fs.Options{
		EntryTimeout:    new(time.Hour),
		AttrTimeout:     new(time.Hour),
		NegativeTimeout: new(listLifetime),
		NullPermissions: true,
		RootStableAttr:  &fs.StableAttr{Ino: 1},
		MountOptions: fuse.MountOptions{
			Name:        "bcm",
			AllowOther:  r.allowOther,
			Options:     []string{"ro", "nosuid", "nodev"},
			DirectMount: true,
			SyncRead:    true, // keeps the reads of a program in their order
			MaxWrite:    1 << 20,
			Logger:      log.New(io.Discard, "", 0),

			DirectMountFlags: syscall.MS_RDONLY,
		},
	}
	if r.allowOther {
		o.Options = append(o.Options, "default_permissions")
	}

	return o
}

// detach unmounts at once, also while programs use the folder.
func detach(dir string) error {
	if syscall.Unmount(dir, syscall.MNT_DETACH) == nil {
		return nil
	}

	out, err := exec.CommandContext(context.Background(), "fusermount3", "-uz", dir).CombinedOutput()
	if err != nil {
		return fmt.Errorf("unmounting %s: %w: %s", dir, err, out)
	}
	return nil
}
