package machine

import (
	"cmp"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Before format 17, the state refused some targets. The logs of those formats still have the refused commands, and a
// replay must not turn them into restores. Today, only the node judges a target; see [fsm.Restore.Confined].

func systemFolderRequirements(t *fsm.Tables, r *fsm.Restore) []requirement {
	folder := cmp.Or(fsm.SystemFolder(r.Target), fsm.SystemFolder(r.Tablespaces))
	if folder == "" || !t.AwaitsFormat(17) {
		return nil
	}

	return []requirement{{fsm.DataWrite, "restore into a target that overlaps the system folder " + folder}}
}

func checkOldTarget(tx *fsm.Tx, by *fsm.User, c *command.CreateJob) error {
	if !tx.AwaitsFormat(17) {
		return nil
	}

	b, _ := tx.Backups.Get(c.Backup)
	n, _ := tx.Nodes.Find(c.Node)
	for _, dir := range c.Restore.Folders() {
		if err := tx.CheckOldTarget(by, fsm.ValueOf(b).Client, n, &c.Restore, dir); err != nil {
			return err
		}
	}

	return nil
}
