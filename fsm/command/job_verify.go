package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// drillHandler creates and ends jobs of the kind [fsm.DrillJob].
type drillHandler struct{ baseHandler }

// prepare adds the defaults of the settings, and the check and the node of the task.
func (drillHandler) prepare(tx *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	j.Files = c.Files
	if j.Files == 0 {
		j.Files = tx.Maintenance().DrillFiles
	}
	if j.Files < 1 || j.Files > fsm.MaxDrillFiles {
		return fsm.InvalidField("files", "must lie between 1 and %d", fsm.MaxDrillFiles)
	}

	b, _ := tx.Backups.Get(j.Backup)
	t, ok := tx.Tasks.Get(b.Task)
	if !ok {
		return nil
	}

	mayNotRead := t.Drill.AvoidsManagers && tx.HasFilesOfManager(b) // the task has moved since
	if t.Drill.Script != "" && !mayNotRead {
		j.Check = &fsm.DrillCheck{
			Script:         t.Drill.Script,
			Timeout:        cmp.Or(t.Drill.Timeout, fsm.DefaultCheckTimeout),
			AvoidsManagers: t.Drill.AvoidsManagers,
		}
		j.Checked = &fsm.CheckedBackup{Task: t.ID, StartedAt: b.StartedAt}
	}

	n, ok := tx.Nodes.Get(t.Drill.Node)
	if ok && j.RequestedNode == "" && checkJobNode(tx.Tables, j.Kind, j.Repository, n) == nil {
		j.RequestedNode = n.ID
	}

	return nil
}

// forgetChecks is for a task without a check. Its retention would keep the last checked backup for ever.
func forgetChecks(tx *fsm.Tx, task string) {
	for _, old := range slices.Collect(tx.Backups.By("good", task)) {
		if b := *old; b.PassedCheck {
			b.PassedCheck = false
			fsm.Put(tx, tx.Backups, &b)
		}
	}
}

// record stores the report if it belongs to the job and is not too large.
func (drillHandler) record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	r := o.Report
	if r != nil && r.Job == j.ID && r.Node == j.Node && len(r.Certificate)+len(r.Signature) <= fsm.MaxProofBytes {
		j.Report = r
	}

	old, ok := tx.Backups.Get(j.Backup)
	check := fsm.ValueOf(j.Report).Check
	if ok && check != nil && check.Result != fsm.CheckNotRun {
		b := *old
		b.PassedCheck = j.Report.Proves()
		fsm.Put(tx, tx.Backups, &b)
	}

	if j.Check != nil && hasSucceeded(j) && fsm.ValueOf(j.Report).Check == nil {
		j.SetError("the check could not run: node " + tx.NodeName(j.Node) + " doesn't know checks; update it")
		j.Status, j.Cause = fsm.Failed, fsm.CauseCheckNotRun
		tx.Detail = string(j.Status)
	}
}

// verifyHandler creates and ends jobs of the kind [fsm.VerifyJob].
type verifyHandler struct{ baseHandler }

func (verifyHandler) copyFields(_ *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	j.Percent, j.OnPrimary = c.Percent, c.OnPrimary || c.IsCheck
	j.IsCheck = c.IsCheck

	return nil
}

func (verifyHandler) prepare(_ *fsm.Tx, _ *CreateJob, j *fsm.Job) error {
	if j.Percent < 0 || j.Percent > 100 {
		return fsm.InvalidField("percent", "must lie between 0 and 100")
	}
	return nil
}

func (verifyHandler) record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	j.DamagedSnapshots = o.DamagedSnapshots[:min(len(o.DamagedSnapshots), fsm.MaxDamagedSnapshots)]
	j.Answered = o.AllTried && !tx.ReplaysBefore(16)
	if j.Backup == "" {
		adoptBackups(tx, j, o)
	}
	if o.ReadBack {
		recordCheck(tx, j, o)
	}
	if j.Status == fsm.Succeeded && j.Backup == "" && !readsOldCopy(tx, j) {
		changeRepository(tx, j.Repository, func(r *fsm.Repository) { r.VerifiedAt = tx.At })
	}
	if !tx.ReplaysBefore(9) && !readsOldCopy(tx, j) {
		recordProofs(tx, j, o.DamagedSnapshots)
	}

	for _, old := range tx.GivenUpBackups(j.Repository) {
		if slices.Contains(o.Healed, old.Snapshot) && j.AssignedAt >= old.DamagedAt {
			b := *old
			b.GivenUp, b.ProvedAt = false, j.AssignedAt
			fsm.Put(tx, tx.Backups, &b)
		}
	}
}

// recordCheck records what a check or a repair has seen of the backups in the bin. One may have left it meanwhile.
func recordCheck(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	j.ReadBack, j.Coverage = true, o.Coverage

	damaged := slices.Sorted(slices.Values(o.DamagedInBin))
	all := slices.AppendSeq(slices.Collect(tx.Backups.By("bin", j.Repository)), tx.BackupsIn(j.Repository))
	for _, old := range all {
		_, isDamaged := slices.BinarySearch(damaged, old.Snapshot)
		isHealed := old.IsDamagedInBin() && old.DamagedAt < j.AssignedAt && j.Status == fsm.Succeeded

		b := *old
		switch {
		case isDamaged:
			b.DamagedAt = j.AssignedAt
		case isHealed:
			b.ProvedAt = j.AssignedAt
		default:
			continue
		}

		fsm.Put(tx, tx.Backups, &b)
	}
}

// setVerification names the job whose success lets the copies of a repository delete their pruned blobs.
func setVerification(tx *fsm.Tx, repository, job string) {
	for _, c := range tx.Copies(withVolumes(tx, repository)...) {
		if c.Pruned != 0 {
			changeRepositoryCopy(tx, c.Repository, c.Storage, func(c *fsm.RepositoryCopy) { c.Verification = job })
		}
	}
}

// forgetPruned has the copies with pruned blobs compared again. The primary may have got these back, or may need
// them now, so a verification would say nothing about them.
func forgetPruned(tx *fsm.Tx, repository string) {
	for _, c := range tx.Copies(withVolumes(tx, repository)...) {
		if c.Pruned != 0 {
			changeRepositoryCopy(tx, c.Repository, c.Storage, func(c *fsm.RepositoryCopy) {
				c.Comparison, c.Verification = fsm.Comparison{Result: c.Result}, ""
			})
		}
	}
}

// readsOldCopy reports whether a job says nothing about the storages that the repository has now.
func readsOldCopy(tx *fsm.Tx, j *fsm.Job) bool {
	return !tx.ReplaysBefore(9) && tx.UsageOf(j.Repository, j.Storage).Old
}

// readsPrimary reports whether a job reads the primary copy, or one that stands in for it.
func readsPrimary(tx *fsm.Tx, j *fsm.Job) bool {
	r, ok := tx.Repositories.Get(j.Repository)
	return j.Storage == "" || ok && slices.Index(r.Storages, j.Storage) == 0
}

// hasCheckedAll reports whether a verification has got to its end. If it names damaged snapshots, it has checked the
// others too.
func hasCheckedAll(j *fsm.Job, damaged []string) bool {
	namesDamage := len(damaged) > 0 || j.Answered
	return j.Status == fsm.Succeeded || namesDamage && j.FoundDamage()
}

// recordProofs records which backups a verification has found intact, and which damaged.
func recordProofs(tx *fsm.Tx, j *fsm.Job, damaged []string) {
	if !hasCheckedAll(j, damaged) {
		return
	}

	damaged = slices.Sorted(slices.Values(damaged))
	for _, old := range verifiedBackups(tx, j) {
		b := *old
		if _, hit := slices.BinarySearch(damaged, b.Snapshot); !hit {
			b.ProvedAt = max(b.ProvedAt, j.AssignedAt) // the storage may have lost data since the job began
			b.GivenUp = b.GivenUp && b.DamagedAt > b.ProvedAt
		} else if readsPrimary(tx, j) { // another copy may lack backups that the primary has
			b.DamagedAt = j.AssignedAt
		}

		fsm.Put(tx, tx.Backups, &b)
	}

	if j.Status == fsm.Succeeded && j.Backup == "" {
		endLoss(tx, j.Repository, j.AssignedAt)
	}
}

// verifiedBackups returns the good backups that a verification has looked for. It may have missed
// those that ended or were undeleted after it had begun.
func verifiedBackups(tx *fsm.Tx, j *fsm.Job) (all []*fsm.Backup) {
	if j.Backup != "" {
		b, ok := tx.Backups.Get(j.Backup)
		if ok && b.IsStored() {
			all = append(all, b)
		}

		return all
	}

	n, ok := tx.Nodes.Get(j.Node)
	if !ok || n.Predates(2) {
		return nil // its order listed no snapshots
	}

	for b := range tx.BackupsIn(j.Repository) {
		if max(b.FinishedAt, b.UndeletedAt) < j.AssignedAt && !b.GivenUp {
			all = append(all, b)
		}
	}

	return all
}
