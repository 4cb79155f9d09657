package postgres

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

const settingsFile = "postgresql.auto.conf"

// recoverySettings returns lines that remove themselves after the recovery: they would stop a later standby.
// There is always a target, because PostgreSQL would otherwise take any damage for the end of the log.
func (r *restoreRun) recoverySettings() string {
	target := fmt.Sprintf("recovery_target_lsn = '%s'", r.Log.Marker)
	if r.Until != 0 {
		target = r.Until.Time().Format("recovery_target_time = '2006-01-02 15:04:05.000000-07'")
	}

	lines := []string{"recovery_target = ''"} // the original may have settings from an earlier recovery
	for _, kind := range []string{"lsn", "name", "time", "xid"} {
		lines = append(lines, "recovery_target_"+kind+" = ''")
	}

	lines = append(lines,
		target,
		fmt.Sprintf("recovery_target_timeline = '%d'", r.Log.Timeline),
		"recovery_target_inclusive = on",
		"recovery_target_action = promote",
		"recovery_min_apply_delay = 0",
		"archive_cleanup_command = ''",
		fmt.Sprintf("restore_command = 'test -f %[1]s/%%f && cp %[1]s/%%f %%p'", r.logCopy),
		fmt.Sprintf(`recovery_end_command = 'rm -r %s; sed -i "/# bcm$/d" %s'`, r.logCopy, settingsFile),
		"archive_mode = off # a copy must not write into the archive of its original\n",
	)

	return "\n" + strings.Join(lines, " # bcm\n")
}

// prepareRecovery adds what the backup doesn't have to the data folder.
func (r *restoreRun) prepareRecovery() error {
	root, err := os.OpenRoot(r.Dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for id := range r.Base.Tablespaces {
		link, to := "pg_tblspc/"+id, path.Join(r.Tablespaces, id)
		if r.Scratch { // a check sees the folder at another path
			to = path.Join("..", path.Base(r.Tablespaces), id)
		}
		if err := errors.Join(root.Remove(link), root.Symlink(to, link)); err != nil {
			return err
		}
	}

	settings, err := root.ReadFile(settingsFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return errors.Join(
		root.WriteFile(settingsFile, append(settings, r.recoverySettings()...), 0o600),
		root.WriteFile("recovery.signal", nil, 0o600),
		root.Chmod(".", 0o700),
		handOver(root, ".", settingsFile, "recovery.signal"))
}

// handOver gives files the owner of the restored ones, and writes everything to the disk.
func handOver(root *os.Root, names ...string) error {
	restored, err := root.Open("PG_VERSION")
	if err != nil {
		return err
	}
	defer restored.Close()

	var owner syscall.Stat_t
	if err := syscall.Fstat(int(restored.Fd()), &owner); err != nil {
		return err
	}

	for _, name := range names {
		err = errors.Join(err, root.Lchown(name, int(owner.Uid), int(owner.Gid)))
	}

	return errors.Join(err, unix.Syncfs(int(restored.Fd())))
}
