package stats

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/pki"
)

// Results remembers the last results of each task. It remembers how far it has read, so that it
// reads each of a million old backups only once. It is safe for concurrent use.
type Results struct {
	cluster       backend.Cluster
	onBackupEnded func(v *fsm.View, b *catalog.Backup)

	mu            sync.Mutex
	last          Last
	readIndex     uint64   // index up to which it has read
	startIndex    uint64   // backups that finished before this index are not reported
	reportedUntil fsm.Time // backups that ended by then were reported, and are not reported again when they change
	newestEnd     fsm.Time // end of the newest reported backup

	repairedAt map[string]fsm.Time // end of the last repair from a copy, by repository id
}

// Last has the last results of tasks in a state.
type Last struct {
	View           *fsm.View
	Backups        map[string]*catalog.Backup // last finished backup that is not deleted, by task id
	Succeeded      map[Task]fsm.Time          // end of the last successful backup
	Drills         map[Task]*catalog.Job      // last finished restore drill
	DrillSucceeded map[Task]fsm.Time          // end of the last restore drill that succeeded
	NewestGood     map[string]*catalog.Backup // newest backup that can be restored, by task id
	Verified       map[string]*catalog.Job    // last full verification with a result, by repository id
	FailedReads    map[string]*catalog.Job    // restore or verification of one backup that found damage, by backup id
}

// Task identifies a task of a client.
type Task struct{ Client, ID string }

// NewResults returns results that call ended for each backup that ends after the first call of
// [Results.Read].
func NewResults(cluster backend.Cluster, ended func(v *fsm.View, b *catalog.Backup)) *Results {
	return &Results{
		cluster:       cluster,
		onBackupEnded: ended,
		last:          noResults(),
		repairedAt:    make(map[string]fsm.Time),
	}
}

func noResults() Last {
	return Last{
		Backups:        make(map[string]*catalog.Backup),
		Succeeded:      make(map[Task]fsm.Time),
		Drills:         make(map[Task]*catalog.Job),
		DrillSucceeded: make(map[Task]fsm.Time),
		NewestGood:     make(map[string]*catalog.Backup),
		Verified:       make(map[string]*catalog.Job),
		FailedReads:    make(map[string]*catalog.Job),
	}
}

// Read returns the last results in the newest state that this manager has.
func (r *Results) Read() (Last, error) {
	r.mu.Lock() // before the view is taken, so that no older view is read after a newer one
	defer r.mu.Unlock()

	v, err := r.cluster.View(context.Background(), fsm.Local())
	if err != nil {
		return Last{}, err
	}
	if r.readIndex == 0 {
		r.startIndex = v.Index
	}
	if v.Index < r.readIndex || r.readIndex < v.ReplacedAtIndex() { // a snapshot was restored
		r.readIndex, r.last = 0, noResults()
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
	return Last{
		View:           v,
		Backups:        maps.Clone(r.last.Backups),
		Succeeded:      maps.Clone(r.last.Succeeded),
		Drills:         maps.Clone(r.last.Drills),
		DrillSucceeded: maps.Clone(r.last.DrillSucceeded),
		NewestGood:     maps.Clone(r.last.NewestGood),
		Verified:       maps.Clone(r.last.Verified),
		FailedReads:    maps.Clone(r.last.FailedReads),
	}, nil
}

// dropRemoved removes the results of tasks that no longer exist.
func (l *Last) dropRemoved(v *fsm.View) {
	gone := func(k Task) bool {
		_, client := v.Clients.Get(k.Client)
		_, task := v.Tasks.Get(k.ID)
		return !client || !task
	}

	maps.DeleteFunc(l.Succeeded, func(k Task, _ fsm.Time) bool { return gone(k) })
	maps.DeleteFunc(l.Drills, func(k Task, _ *catalog.Job) bool { return gone(k) })
	maps.DeleteFunc(l.DrillSucceeded, func(k Task, _ fsm.Time) bool { return gone(k) })
	unknown := func(task string, _ *catalog.Backup) bool {
		_, ok := v.Tasks.Get(task)
		return !ok
	}

	maps.DeleteFunc(l.Backups, unknown)
	maps.DeleteFunc(l.NewestGood, unknown)
	expired := func(_ string, j *catalog.Job) bool { return !v.Jobs.Has(j.ID) }
	maps.DeleteFunc(l.Verified, expired)
	maps.DeleteFunc(l.FailedReads, expired)
}

func (r *Results) recordBackup(v *fsm.View, b *catalog.Backup) {
	result := b.Result()
	deletedWithData := result == fsm.Deleted && b.Stats.Files > 0
	good := result == fsm.Succeeded || result == fsm.Warning || deletedWithData
	k := Task{b.Client, b.Task}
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

// recordLastBackup remembers the newest finished backup of a task that is not deleted.
func (r *Results) recordLastBackup(b *catalog.Backup) {
	old := r.last.Backups[b.Task]
	switch {
	case b.Task == "" || !b.Status.Ended():
	case b.Status != fsm.Deleted:
		if old == nil || b.FinishedAt >= old.FinishedAt {
			r.last.Backups[b.Task] = b
		}
	case old != nil && old.ID == b.ID:
		delete(r.last.Backups, b.Task)
	}
}

// recordGoodBackup remembers the newest backup of a task that can be restored.
func (r *Results) recordGoodBackup(v *fsm.View, b *catalog.Backup) {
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

func (r *Results) recordDrill(v *fsm.View, j *catalog.Job) {
	b, ok := v.Backups.Get(j.Backup)
	finishedDrill := j.Kind == catalog.DrillJob && j.Status.Ended() && j.Status != fsm.Cancelled
	if !finishedDrill || !ok || b.Task == "" {
		return
	}

	k := Task{b.Client, b.Task}
	before := r.last.Drills[k]
	if before == nil || before.FinishedAt <= j.FinishedAt {
		r.last.Drills[k] = j
	}
	if j.Status == fsm.Succeeded && j.Report.Proves() && HasValidSignature(v, j.Report) {
		r.last.DrillSucceeded[k] = max(r.last.DrillSucceeded[k], j.FinishedAt)
	}
}

// HasValidSignature reports whether the node named in the report of a restore drill has signed it.
func HasValidSignature(v *fsm.View, r *fsm.Report) bool {
	signer, err := pki.VerifySignature(v.Setting(fsm.CACertificate), r.Certificate, r.Signed(),
		r.Signature, r.At.Time())
	return err == nil && signer.ID == r.Node
}

// DamagedBackups returns the existing backups in which a verification has found damage.
func DamagedBackups(v *fsm.View, j *catalog.Job) (all []*catalog.Backup) {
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

	slices.SortFunc(all, func(a, b *catalog.Backup) int { return strings.Compare(a.ID, b.ID) })
	return all
}
