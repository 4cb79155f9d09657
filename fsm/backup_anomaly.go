package fsm

import (
	"cmp"
	"fmt"

	"bcm/fsm/result"
)

// anomaly returns what is suspicious about the result of a backup compared with the last
// good one of its task, "" when nothing is. Without this check, a share that was not
// mounted or a truncated dump would look like a success.
func (tx *Tx) anomaly(b *Backup) string {
	var last *Backup
	for old := range tx.Backups.By("good", b.Task) {
		if old.ID != b.ID && old.Anomaly == "" && (last == nil || old.StartedAt > last.StartedAt) {
			last = old
		}
	}

	compare := result.FilesAnomaly
	if len(tx.sourceOf(b).Command) > 0 {
		compare = result.DumpAnomaly
	}
	if last == nil {
		return compare(&b.Stats, nil)
	}

	found := compare(&b.Stats, &last.Stats)
	if t, ok := tx.Tasks.Get(b.Task); ok && found != "" && t.NarrowedAt > last.StartedAt {
		found += "; the paths, excludes or command of the task were changed in between"
	}

	return found
}

// sourceOf returns the source of a backup: its own or that of its task.
func (t *tables) sourceOf(b *Backup) *Source {
	if task, ok := t.Tasks.Get(b.Task); ok {
		return &task.Source
	}

	return cmp.Or(b.Source, &Source{})
}

// warnOfOldAgent adds to an outcome that the node ignored options of the source.
func (tx *Tx) warnOfOldAgent(b *Backup, o *Outcome) {
	n, ok := tx.Nodes.Get(b.Node)
	if !ok || o.Snapshot == "" {
		return
	}

	if mistake, harmful := tx.sourceOf(b).Misread(n.Understands); mistake != "" {
		o.Remark(fmt.Sprintf("node %s runs version %s, which %s; update it", n.Name, n.Version, mistake), harmful)
	}
}

// AllDeleted returns when the last good backup of a client was deleted, 0 when the client
// has one or never had one.
func (v *View) AllDeleted(client string) (at Time) {
	for range v.Backups.By("restorable", client) {
		return 0
	}
	for b := range v.Backups.By("deleted", client) {
		if b.Was == Succeeded || b.Was == Warning {
			at = max(at, b.UpdatedAt)
		}
	}
	return at
}

// AcceptBackup records that a person accepts the suspicious result of a backup. Later
// backups are compared with it, and the retention of the task continues.
type AcceptBackup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *AcceptBackup) apply(tx *Tx) (string, error) {
	return tx.changeBackup(c.ID, func(b *Backup) error {
		if err := checkUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}
		if b.Anomaly == "" {
			return Errorf(Conflict, "there is nothing to accept: the result of backup %s is as usual", b.ID)
		}
		tx.detail = b.Anomaly
		b.Anomaly = ""
		if b.Status == Warning && b.Stats.Warnings == 0 {
			b.Status = Succeeded
		}
		return nil
	})
}
