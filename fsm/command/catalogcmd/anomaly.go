package catalogcmd

import (
	"cmp"
	"fmt"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/result"
)

// detectAnomaly returns what is suspicious about the result of a backup compared with the last
// good one of its task, "" when nothing is. Without this check, a share that was not
// mounted or a truncated dump would look like a success.
func detectAnomaly(tx *fsm.Tx, b *catalog.Backup) string {
	var last *catalog.Backup
	for old := range tx.Backups.By("good", b.Task) {
		if old.ID != b.ID && old.Anomaly == "" && (last == nil || old.StartedAt > last.StartedAt) {
			last = old
		}
	}

	compare := result.FilesAnomaly
	if len(sourceOf(tx.Tables, b).Command) > 0 {
		compare = result.DumpAnomaly
	}
	if last == nil {
		return compare(&b.Stats, nil)
	}

	found := compare(&b.Stats, &last.Stats)
	t, ok := tx.Tasks.Get(b.Task)
	if ok && found != "" && t.NarrowedAt > last.StartedAt {
		found += "; the paths, excludes or command of the task were changed in between"
	}

	return found
}

// sourceOf returns the source of a backup: its own or that of its task.
func sourceOf(t *fsm.Tables, b *catalog.Backup) *fsm.Source {
	if task, ok := t.Tasks.Get(b.Task); ok {
		return &task.Source
	}

	return cmp.Or(b.Source, &fsm.Source{})
}

// warnOfOldAgent adds to an outcome that the node ignored options of the source.
func warnOfOldAgent(tx *fsm.Tx, b *catalog.Backup, o *fsm.Outcome) {
	n, ok := tx.Nodes.Get(b.Node)
	if !ok || o.Snapshot == "" {
		return
	}

	if mistake, harmful := sourceOf(tx.Tables, b).Misread(n.Understands); mistake != "" {
		o.AddRemark(fmt.Sprintf("node %s runs version %s, which %s; update it", n.Name, n.Version, mistake), harmful)
	}
}

// AcceptBackup records that a person accepts the suspicious result of a backup. Later
// backups are compared with it, and the retention of the task continues.
type AcceptBackup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *AcceptBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *catalog.Backup) error {
		if err := fsm.CheckUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}
		if b.Anomaly == "" {
			return fsm.Errorf(fsm.Conflict, "there is nothing to accept: the result of backup %s is as usual", b.ID)
		}

		tx.Detail = b.Anomaly
		b.Anomaly = ""
		if b.Status == fsm.Warning && b.Stats.Warnings == 0 {
			b.Status = fsm.Succeeded
		}

		return nil
	})
}
