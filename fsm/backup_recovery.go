package fsm

import (
	"cmp"
	"slices"
)

// A recovery restores the last good backup as a whole. An older one adds the files that a slow attack encrypted early,
// and the newer backup of a task within the same folders comes first. A suspicious backup may have the attacker's
// files, even among those that were encrypted later, so only a person restores from it.

// RecoverySource is one restore of a recovery.
type RecoverySource struct {
	*Backup
	EncryptedIn string // see [Restore.EncryptedIn]; "" for the whole backup
}

// GoodBackupBefore returns the backup to restore in place of a suspicious one, or nil.
func (v *View) GoodBackupBefore(b *Backup) *Backup {
	older := slices.DeleteFunc(v.GoodBackups(b.Task), func(other *Backup) bool {
		return CompareStart(other, b) >= 0 || other.Anomaly != ""
	})

	s := ValueOf(b.Screening)
	hasLostFolder := slices.ContainsFunc(s.Shrunken, ShrunkenFolder.IsEmptied)
	if s.IsRejected || hasLostFolder && !s.LooksEncrypted() { // the later ones may have lost a part already
		if i := slices.IndexFunc(older, func(other *Backup) bool { return other.ID == s.Reference }); i >= 0 {
			return older[i]
		}
	}

	return FirstUnsuspicious(older)
}

// RecoverySources returns what brings back the files of a backup that is under attack, the newest first. It is empty
// without a good backup.
func (v *View) RecoverySources(b *Backup) []RecoverySource {
	good := v.GoodBackupBefore(b)
	if good == nil {
		return nil
	}

	all := []RecoverySource{{Backup: good}}
	for _, w := range ValueOf(b.OpenFindings()).Waves {
		other, ok := v.Backups.Get(w.Good)
		if ok && other != good && v.Condition(other).Usable && other.Anomaly == "" {
			all = append(all, RecoverySource{other, w.Witness})
		}
	}

	isOutside := func(p string) bool { return !IsWithinAny(p, v.SourceOf(b).Paths) }
	for task := range v.Tasks.By("client", b.Client) {
		paths := task.Source.Paths
		if len(paths) == 0 || slices.ContainsFunc(paths, isOutside) || v.AttackedBackup(task.ID) != nil {
			continue
		}

		newest := FirstUnsuspicious(v.GoodBackups(task.ID))
		if newest != nil && CompareStart(newest, good) > 0 && !ValueOf(b.Screening).IsRejected {
			all = append(all, RecoverySource{Backup: newest})
		}
	}

	slices.SortStableFunc(all, func(x, y RecoverySource) int { return CompareStart(y.Backup, x.Backup) })
	return all
}

// AttackedBackup returns the newest backup of a task if [Backup.IsUnderAttack] holds for it, or else nil.
func (v *View) AttackedBackup(task string) *Backup {
	good := v.GoodBackups(task)
	if len(good) == 0 || !good[0].IsUnderAttack() || !v.Tasks.Has(task) {
		return nil
	}

	return good[0]
}

// CheckNoAttack returns an error if the removal of a task would hide an attack. With the id of one of its backups, it
// checks the deletion of that one instead.
func (t *Tables) CheckNoAttack(task, backup string) error {
	newestFirst := slices.SortedFunc(t.Backups.By("good", task), func(a, b *Backup) int { return CompareStart(b, a) })
	if len(newestFirst) == 0 || !newestFirst[0].IsUnderAttack() || !t.Tasks.Has(task) {
		return nil
	}

	newest := newestFirst[0]
	needed := namedByFindings(newestFirst[:1])
	needed[newest.ID], needed[ValueOf(FirstUnsuspicious(newestFirst)).ID] = true, true
	if !needed[cmp.Or(backup, newest.ID)] {
		return nil
	}

	return Errorf(Conflict, "it is needed until the files of the suspicious backup %s are back; run "+
		"bcm restore --encrypted --origin and make a backup, or give them up with bcm backup accept %[1]s", newest.ID)
}
