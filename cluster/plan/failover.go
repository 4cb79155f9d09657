package plan

import (
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// Failover returns the plan that gives clients a new repository if their backups wait for a primary storage that
// has been out for the time after, and that no copy can replace. 0 means never. That costs a full backup, so
// clients with a single copy go on waiting. newRepository makes the id and the password.
func Failover(after time.Duration, newRepository func() fsm.NewRepository) Func {
	return func(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
		if after == 0 || allStoragesWork(v) {
			return nil, next
		}

		decided := make(map[string]bool)
		promised := sync.OnceValue(func() *int64 { return new(promisedBytes(v)) })

		for _, b := range v.Backups.Walk("waiting", false, nil) {
			r, ok := v.Repositories.Get(v.NextAttempt(b).Repository)
			if !ok || decided[r.ID] {
				continue
			}

			storage, since := failedPrimary(v, r, b)
			if since == 0 || v.WantedCopies(r.ID) < 2 {
				continue
			}
			if at := since.Add(after).Time(); at.After(now) {
				next = earlier(next, at)
				continue
			}

			decided[r.ID] = true
			room, storages := placement.RoomForSuccessor(v, r)
			needed := *promised() + fullBackupBytes(v, r)
			if storages > 0 && needed*int64(min(storages, v.WantedCopies(r.ID))) <= room {
				*promised() = needed
				cmds = append(cmds, &command.FailOver{Repository: r.ID, Storage: storage, Next: newRepository()})
			}
		}

		return cmds, next
	}
}

func allStoragesWork(v *fsm.View) bool {
	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		if !n.TakesData() {
			return false
		}
	}

	for bucket := range v.Buckets.All() {
		if v.AwaitsReplacement(bucket.Owner) {
			return false
		}
	}

	return true
}

// failedPrimary returns the storage for which a backup waits without a successor, and since when it is out. The
// time is 0 if there is none.
func failedPrimary(v *fsm.View, r *fsm.Repository, b *fsm.Backup) (storage string, since table.Time) {
	for _, n := range v.IrreplaceablePrimaries(r) {
		switch {
		case n.Mode == fsm.Maintenance:
		case n.Status == fsm.Offline:
			return n.ID, n.OfflineSince()
		case n.Up() && n.Sick: // each of its reports renews its time
			return n.ID, min(n.OfflineSince(), b.UpdatedAt)
		case n.Up() && n.Bucket.Outage.Since != 0:
			return n.ID, n.Bucket.Outage.Since
		}
	}

	return "", 0
}

// fullBackupBytes estimates what a first backup of all tasks of a repository stores.
func fullBackupBytes(v *fsm.View, r *fsm.Repository) (sum int64) {
	largest := make(map[string]int64)
	for b := range v.BackupsIn(r.ID) {
		largest[b.Task] = max(largest[b.Task], b.Stats.Bytes)
	}
	for _, bytes := range largest {
		sum += bytes
	}

	return min(sum, fsm.SizeOfVolumes(v.Tables, r))
}

// promisedBytes estimates what the unfinished first backups after earlier failovers will store.
func promisedBytes(v *fsm.View) (sum int64) {
	counted := make(map[string]bool)
	for _, index := range []string{"waiting", "active"} {
		for _, b := range v.Backups.Walk(index, false, nil) {
			c, ok := v.Clients.Get(b.Client)
			if !ok || len(c.Former) == 0 || counted[c.Repository] || v.HasBackups(c.Repository) {
				continue
			}

			counted[c.Repository] = true
			if former, ok := v.Repositories.Get(c.Former[len(c.Former)-1]); ok {
				sum += fullBackupBytes(v, former)
			}
		}
	}

	return sum
}
