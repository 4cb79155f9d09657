package command

import (
	"slices"

	"bcm/fsm"
)

// markImport gives an import its date. It has no task, so no retention deletes it or counts it.
func (c *CreateBackup) markImport(tx *fsm.Tx, b *fsm.Backup) error {
	switch {
	case c.TakenAt == 0:
		return nil
	case b.Task != "":
		return fsm.InvalidField("taken_at", "an import can't belong to a task; name the client and the path instead")
	case b.Source.IsWorkload():
		return fsm.InvalidField("taken_at", "only files and the output of a command can be imported")
	case c.TakenAt > tx.At:
		return fsm.InvalidField("taken_at", "%s lies in the future; check its time zone", c.TakenAt)
	}

	// Other programs' mounts have no change times, so a changed file may look like the one in the last import.
	b.TakenAt, b.Level = c.TakenAt, fsm.Full
	return nil
}

// sameImport returns an import of the same paths, patterns and time that is whole or still runs, or nil.
func sameImport(tx *fsm.Tx, b *fsm.Backup) *fsm.Backup {
	if !b.IsImport() {
		return nil
	}

	for old := range tx.Backups.By("client", b.Client) {
		if old.TakenAt != b.TakenAt || old.Source.Name != b.Source.Name ||
			!slices.Equal(old.Source.Origins(), b.Source.Origins()) ||
			!slices.Equal(old.Source.Exclude, b.Source.Exclude) {
			continue
		}

		lacksFiles := old.Anomaly != "" || old.Missing > 0 || len(old.Omissions) > 0
		if !old.Status.Ended() || old.IsStored() && !lacksFiles && !tx.HasRecordedDamage(old) {
			return old
		}
	}

	return nil
}
