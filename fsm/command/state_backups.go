package command

import (
	"fmt"
	"maps"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
)

// keepLaterBackups keeps the backups that are newer than the snapshot. Of those whose client goes, it remembers the
// pins and holds.
func keepLaterBackups(r *restoration) {
	tx := r.tx
	if tx.ReplaysBefore(16) {
		return
	}

	listed := make(map[string]string) // ids by snapshot
	for b := range tx.Backups.All() {
		if b.Snapshot != "" {
			listed[b.Snapshot] = b.ID
		}
	}

	protected := slices.Concat(tx.Unlisted().Protected, r.present.Unlisted().Protected)
	changed := make(map[string]bool)
	for now := range r.present.Backups.All() {
		isKept := now.IsStored() || now.Bin != nil

		switch {
		case !isKept || listed[now.Snapshot] == now.ID:
		case listed[now.Snapshot] == "" && r.canKeep(now):
			listed[now.Snapshot], changed[now.Repository] = r.keepBackup(*now), true
		case now.ProtectionReason(tx.SureTime()) != "":
			protected = append(protected, describeUnlisted(r.present, now))
		}
	}

	for _, repository := range slices.Sorted(maps.Keys(changed)) {
		markAllChanged(tx, repository)
	}

	unlisted := fsm.Unlisted{Protected: protectListed(tx, protected, listed)}
	if r.descends {
		unlisted.CompleteIn = tx.Epoch()
	}

	putUnlisted(tx, unlisted)
}

// describeUnlisted returns all that an adoption needs, in case the snapshot can't be found any more.
func describeUnlisted(t *fsm.Tables, b *fsm.Backup) fsm.UnlistedBackup {
	snapshot := fsm.UnknownSnapshot{
		ID:         b.Snapshot,
		Run:        b.ID,
		Fence:      b.Fence,
		Client:     fsm.NameOf(t.Tombstones, t.Clients, b.Client),
		Task:       fsm.NameOf(t.Tombstones, t.Tasks, b.Task),
		Paths:      t.SourceOf(b).Origins(),
		StartedAt:  b.StartedAt,
		FinishedAt: b.FinishedAt,
		TakenAt:    b.TakenAt,
		Stats:      b.Stats,
		Cursor:     b.Cursor,
		MachineID:  b.MachineID,
		Links:      b.Links(),
	}

	return fsm.UnlistedBackup{Repository: b.Repository, Snapshot: snapshot, BackupProtection: b.BackupProtection}
}

// canKeep reports whether a backup is newer than the snapshot, which has its client and its repository.
func (r *restoration) canKeep(b *fsm.Backup) bool {
	client, ok := r.tx.Clients.Get(b.Client)
	isLater := max(b.FinishedAt, b.AdoptedAt) >= r.savedAt

	return isLater && ok && client.Uses(b.Repository)
}

// keepBackup lists a backup of the present state, and returns its id.
func (r *restoration) keepBackup(b fsm.Backup) string {
	tx := r.tx

	// After an earlier restore, a schedule may have used the id of a backup again.
	saved, isTaken := tx.Backups.Get(b.ID)
	if isTaken && saved.Snapshot != "" {
		b.ID = fsm.AdoptedID(b.Snapshot)
	}

	keepRow(tx, tx.Backups, b)
	copyRow(tx, tx.Warnings, r.present.Warnings, b.ID)
	copyRow(tx, tx.WarningLists, r.present.WarningLists, b.ID)
	closeDivisionIfEnded(tx, b.ID, &b.Run)

	task, ok := tx.Tasks.Get(b.Task)
	switch {
	case ok && task.LastSlot < b.Slot: // the schedule must not start it again
		served := *task
		served.LastSlot = b.Slot
		keepRow(tx, tx.Tasks, served)
	case !ok && b.Task != "":
		r.outliveTask(&b)
	}

	return b.ID
}

// outliveTask keeps the name of a backup's task, which goes. If an access list goes with it, only administrators see
// the repository.
func (r *restoration) outliveTask(b *fsm.Backup) {
	task := fsm.ObjectRef{Noun: fsm.TaskSchema.Name, ID: b.Task}
	if _, isRestricted := r.present.ACL(task); isRestricted {
		restrictRepository(r.tx, b.Repository)
	}

	task.Name = fsm.NameOf(r.present.Tombstones, r.present.Tasks, b.Task)
	r.tx.WriteTombstone(task)
}

// protectListed gives the listed backups their protections, and returns the others, one for each snapshot.
func protectListed(tx *fsm.Tx, all []fsm.UnlistedBackup, listed map[string]string) (left []fsm.UnlistedBackup) {
	positions := make(map[string]int)
	for _, u := range all {
		old, isListed := tx.Backups.Get(listed[u.Snapshot.ID])
		i, isRepeated := positions[u.Snapshot.ID]

		switch {
		case isListed:
			b := *old
			b.BackupProtection = stricterProtection(b.BackupProtection, u.BackupProtection)
			keepRow(tx, tx.Backups, b)
		case isRepeated:
			left[i].BackupProtection = stricterProtection(left[i].BackupProtection, u.BackupProtection)
		default:
			positions[u.Snapshot.ID] = len(left)
			left = append(left, u)
		}
	}

	return left
}

// checkNoneUnlisted returns an error if a pin or a hold keeps a backup of a repository that the state doesn't list.
// ref is how the advice names the repository.
func checkNoneUnlisted(tx *fsm.Tx, repository, ref string) error {
	for _, u := range tx.Unlisted().Protected {
		why := u.ProtectionReason(tx.SureTime())
		if u.Repository == repository && why != "" {
			return fsm.Errorf(fsm.Conflict, "backup %s is %s, although the restored state doesn't list it; %s",
				u.Snapshot.Run, why, adviseAdoption(u.Snapshot.Client, ref))
		}
	}

	return nil
}

// adviseAdoption says how the backups of a lost client are listed again.
func adviseAdoption(client, repository string) string {
	return fmt.Sprintf("first run bcm client add %s --repository %s and add its tasks; "+
		"bcm storage repository verify %s then lists its backups, with new IDs", advice.Quote(client),
		advice.Quote(repository), advice.Quote(repository))
}
