package command

import (
	"cmp"
	"fmt"

	"bcm/fsm"
)

// queueCopy lets a copy of a database's files follow a backup of its log that has asked for one.
func queueCopy(tx *fsm.Tx, log *fsm.Backup) {
	if log.Part != fsm.LogPart || !fsm.ValueOf(log.Cursor).NeedsCopy || tx.OpenCopy(log.Task) != nil {
		return
	}

	last := tx.LastCopy(log.Task)
	if why := whyCopiesPause(tx, last); why != "" {
		log.Cursor.Risk = cmp.Or(log.Cursor.Risk, "the log was stored, but "+why)
		return
	}
	if fsm.ValueOf(last).FinishedAt >= log.CreatedAt { // the log's backup may not have known that copy
		return
	}

	object := tx.Object
	defer func() { tx.Object = object }()

	fsm.Put(tx, tx.Backups, &fsm.Backup{
		ID:         fsm.DeriveID(log.ID, "copy"),
		Run:        fsm.Run{Status: fsm.Queued, Priority: log.Priority},
		Task:       log.Task,
		Client:     log.Client,
		Repository: log.Repository,
		Level:      fsm.Full,
		Part:       fsm.CopyPart,
	})
}

// whyCopiesPause says why no copy may start by itself after the last one, which may be nil. Usually it returns "".
func whyCopiesPause(tx *fsm.Tx, last *fsm.Backup) string {
	if last == nil || !last.IsFailedCopy() {
		return ""
	}

	next := last.FinishedAt.Add(fsm.CopyPause)
	if next <= tx.At {
		return ""
	}

	return fmt.Sprintf("backup %s has ended without a copy of the server's files; "+
		"that is tried again after %s, and with --level full", last.ID, next)
}

// BeginCopy asks whether a backup may copy a database whose log it can't continue.
type BeginCopy struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
}

// Apply puts the backup back into the queue if it has only had a slot for logs, and its node has no other.
func (c *BeginCopy) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if err := b.CheckAttempt(tx.AuthorNode(), c.Attempt); err != nil {
			return err
		}
		if !b.Status.Live() {
			return fsm.Errorf(fsm.Conflict, "the backup is %s", b.Status)
		}
		if err := checkMayCopy(tx, b); err != nil {
			return err
		}

		n, _ := tx.Nodes.Get(b.Node)
		lacksSlot := b.Part == fsm.LogPart && tx.UsedSlots(b.Node) > fsm.ValueOf(n).Slots
		if b.Part = fsm.FirstCopyPart; !lacksSlot {
			return nil
		}

		b.Absences++ // the attempt doesn't count
		return b.Interrupt("", c.Attempt, fsm.MaxAttempts, "it has to copy the server, and waits for a slot", tx.At)
	})
}

func checkMayCopy(tx *fsm.Tx, b *fsm.Backup) error {
	for other := range tx.Backups.By("open", b.Task) {
		if other.ID != b.ID && other.Part.IsCopy() && other.Status.Live() {
			return fsm.Errorf(fsm.Conflict, "backup %s is copying the server already", other.ID)
		}
	}

	isUnasked := b.Slot != 0 && !b.Part.IsCopy()
	why := whyCopiesPause(tx, tx.LastCopy(b.Task))
	if isUnasked && why != "" {
		return fsm.Errorf(fsm.Conflict, "%s", why)
	}

	return nil
}
