package health

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// RecentResults remembers the last results of each task. It remembers how far it has read, so that it
// reads each of a million old backups only once. It is safe for concurrent use.
type RecentResults struct {
	cluster       backend.Cluster
	onBackupEnded func(v *fsm.View, b *fsm.Backup)

	mu            sync.Mutex
	last          LastResults
	readIndex     uint64     // index up to which it has read
	startIndex    uint64     // backups that finished before this index are not reported
	reportedUntil table.Time // backups that ended by then were reported, and are not reported again when they change
	newestEnd     table.Time // end of the newest reported backup

	repairedAt map[string]table.Time // end of the last repair from a copy, by repository id
	checks     map[TaskResults]checkHistory
}

// LastResults has the last results of tasks in a state.
type LastResults struct {
	View           *fsm.View
	Backups        map[string]*fsm.Backup     // last finished one that is not cancelled or deleted, by task id
	Succeeded      map[TaskResults]table.Time // end of the last successful backup
	Drills         map[TaskResults]*fsm.Job   // a failed check that still counts, or else the last drill
	UnrunChecks    map[TaskResults]*fsm.Job   // a later one whose check could not run
	DrillSucceeded map[TaskResults]table.Time // end of the last restore drill that succeeded
	NewestGood     map[string]*fsm.Backup     // newest backup that can be restored, by task id
	Verified       map[string]*fsm.Job        // last full verification with a result, by repository id
	FailedReads    map[string]*fsm.Job        // restore or verification of one backup that found damage, by backup id
}

// TaskResults identifies a task of a client.
type TaskResults struct{ Client, ID string }

// NewRecentResults returns results that call ended for each backup that ends after the first call of
// [RecentResults.Read].
func NewRecentResults(cluster backend.Cluster, ended func(v *fsm.View, b *fsm.Backup)) *RecentResults {
	return &RecentResults{
		cluster:       cluster,
		onBackupEnded: ended,
		last:          noResults(),
		checks:        make(map[TaskResults]checkHistory),
		repairedAt:    make(map[string]table.Time),
	}
}

func noResults() LastResults {
	return LastResults{
		Backups:        make(map[string]*fsm.Backup),
		Succeeded:      make(map[TaskResults]table.Time),
		Drills:         make(map[TaskResults]*fsm.Job),
		UnrunChecks:    make(map[TaskResults]*fsm.Job),
		DrillSucceeded: make(map[TaskResults]table.Time),
		NewestGood:     make(map[string]*fsm.Backup),
		Verified:       make(map[string]*fsm.Job),
		FailedReads:    make(map[string]*fsm.Job),
	}
}

// Read returns the last results in the newest state that this manager has.
func (r *RecentResults) Read() (LastResults, error) {
	r.mu.Lock() // before the view is taken, so that no older view is read after a newer one
	defer r.mu.Unlock()

	v, err := r.cluster.View(context.Background(), fsm.Local())
	if err != nil {
		return LastResults{}, err
	}
	if r.readIndex == 0 {
		r.startIndex = v.Index
	}
	if v.Index < r.readIndex || r.readIndex < v.ReplacedAtIndex() { // a snapshot was restored
		r.readIndex, r.last = 0, noResults()
		clear(r.checks)
	}

	for b := range v.Backups.Since(r.readIndex) {
		r.recordBackup(v, b)
	}

	for j := range v.Jobs.Since(r.readIndex) {
		r.recordDrill(v, j)
		r.recordRead(j)
	}

	r.readIndex, r.reportedUntil = v.Index, r.newestEnd
	r.last.dropRemoved(v)
	return LastResults{
		View:           v,
		Backups:        maps.Clone(r.last.Backups),
		Succeeded:      maps.Clone(r.last.Succeeded),
		Drills:         r.decidingDrills(v),
		UnrunChecks:    maps.Clone(r.last.UnrunChecks),
		DrillSucceeded: maps.Clone(r.last.DrillSucceeded),
		NewestGood:     maps.Clone(r.last.NewestGood),
		Verified:       maps.Clone(r.last.Verified),
		FailedReads:    maps.Clone(r.last.FailedReads),
	}, nil
}

// dropRemoved removes the results of tasks that no longer exist.
func (l *LastResults) dropRemoved(v *fsm.View) {
	gone := func(k TaskResults) bool {
		_, client := v.Clients.Get(k.Client)
		_, task := v.Tasks.Get(k.ID)
		return !client || !task
	}

	maps.DeleteFunc(l.Succeeded, func(k TaskResults, _ table.Time) bool { return gone(k) })
	maps.DeleteFunc(l.Drills, func(k TaskResults, _ *fsm.Job) bool { return gone(k) })
	maps.DeleteFunc(l.UnrunChecks, func(k TaskResults, _ *fsm.Job) bool { return gone(k) })
	maps.DeleteFunc(l.DrillSucceeded, func(k TaskResults, _ table.Time) bool { return gone(k) })
	unknown := func(task string, _ *fsm.Backup) bool {
		_, ok := v.Tasks.Get(task)
		return !ok
	}

	maps.DeleteFunc(l.Backups, unknown)
	maps.DeleteFunc(l.NewestGood, unknown)
	expired := func(_ string, j *fsm.Job) bool { return !v.Jobs.Has(j.ID) }
	maps.DeleteFunc(l.Verified, expired)
	maps.DeleteFunc(l.FailedReads, expired)
}

func (r *RecentResults) recordBackup(v *fsm.View, b *fsm.Backup) {
	result := b.Result()
	deletedWithData := result == fsm.Deleted && b.Stats.Files > 0
	good := result == fsm.Succeeded || result == fsm.Warning || deletedWithData
	k := TaskResults{b.Client, b.Task}
	if good && b.Task != "" && b.FinishedAt > r.last.Succeeded[k] {
		r.last.Succeeded[k] = b.FinishedAt
	}

	r.recordLastBackup(b)
	r.recordGoodBackup(v, b)
	r.newestEnd = max(r.newestEnd, b.FinishedAt)
	unreported := b.Index > r.startIndex && b.FinishedAt > r.reportedUntil
	if unreported && result.Ended() && result != fsm.Deleted {
		r.onBackupEnded(v, b)
	}
}

// recordLastBackup remembers the newest finished backup of a task that is not deleted. A cancelled one has found out
// nothing.
func (r *RecentResults) recordLastBackup(b *fsm.Backup) {
	old := r.last.Backups[b.Task]
	switch {
	case b.Task == "" || !b.Status.Ended() || b.Status == fsm.Cancelled:
	case b.Status != fsm.Deleted:
		if old == nil || b.FinishedAt >= old.FinishedAt {
			r.last.Backups[b.Task] = b
		}
	case old != nil && old.ID == b.ID:
		delete(r.last.Backups, b.Task)
	}
}

// recordGoodBackup remembers the newest backup of a task that can be restored.
func (r *RecentResults) recordGoodBackup(v *fsm.View, b *fsm.Backup) {
	old := r.last.NewestGood[b.Task]
	good := b.Snapshot != "" && (b.Status == fsm.Succeeded || b.Status == fsm.Warning)
	switch {
	case b.Task == "":
	case good && (old == nil || old.ID == b.ID || b.FinishedAt >= old.FinishedAt):
		r.last.NewestGood[b.Task] = b
	case !good && old != nil && old.ID == b.ID: // it was deleted
		delete(r.last.NewestGood, b.Task)
		if rest := v.GoodBackups(b.Task); len(rest) > 0 {
			r.last.NewestGood[b.Task] = rest[0]
		}
	}
}

// HasValidSignature reports whether the node named in the report of a restore drill has signed it.
func HasValidSignature(v *fsm.View, r *fsm.Report) bool {
	signer, err := pki.VerifySignature(v.RootsAt(r.At), r.Certificate, r.Signed(),
		r.Signature, r.At.Time())
	return err == nil && signer.ID == r.Node
}

// DamagedBackups returns the existing backups in which a verification has found damage.
func DamagedBackups(v *fsm.View, j *fsm.Job) (all []*fsm.Backup) {
	if len(j.DamagedSnapshots) == 0 {
		return nil
	}

	hit := make(map[string]bool, len(j.DamagedSnapshots))
	for _, snapshot := range j.DamagedSnapshots {
		hit[snapshot] = true
	}

	for c := range v.Clients.By("repository", j.Repository) {
		for b := range v.Backups.By("client", c.ID) {
			if b.Snapshot != "" && b.Status != fsm.Deleted && hit[b.Snapshot] {
				all = append(all, b)
			}
		}
	}

	slices.SortFunc(all, func(a, b *fsm.Backup) int { return strings.Compare(a.ID, b.ID) })
	return all
}
