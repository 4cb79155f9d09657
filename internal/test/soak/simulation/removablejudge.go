package simulation

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/remains"
)

// maxDiskAge is how long the manual lets all removable disks go without an update.
const maxDiskAge = 10 * day

// judgeRemovables checks what each removable disk has, without the help of any other storage.
func (s *Simulation) judgeRemovables() error {
	if len(s.removables) == 0 {
		return nil
	}

	err := s.judgePrimaries()
	for _, d := range s.removables {
		err = errors.Join(err, s.judgeHolding(d), s.judgeTurn(d))
	}

	return err
}

// judgePrimaries checks that no removable disk is among the storages of a volume, of which the first is the primary.
func (s *Simulation) judgePrimaries() error {
	repositories, _ := list[shownRepository](s, "repositories") // without a leader, nothing changes
	for _, r := range repositories {
		for _, v := range append(r.Volumes, r.shownVolume) {
			if slices.ContainsFunc(v.Storages, isRemovable) {
				return Kept.broken("a volume of %s relies on a removable disk: its storages are %v", r.Name, v.Storages)
			}
		}
	}

	return nil
}

func isRemovable(storage string) bool { return strings.HasPrefix(storage, removablePrefix) }

// snapshotsOn returns the snapshots that a disk can restore alone: without a repair, and with one.
func (s *Simulation) snapshotsOn(d *removable) (whole, salvageable map[string]bool, err error) {
	inv, err := s.readStorages(inventory{}) // it also learns the keys
	whole, salvageable = map[string]bool{}, map[string]bool{}
	for repository, key := range s.keys {
		c := remains.Copy{}
		for b, data := range inv.blobs[d.Name] {
			if strings.HasPrefix(b.Namespace, repository) {
				c[b.Name] = data
			}
		}

		maps.Copy(whole, remains.Snapshots(key, []remains.Copy{c}))
		maps.Copy(salvageable, remains.Salvageable(key, []remains.Copy{c}))
	}

	return whole, salvageable, err
}

// judgeHolding checks that a disk still has the kept backups that it had, whether a turn has ended, runs or was cut
// short. If a fault has hit a pack that a prune has written, the disk's indexes point to that too. Then its older packs
// must have the data.
func (s *Simulation) judgeHolding(d *removable) error {
	var lost *backup
	_ = await(10*time.Second, func() error { // blobs may move while they are read
		lost = nil
		now, salvageable, err := s.snapshotsOn(d)
		if err != nil || s.observe() != nil {
			return nil //nolint:nilerr // the next look compares with the same snapshots
		}

		for _, b := range slices.Concat(s.kept(), s.binned()) {
			ofItsClient := func(hit *damage) bool { return hit.client == b.source.client }
			if d.whole[b.Snapshot] && salvageable[b.Snapshot] && s.wasDamaged(ofItsClient) {
				now[b.Snapshot] = true
			}
			if d.whole[b.Snapshot] && !now[b.Snapshot] && !b.excused {
				lost = b
				return errDamaged
			}
		}

		d.whole = now
		return nil
	})
	if lost != nil {
		return Kept.broken("the removable disk %s no longer has backup %s of %s", d.Name, lost.ID, lost.Task)
	}

	return nil
}

// backupsToCarry returns the backups that a turn must copy. The grid knows them, and doesn't call them lost.
func (s *Simulation) backupsToCarry() []*backup {
	return slices.DeleteFunc(s.kept(), func(b *backup) bool { return b.excused || b.unlisted || b.now.isLost() })
}

// judgeTurn checks that a disk that is released without an error has the backups from before its turn.
func (s *Simulation) judgeTurn(d *removable) error {
	if !d.isMounted {
		return nil
	}

	// An older state shows an earlier release until the storage has reported.
	return awaitPromise(True, func() error {
		ended := s.backupsToCarry()
		shown, err := s.showDisk(d)
		if err != nil || shown.State != "released" {
			return nil //nolint:nilerr // nothing is promised then
		}

		hadTurn := d.isFresh || shown.UpdatedAt.After(d.updatedAt)
		if hadTurn && shown.Error == "" {
			whole, _, err := s.snapshotsOn(d)
			if err != nil {
				return nil //nolint:nilerr // the next look judges this turn
			}
			if err := s.checkCarried(d, whole); err != nil {
				return err
			}

			d.updatedAt = shown.UpdatedAt
		}

		d.isFresh, d.due = false, ended
		return nil
	})
}

func (s *Simulation) checkCarried(d *removable, whole map[string]bool) error {
	_ = s.observe() // the next look reports a finding
	for _, b := range s.backupsToCarry() {
		if slices.Contains(d.due, b) && !whole[b.Snapshot] {
			return fmt.Errorf("%s is released without an error, but lacks backup %s of %s", d.Name, b.ID, b.Task)
		}
	}

	s.note("%s has the %d backups from before its turn", d.Name, len(d.due))
	return nil
}

// checkReleased returns an error if a healthy grid holds on to a mounted disk.
func (s *Simulation) checkReleased() error {
	d := s.mountedDisk()
	if d == nil {
		return nil
	}

	shown, err := s.showDisk(d)
	if err == nil && shown.State != "released" {
		return fmt.Errorf("the mounted disk %s is %s: %s", d.Name, shown.State, shown.Reason)
	}

	return err
}

// lacksTurn explains the alert about overdue disks by the turns that the judge has seen.
func lacksTurn(s *Simulation, _ shownAlert) bool {
	if len(s.removables) == 0 {
		return false
	}

	since := s.removables[0].addedAt
	for _, d := range s.removables {
		if d.updatedAt.After(since) {
			since = d.updatedAt
		}
	}

	return time.Since(since) > maxDiskAge-clockTolerance
}

// carriesDamage explains a failed turn by damage in the repository that the alert names.
func carriesDamage(s *Simulation, a shownAlert) bool {
	isNamed := func(d *damage) bool { return strings.Contains(a.Text, d.client) }
	return isRemovable(a.Object.Name) && s.wasDamaged(isNamed)
}
