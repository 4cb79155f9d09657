package command

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm"
)

// findGap describes the time between a new backup of a database and the ones before, "" if they leave no gap.
func findGap(tx *fsm.Tx, b *fsm.Backup, reported *fsm.Cursor) string {
	c := fsm.ValueOf(reported)
	if c.Covers == (fsm.Span{}) {
		return ""
	}

	older, _ := neighbours(tx, b)
	if len(older) == 0 {
		return ""
	}

	end := older[len(older)-1].Covers().To
	if end == 0 || end >= c.Covers.From && c.Break == "" {
		return ""
	}

	return fsm.Truncate(fmt.Sprintf("the database can't be restored to a time between %s and %s, because %s",
		end, c.Covers.From, cmp.Or(c.Break, "the backup before could not be read")), fsm.MaxMessage)
}

// recordCursor stores how far a new backup has read, and what it has found out about earlier ones.
func recordCursor(tx *fsm.Tx, b *fsm.Backup, reported *fsm.Cursor, gap string) {
	if reported == nil || !b.IsStored() {
		return
	}

	if b.Cursor = reported.Truncated(); gap != "" {
		setLogGap(tx, b.Task, gap)
	}
	if b.Cursor.WrongSince == 0 {
		return
	}

	older, _ := neighbours(tx, b)
	for _, old := range slices.Backward(older) {
		c := fsm.ValueOf(old.Cursor)
		if c.Position < b.Cursor.WrongSince || c.Identity != b.Cursor.Identity {
			return
		}

		doubted := *old
		doubted.Status = fsm.Warning
		doubted.Anomaly = "it may lack changes that were not tracked, as backup " + b.ID + " has found"
		doubted.SetError(doubted.Anomaly)
		fsm.Put(tx, tx.Backups, &doubted)
		tx.RecordResult(old, &doubted)
	}
}

// setLogGap replaces [fsm.Task.LogGap], and returns the old value.
func setLogGap(tx *fsm.Tx, task, gap string) string {
	old, ok := tx.Tasks.Get(task)
	if !ok || old.LogGap == gap {
		return gap
	}

	t := *old
	t.LogGap = gap
	fsm.Put(tx, tx.Tasks, &t)

	return old.LogGap
}
