package command

import (
	"slices"
	"strings"

	"bcm/fsm"
)

// recordScreening stores what a node has found in the files of a new backup. If it has not compared them, the findings
// of the previous backup still hold.
func recordScreening(tx *fsm.Tx, b *fsm.Backup, o *fsm.Outcome) {
	if !b.IsStored() || b.Task == "" || tx.AwaitsFormat(17) {
		return
	}

	previous := previousScreened(tx, b)
	open := previous.OpenFindings()
	found := open
	if o.Screening != nil {
		found = o.Screening.Limited()
		found.IsOngoing = open.LooksEncrypted() && !haveComeBack(found, open)
	}

	if failure := fsm.ValueOf(o.Screening).Failure; failure != "" {
		o.AddRemark("its files could not be compared with those of an earlier backup: "+failure, false)
	}
	if previous != nil && previous.Repository != b.Repository && !tx.SourceOf(b).IsWorkload() {
		found = new(fsm.ValueOf(found))
		found.IsInNewRepository = true
	}
	if open.LooksEncrypted() && !found.LooksEncrypted() && found.Encrypted().Files > 0 {
		o.AddRemark(found.DescribeEncrypted(), false)
	}
	if open != nil && open.IsRejected {
		found = rejected(found, open.Reference)
	}
	if found.HasFindings() {
		b.Screening = found
	}
}

// haveComeBack reports whether no file of an attack is encrypted any more. Up to a tenth may be missing, because
// programs delete files between a restore and the next backup, but no whole folder.
func haveComeBack(found, open *fsm.Screening) bool {
	lacksFew := found.Encrypted().Files*10 <= open.Encrypted().Files && !found.LacksFolder

	return lacksFew && !found.HasEncryptedFiles()
}

// previousScreened returns the newest other backup of a task that was not adopted, or nil.
func previousScreened(tx *fsm.Tx, b *fsm.Backup) (previous *fsm.Backup) {
	for other := range tx.Backups.By("good", b.Task) {
		isNewer := previous == nil || fsm.CompareStart(other, previous) > 0
		if isNewer && other.ID != b.ID && other.AdoptedAt == 0 {
			previous = other
		}
	}

	return previous
}

func rejected(found *fsm.Screening, reference string) *fsm.Screening {
	marked := fsm.ValueOf(found)
	marked.IsRejected, marked.Reference = true, reference

	return &marked
}

// RejectBackup records that a person distrusts a backup. It and all later backups of its task, including future ones,
// are suspicious until one of them is accepted.
type RejectBackup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RejectBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if err := fsm.CheckUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}
		if !b.IsStored() || b.Task == "" {
			return fsm.Errorf(fsm.Conflict, "only a stored backup of a task can be rejected; see bcm backup show %s",
				b.ID)
		}

		older, newer := neighbours(tx, b)
		slices.Reverse(older)
		reference := fsm.ValueOf(fsm.FirstUnsuspicious(older)).ID

		reject(b, reference)
		for _, old := range newer {
			later := *old
			reject(&later, reference)
			fsm.Put(tx, tx.Backups, &later)
			tx.RecordResult(old, &later)
		}

		tx.Detail = "with " + fsm.Plural(len(newer), "later backup")
		return nil
	})
}

func reject(b *fsm.Backup, reference string) {
	b.Screening = rejected(b.Screening, reference)
	b.Status, b.AcceptedAt = fsm.Warning, 0

	if b.Anomaly == "" {
		b.Anomaly = fsm.RejectedText
		b.SetError(b.Anomaly)
	}
}

// withdrawRejection leaves a backup only its other doubts.
func withdrawRejection(b *fsm.Backup) {
	others := *b.Screening
	others.IsRejected = false

	b.Screening = &others
	if text, ok := strings.CutPrefix(b.Anomaly, fsm.RejectedText+"; "); ok {
		b.Anomaly = text
		b.SetError(text)
	}
}
