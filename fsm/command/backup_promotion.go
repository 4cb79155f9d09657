package command

import (
	"fmt"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// An old primary may go on beside the server that was promoted in its place. If the newer one then falls silent,
// the old one looks like the only primary. So the task remembers what its backups have seen.

// followPromotions compares the outcome of a database's backup with the newest known timeline. It returns a gap if
// the backup has read an older one.
func followPromotions(tx *fsm.Tx, b *fsm.Backup, o *fsm.Outcome) (gap string) {
	task, ok := tx.Tasks.Get(b.Task)
	if !ok {
		return ""
	}

	known, read := fsm.ValueOf(task.Promotion), o.Cursor
	switch {
	case o.Promotion != nil:
		notePromotion(tx, task, *o.Promotion)
	case read == nil:
	case read.Identity == known.Identity && read.Timeline < known.Timeline:
		return fmt.Sprintf("no backup has the commits of timeline %d, which %s has shown at %s; "+
			"check that the server in use is %s", known.Timeline, known.Server, known.SeenAt, read.ReadFrom)
	default:
		contestSinceFork(tx, b, read, known.SeenAt)
		putPromotion(tx, task.ID, nil)
	}

	return ""
}

func notePromotion(tx *fsm.Tx, task *fsm.Task, seen fsm.Promotion) {
	known := fsm.ValueOf(task.Promotion)
	if seen.Identity == known.Identity && seen.Timeline <= known.Timeline {
		return
	}

	seen.Identity, seen.Server = fsm.Truncate(seen.Identity, fsm.MaxName), fsm.Truncate(seen.Server, fsm.MaxName)
	seen.SeenAt = tx.At
	putPromotion(tx, task.ID, &seen)
}

func putPromotion(tx *fsm.Tx, task string, p *fsm.Promotion) {
	old, ok := tx.Tasks.Get(task)
	if ok && old.Promotion != p {
		t := *old
		t.Promotion = p
		fsm.Put(tx, tx.Tasks, &t)
	}
}

// contestSinceFork gives a new history the times in which backups have followed the old primary. The first backup
// after the fork may only have commits that the failover has lost, so its times count unless two primaries were seen.
func contestSinceFork(tx *fsm.Tx, b *fsm.Backup, read *fsm.Cursor, promotedBy table.Time) {
	if read.ForkedAt == 0 {
		return
	}

	older, _ := neighbours(tx, b)
	if len(older) > 0 && promotedBy == 0 && serverOf(older[len(older)-1].Cursor) == serverOf(read) {
		return // one server has replaced the other, as after a restore
	}

	var from, last table.Time
	for _, old := range older {
		c := fsm.ValueOf(old.Cursor)
		if c.History == older[len(older)-1].History() && c.Position > read.ForkedAt {
			from, last = table.Earliest(from, c.Covers.To), max(last, c.Covers.To)
		}
	}

	if from = table.Earliest(from, promotedBy); from < last {
		read.Contested = read.Contested.Hull(fsm.Span{From: from, To: max(last, read.Covers.From)})
	}
}

func serverOf(c *fsm.Cursor) string {
	address, _, _ := strings.Cut(fsm.ValueOf(c).ReadFrom, ", timeline")
	return address
}
