package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// adoption turns the snapshots that an older state has forgotten into backups.
type adoption struct {
	tx         *fsm.Tx
	repository *fsm.Repository
	unlisted   fsm.Unlisted
	listed     map[string]bool        // the snapshots that have a backup
	lastNormal map[string]*fsm.Backup // by task, the newest one so far that is not suspicious
	count      int
}

// adoptBackups lists the snapshots that a verification has found, so that its result counts for them too. It also
// lists the protected backups that it has not found, because only a listed backup can be released.
func adoptBackups(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	r, ok := tx.Repositories.Get(j.Repository)
	if !ok || j.Fence.Epoch != tx.Epoch() || !readsPrimary(tx, j) {
		return
	}

	found := slices.Clone(o.Unknown[:min(len(o.Unknown), fsm.MaxUnknownSnapshots)])
	slices.SortStableFunc(found, func(x, y fsm.UnknownSnapshot) int { return cmp.Compare(x.StartedAt, y.StartedAt) })

	unlisted := tx.Unlisted()
	isHere := func(u fsm.UnlistedBackup) bool { return u.Repository == r.ID }
	if len(found) == 0 && !slices.ContainsFunc(unlisted.Protected, isHere) {
		return
	}

	a := newAdoption(tx, r, unlisted)
	for _, s := range found {
		lacksClient := a.isForgotten(&s) && !a.adopt(&s)
		if lacksClient && slices.Contains(o.DamagedSnapshots, s.ID) {
			j.LostClient = fsm.Truncate(s.Client, fsm.MaxName)
		}
	}

	for _, u := range slices.Clone(a.unlisted.Protected) {
		if isHere(u) && !a.listed[u.Snapshot.ID] && a.adopt(&u.Snapshot) {
			a.awaitProof(u.Snapshot.ID)
		}
	}

	if a.count > 0 {
		markAllChanged(tx, r.ID)
		putUnlisted(tx, a.unlisted)
		tx.AddAuditRow(fsm.ObjectRef{Noun: tx.Repositories.Name(), ID: r.ID, Name: r.Name},
			"adopted "+fsm.Plural(a.count, "backup")+" that the state did not know")
	}
}

func newAdoption(tx *fsm.Tx, r *fsm.Repository, unlisted fsm.Unlisted) *adoption {
	a := &adoption{
		tx:         tx,
		repository: r,
		unlisted:   unlisted,
		listed:     make(map[string]bool),
		lastNormal: make(map[string]*fsm.Backup),
	}
	for c := range tx.Clients.By("repository", r.ID) {
		for b := range tx.Backups.By("client", c.ID) {
			a.listed[b.Snapshot] = true
		}
	}

	return a
}

// awaitProof treats an adopted backup like an undeleted one: this verification doesn't count for it, and the next
// one follows at once.
func (a *adoption) awaitProof(snapshot string) {
	old, _ := a.tx.Backups.Get(fsm.AdoptedID(snapshot))
	b := *old
	b.UndeletedAt = a.tx.At
	fsm.Put(a.tx, a.tx.Backups, &b)
}

// isForgotten reports whether a snapshot is from before a recovery, and no backup accounts for it.
func (a *adoption) isForgotten(s *fsm.UnknownSnapshot) bool {
	isValid := s.ID != "" && len(s.ID) <= fsm.MaxName
	if !isValid || a.listed[s.ID] || s.Fence.Epoch >= a.tx.Epoch() {
		return false
	}

	b, ok := a.tx.BackupOfSnapshot(s.ID, s.Run)
	if !ok {
		return true
	}

	// An older state may call a run failed that has succeeded, or may have run it again.
	mayHaveIt := b.Status.Live() || b.Result() == fsm.Succeeded || b.Result() == fsm.Warning

	return b.ID == s.Run && (!mayHaveIt || b.Fence.Epoch != s.Fence.Epoch)
}

// adopt stores the backup of a snapshot. It reports false if the repository has no client for it.
func (a *adoption) adopt(s *fsm.UnknownSnapshot) bool {
	tx := a.tx
	b := describeAdopted(tx, s)
	b.Repository = a.repository.ID
	b.Storages = []string{a.repository.Primary()}

	client, hasClient := tx.Clients.Named(s.Client)
	b.IsUndo = fsm.IsUndoTask(s.Task)
	switch task := a.taskOf(s); {
	case b.IsUndo && hasClient && client.Uses(b.Repository):
		b.Client = client.ID
		deleteIfEnded(tx, b)
	case task != nil:
		b.Task, b.Client = task.ID, task.Client
		b.Pinned = task.CreatedAt > s.StartedAt && tx.ApprovalRule().Required // nobody has approved its retention
		a.compare(b)
	case hasClient && client.Uses(b.Repository):
		b.Client, b.Source = client.ID, &fsm.Source{Paths: truncateTexts(s.Paths)}
	default:
		return false
	}

	if c, _ := tx.Clients.Get(b.Client); fsm.ValueOf(c).Node == "" {
		judgeAdoptedLinks(tx, b, s.Links)
	}

	a.unlisted.Protected = slices.DeleteFunc(a.unlisted.Protected, func(u fsm.UnlistedBackup) bool {
		if u.Snapshot.ID == b.Snapshot {
			b.BackupProtection = stricterProtection(b.BackupProtection, u.BackupProtection)
		}
		return u.Snapshot.ID == b.Snapshot
	})

	// Earlier versions have promised that such a snapshot never expires.
	raised, _ := tx.Settings.Get(fsm.VersionSetting)
	b.Pinned = b.Pinned || !b.IsUndo && tx.ReplacedAt() < fsm.ValueOf(raised).UpdatedAt

	fsm.Put(tx, tx.Backups, b)
	dated := *b
	dated.CreatedAt = b.StartedAt // lists show the newest first
	tx.Backups.Set(&dated)

	a.listed[b.Snapshot] = true
	a.count++

	return true
}

// describeAdopted returns a backup with all that a snapshot says about itself. Its node's clock may have been ahead.
func describeAdopted(tx *fsm.Tx, s *fsm.UnknownSnapshot) *fsm.Backup {
	b := &fsm.Backup{
		ID: fsm.AdoptedID(s.ID),
		Run: fsm.Run{
			Status:     fsm.Succeeded,
			Attempt:    1,
			Fence:      s.Fence,
			StartedAt:  min(s.StartedAt, tx.ReplacedAt()),
			FinishedAt: min(s.FinishedAt, tx.ReplacedAt()),
		},
		Level:     fsm.Incremental,
		Snapshot:  s.ID,
		Stats:     s.Stats,
		TakenAt:   s.TakenAt,
		Cursor:    s.Cursor.Truncated(),
		MachineID: fsm.Truncate(s.MachineID, fsm.MaxName),
		AdoptedAt: tx.At,
	}
	if s.Stats.Warnings > 0 {
		b.Status = fsm.Warning
		b.SetError("it could not read everything; the details were lost with the cluster's state")
	}

	return b
}

// taskOf returns the task that has made a snapshot, or nil. A later namesake must back up the same paths.
func (a *adoption) taskOf(s *fsm.UnknownSnapshot) *fsm.Task {
	task, ok := a.tx.Tasks.Named(s.Task)
	if !ok || s.TakenAt != 0 {
		return nil
	}

	client, ok := a.tx.Clients.Get(task.Client)
	isSame := task.CreatedAt <= s.StartedAt || slices.Equal(task.Source.Origins(), s.Paths)
	if !ok || !isSame || !client.Uses(a.repository.ID) {
		return nil
	}

	return task
}

// compare marks a backup that is suspicious beside the last normal one of its task. The snapshot of a workload
// lacks the sizes for that.
func (a *adoption) compare(b *fsm.Backup) {
	source := a.tx.SourceOf(b)
	if source.IsWorkload() {
		return
	}

	last, isKnown := a.lastNormal[b.Task]
	if !isKnown {
		last = lastNormalBackup(a.tx, b, b.StartedAt)
	}

	b.Anomaly = cmp.Or(detectReinstallation(a.tx, b, last), source.Anomaly(b, last))
	if b.Anomaly == "" {
		last = b
	} else {
		b.Status = fsm.Warning
		b.SetError(b.Anomaly)
	}

	a.lastNormal[b.Task] = last
}

// markAllChanged has all copies of a repository compared again, because they may lack backups that were not listed.
func markAllChanged(tx *fsm.Tx, repository string) {
	for _, volume := range withVolumes(tx, repository) {
		markChanged(tx, volume.ID)
	}
}

func putUnlisted(tx *fsm.Tx, u fsm.Unlisted) {
	putSetting(tx, fsm.UnlistedSetting, table.MustEncode(&u))
}

func stricterProtection(a, b fsm.BackupProtection) fsm.BackupProtection {
	return fsm.BackupProtection{Pinned: a.Pinned || b.Pinned, Hold: longerHold(a.Hold, b.Hold)}
}
