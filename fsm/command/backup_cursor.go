package command

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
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

	end, why := older[len(older)-1].Covers().To, c.Break
	if !tx.ReplaysBefore(16) {
		end, why = endOfUsableLog(tx, older, why)
		end = table.Earliest(end, c.Contested.From)
	}
	if end == 0 || end >= c.Covers.From && c.Break == "" {
		return ""
	}

	resumed := c.Covers.From
	hasWrongClock := c.Covers.ClockError(b.StartedAt, tx.At) != 0
	if hasWrongClock && !tx.ReplaysBefore(16) {
		resumed = tx.At
	}

	return fsm.Truncate(fmt.Sprintf("the database can't be restored to a time between %s and %s, because %s",
		end, resumed, cmp.Or(why, "the backup before could not be read")), fsm.MaxMessage)
}

// endOfUsableLog returns the last time that some backups can restore, and why the log has not gone on from there.
func endOfUsableLog(tx *fsm.Tx, oldestFirst []*fsm.Backup, reported string) (end table.Time, why string) {
	end, why = oldestFirst[0].Covers().From, reported
	for _, old := range oldestFirst { // a copy may have ended after later backups
		if tx.HasRecordedDamage(old) {
			why = "backup " + old.ID + " is damaged"
		} else {
			end, why = max(end, min(old.Covers().To, old.FinishedAt)), reported
		}
	}

	return end, why
}

// warnOfWrongClock adds to the outcome of a database's backup that its times are wrong.
func warnOfWrongClock(tx *fsm.Tx, b *fsm.Backup, o *fsm.Outcome) {
	off := fsm.ValueOf(o.Cursor).Covers.ClockError(b.StartedAt, tx.At)
	if off == 0 || tx.ReplaysBefore(16) {
		return
	}

	direction := "ahead of"
	if off < 0 {
		direction = "behind"
	}

	warning := fmt.Sprintf("the server's clock is %s %s the grid's, so --until refuses these times; set the clock",
		off.Abs().Round(time.Second), direction)
	o.AddRemark(warning, true)
	o.Cursor.Risk = cmp.Or(o.Cursor.Risk, warning)
}

// inheritDoubts gives a new backup what its history has shown about wrong clocks and second primaries. The backups
// that have shown it may expire first.
func inheritDoubts(tx *fsm.Tx, b *fsm.Backup) {
	older, _ := neighbours(tx, b)
	if len(older) == 0 {
		return
	}

	before, c := older[len(older)-1], b.Cursor
	if before.Cursor == nil || before.History() != b.History() {
		return
	}

	c.TrustedFrom, c.Contested = before.Cursor.TrustedFrom, c.Contested.Hull(before.Cursor.Contested)
	if before.ClockError() != 0 {
		c.TrustedFrom = c.Covers.To
	}
	if shown := before.Covers(); before.ClockError() < 0 {
		shown.To = shown.To.Add(tx.At.Sub(before.StartedAt)) // the clock may have been set only now
		c.Contested = c.Contested.Hull(shown)
	}
}

// recordCursor stores how far a new backup has read, and what it has found out about earlier ones.
func recordCursor(tx *fsm.Tx, b *fsm.Backup, reported *fsm.Cursor, gap string) {
	if reported == nil || !b.IsStored() {
		return
	}

	if b.Cursor = reported.Truncated(); gap != "" {
		setLogGap(tx, b.Task, gap)
	}
	if b.Cursor.HasGoneOff {
		older, _ := neighbours(tx, b)
		if len(older) > 0 && isAcceptedOff(older[len(older)-1]) {
			b.Cursor.Risk = ""
		}
	}
	if b.Covers() != (fsm.Span{}) && !tx.ReplaysBefore(16) {
		inheritDoubts(tx, b)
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

func isAcceptedOff(b *fsm.Backup) bool {
	return b.Cursor != nil && b.Cursor.HasGoneOff && b.Cursor.Risk == ""
}

// acceptOff records that a virtual machine is meant to be off, in a backup and in the later ones up to its next run.
// It reports whether the backup had that risk.
func acceptOff(tx *fsm.Tx, b *fsm.Backup) bool {
	withoutRisk := func(c fsm.Cursor) *fsm.Cursor {
		c.Risk = ""
		return &c
	}

	if !fsm.ValueOf(b.Cursor).HasGoneOff || isAcceptedOff(b) {
		return false
	}

	tx.Detail, b.Cursor = b.Cursor.Risk, withoutRisk(*b.Cursor)
	b.AcceptedAt = tx.At

	_, newer := neighbours(tx, b)
	for _, old := range newer {
		if !fsm.ValueOf(old.Cursor).HasGoneOff {
			break
		}

		later := *old
		later.Cursor = withoutRisk(*old.Cursor)
		fsm.Put(tx, tx.Backups, &later)
	}

	return true
}
