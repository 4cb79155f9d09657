package command

import (
	"cmp"
	"fmt"

	"bcm/fsm"
)

// ReportCleanup reports how the command after a backup ended. It is accepted even after the
// attempt has ended.
type ReportCleanup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
	Error   string `cbor:"error,omitempty"` // "" for success
}

// Apply implements [fsm.Command].
func (c *ReportCleanup) Apply(tx *fsm.Tx) (string, error) {
	b, ok := tx.Backups.Get(c.ID)
	if !ok || !mayHaveRun(b, c.Attempt, tx.AuthorNode()) {
		return "", fsm.Errorf(fsm.Conflict, "the node did not have attempt %d of backup %s", c.Attempt, c.ID)
	}
	if err := checkBackupNode(tx.Tables, b.Client, tx.AuthorNode()); err != nil {
		return "", err
	}

	tx.SetObject(fsm.BackupSchema.Name, b.ID, fsm.NameOf(tx.Tombstones, tx.Clients, b.Client))
	tx.Detail = fmt.Sprintf("attempt %d: %s", c.Attempt, cmp.Or(c.Error, "the command after the backup succeeded"))
	tx.Cleanup = fsm.Succeeded
	if c.Error != "" {
		tx.Cleanup = fsm.Failed
	}

	if old, ok := tx.Tasks.Get(b.Task); ok {
		t := *old
		t.CleanupFailure = t.CleanupFailure.After(b.ID, tx.AuthorNode(),
			fsm.Truncate(c.Error, fsm.MaxEventDetail), tx.At)
		fsm.Put(tx, tx.Tasks, &t)
	}

	return b.ID, nil
}

// IsRoutine reports whether the report needs no log entry: the cleanup succeeded, the task has no
// failure to clear, and the result of the backup is still to come.
func (c *ReportCleanup) IsRoutine(v *fsm.View) bool {
	b, ok := v.Backups.Get(c.ID)
	if !ok || c.Error != "" || b.Attempt != c.Attempt || !b.Status.Live() {
		return false
	}

	t, ok := v.Tasks.Get(b.Task)
	return ok && t.CleanupFailure == nil
}

// mayHaveRun reports whether a node may have run an attempt of a backup. The state only knows the
// node of the last attempt.
func mayHaveRun(b *fsm.Backup, attempt int32, node string) bool {
	if attempt < 1 || attempt > b.Attempt {
		return false
	}

	return attempt < b.Attempt || b.Node == node
}

// StoreWarnings stores the first warnings of a run that has ended, and drops those of an earlier
// attempt.
func StoreWarnings(tx *fsm.Tx, run string, texts []string) {
	texts = truncateTexts(texts)
	_, ok := tx.Warnings.Get(run)
	if ok || len(texts) > 0 {
		putWarnings(tx, &fsm.RunWarnings{ID: run, Texts: texts})
	}
}

// storeOutput stores the other output of a run that has ended.
func storeOutput(tx *fsm.Tx, run string, log []string) {
	if len(log) == 0 {
		return
	}

	w := fsm.RunWarnings{ID: run}
	if old, ok := tx.Warnings.Get(run); ok {
		w = *old
	}

	w.Log = truncateTexts(log)
	putWarnings(tx, &w)
}

// truncateTexts limits the number and the size of texts to what the state stores.
func truncateTexts(texts []string) (kept []string) {
	size := 0
	for _, text := range texts[:min(len(texts), fsm.MaxWarningsPerRun)] {
		text = fsm.Truncate(text, fsm.MaxWarningBytes)
		if size += len(text); size > fsm.MaxWarningBytesPerRun {
			break
		}
		kept = append(kept, text)
	}

	return kept
}

func putWarnings(tx *fsm.Tx, w *fsm.RunWarnings) {
	fsm.Put(tx, tx.Warnings, w)
	if tx.Warnings.Len() <= fsm.MaxRunsWithWarnings {
		return
	}

	for oldest := range tx.Warnings.Since(0) {
		fsm.Drop(tx, tx.Warnings, oldest.ID)
		return
	}
}

// storeWarningList stores all warnings of a run that has ended, in place of those of an earlier
// attempt.
func storeWarningList(tx *fsm.Tx, run string, all *fsm.PackedWarnings) {
	if all == nil {
		fsm.Drop(tx, tx.WarningLists, run)
		return
	}

	w := &fsm.WarningList{ID: run, PackedWarnings: *all}
	if len(w.Packed) > fsm.MaxPackedWarnings {
		w.Omitted += w.Count
		w.Count = 0
		w.Packed = nil
	}

	w.Paths = truncateTexts(w.Paths[:min(len(w.Paths), fsm.MaxMissingPaths)])
	fsm.Put(tx, tx.WarningLists, w)
	size := 0
	for kept := range tx.WarningLists.All() {
		size += kept.Size()
	}

	var old []string
	for oldest := range tx.WarningLists.Since(0) {
		if size <= fsm.MaxTotalListBytes {
			break
		}
		size -= oldest.Size()
		old = append(old, oldest.ID)
	}

	for _, id := range old {
		fsm.Drop(tx, tx.WarningLists, id)
	}
}
