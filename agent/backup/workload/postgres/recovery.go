package postgres

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
)

const (
	settingsFile = "postgresql.auto.conf"

	// copySettings stay after the recovery.
	copySettings = `archive_mode = off # a copy must not write into the archive of its original
max_logical_replication_workers = 0 # nor take away the rows of its subscriptions
`
)

// originalPaths finds the settings with which a copy would use the files of its original.
var originalPaths = regexp.MustCompile(`(?im)^[ \t]*(data_directory|external_pid_file)\b`)

// recoverySettings returns lines that remove themselves after the recovery: they would stop a later standby.
// There is always a target, because PostgreSQL would otherwise take any damage for the end of the log.
func (r *restoreRun) recoverySettings() string {
	lines := []string{"recovery_target = ''"} // the original may have settings from an earlier recovery
	for _, kind := range []string{"lsn", "name", "time", "xid"} {
		lines = append(lines, "recovery_target_"+kind+" = ''")
	}

	lines = append(lines,
		fmt.Sprintf("recovery_target_lsn = '%s'", r.target),
		fmt.Sprintf("recovery_target_timeline = '%d'", r.Log.Timeline),
		"recovery_target_inclusive = on",
		"recovery_target_action = promote",
		"recovery_min_apply_delay = 0",
		"hot_standby = off", // or it would show older rows meanwhile, and pause if max_connections was raised
		"archive_cleanup_command = ''",
		fmt.Sprintf("restore_command = 'test -f %[1]s/%%f && cp %[1]s/%%f %%p'", r.logCopy),
		fmt.Sprintf(`recovery_end_command = 'rm -r %s; sed -i "/# bcm$/d" %s'`, r.logCopy, settingsFile),
		copySettings,
	)

	settings := "\n" + strings.Join(lines, " # bcm\n")
	if r.Base.MaxPrepared > 0 {
		settings += fmt.Sprintf("max_prepared_transactions = %d # the log needs that\n", r.Base.MaxPrepared)
	}

	return settings
}

// prepareRecovery adds what the backup doesn't have to the data folder.
func (r *restoreRun) prepareRecovery() error {
	root, err := r.openDataFolder()
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // it has no buffer

	if err := r.dropOriginalPaths(root); err != nil {
		return err
	}

	for id := range r.Base.Tablespaces {
		link, to := "pg_tblspc/"+id, r.tablespaceFolder(id)
		if r.Scratch { // a check sees the folder at another path
			to = path.Join("..", path.Base(r.Tablespaces), id)
		}
		if err := errors.Join(root.Remove(link), root.Symlink(to, link)); err != nil {
			return err
		}
	}

	settings, err := root.OpenFile(settingsFile, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}

	_, err = settings.WriteString(r.recoverySettings())

	return errors.Join(err, settings.Close(),
		root.WriteFile("recovery.signal", nil, 0o600),
		root.Chmod(".", 0o700),
		handOver(root, append(r.written, ".", settingsFile, "recovery.signal")...))
}

// dropOriginalPaths edits postgresql.conf, and all files that it may include.
func (r *restoreRun) dropOriginalPaths(root *os.Root) error {
	if r.Scratch { // a check compares the files with the manifest
		return nil
	}

	return fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		if name == backup.LostAndFound {
			return fs.SkipDir
		}
		if err != nil || path.Ext(name) != ".conf" || !e.Type().IsRegular() {
			return err
		}

		config, err := root.ReadFile(name)
		if err != nil || !originalPaths.Match(config) {
			return err
		}

		return root.WriteFile(name, originalPaths.ReplaceAll(config, []byte("#$0")), 0o600)
	})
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
