package command

import (
	"slices"

	"bcm/fsm"
)

// restoreHandler creates and ends jobs of the kind [fsm.RestoreJob].
type restoreHandler struct{ baseHandler }

func (restoreHandler) copyFields(tx *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	switch {
	case (c.Snapshot != "") != (c.Kind == fsm.RestoreJob && c.Repository != ""):
		return fsm.InvalidField("snapshot",
			"a snapshot is needed for a restore from a repository, and only for that")
	case c.AsOf != 0 && (c.Kind != fsm.RestoreJob || c.AsOf > tx.At):
		return fsm.InvalidField("as_of", "only a restore takes this, and it must lie in the past")
	}

	j.Restore, j.AsOf = c.Restore, c.AsOf
	b, ok := tx.Backups.Get(c.Backup)
	if ok && c.Node == "" && c.Restore.Origin {
		c.Node = b.Node // the files return to where they came from
	}

	return nil
}

func (restoreHandler) prepare(tx *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	if err := j.Restore.CheckIn(tx.Tables); err != nil {
		return err
	}

	n, ok := tx.Nodes.Get(j.RequestedNode)
	if ok && j.Restore.Exact && n.Predates(6) {
		return fsm.Errorf(fsm.Conflict, "node %s runs version %s, which has no exact restores; update it first",
			n.Ref(), n.Version)
	}

	b, isBackup := tx.Backups.Get(j.Backup)
	if ok && n.Predates(15) && (j.Restore.IsOfDatabase(b) || j.Restore.IsOfWorkload()) {
		return fsm.Errorf(fsm.Conflict,
			"node %s runs version %s, which can't restore databases and disks; update it first", n.Ref(), n.Version)
	}
	if ok && !j.Restore.IsUnderstoodBy(n) {
		return fsm.Errorf(fsm.Conflict,
			"node %s runs version %s, which can't exclude paths from a restore; update it first", n.Ref(), n.Version)
	}

	if isBackup && j.Restore.Exact && b.Anomaly != "" && !tx.ReplaysBefore(14) {
		return fsm.Errorf(fsm.Conflict, "an exact restore would remove what this suspicious backup lacks (%s); "+
			"choose an older backup, or accept this one: bcm backup accept %s", b.Anomaly, b.ID)
	}

	if j.Restore.Overwrite == fsm.Beside {
		j.Restore.At = tx.At
	}
	if undone, ok := tx.Jobs.Get(j.Restore.Undoes); ok { // a repeated undo finds its files under the same names
		j.Restore.At = undone.CreatedAt
	}

	putsBack := j.Restore.Undoes != "" || j.Restore.Origin && j.Backup != "" && !c.RestoresElsewhere(tx.Tables)
	j.Restore.WithholdsCredentials = lacksClusterWrite(tx) && !putsBack
	j.Restore.Confined = confinesRestores(tx)
	j.Restore.Limited = !tx.ReplaysBefore(16) && distrustsLinks(tx, fsm.ValueOf(b).Client, &j.Restore)

	return nil
}

// record stores what the restore did, with as many paths as there is room for.
func (restoreHandler) record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	kinds := len(fsm.ChangeKinds())
	switch {
	case tx.AwaitsFormat(17) && j.Restore.Exact:
		kinds = 7 // older managers must store the same changes
	case tx.AwaitsFormat(17):
		kinds = 5
	}

	j.Changes = fsm.LimitChanges(o.Changes, kinds)
}

// confinesRestores reports whether the agent must limit the author's restores; see [fsm.Restore.Confined].
func confinesRestores(tx *fsm.Tx) bool {
	by := tx.AuthorUser()

	return by != nil && !tx.ReplaysBefore(7) && !tx.Access(by).May(fsm.DataWrite)
}

// distrustsLinks reports whether a link could lead a restore into the files of another customer. An administrator
// chooses a target, but can't see what a customer has made of the origin.
func distrustsLinks(tx *fsm.Tx, client string, r *fsm.Restore) bool {
	by := tx.AuthorUser()
	isLimited := by != nil && tx.Access(by.ActingFor(fsm.BackupsRestore)).Scope() != nil

	return isLimited || r.Origin && tx.HasLimitedUsers(client)
}

// RestoresElsewhere reports whether a restore names a node that does not read the backup's client.
func (c *CreateJob) RestoresElsewhere(t *fsm.Tables) bool {
	b, isBackup := t.Backups.Get(c.Backup)
	n, isNode := t.Nodes.Find(c.Node)
	if !isBackup || !isNode || n.ID == b.Node {
		return false
	}

	client, ok := t.Clients.Get(b.Client)
	if ok && client.Node != "" {
		return n.ID != client.Node
	}

	task, ok := t.Tasks.Get(b.Task)
	if ok && len(task.Nodes) > 0 {
		return !slices.Contains(task.Nodes, n.ID)
	}
	if ok && task.Home != nil && len(task.Home.Shares) == 0 {
		return !t.IsAtHome(n, task.Home)
	}

	a, ok := t.Assignments.Get(b.Client)

	return !ok || !slices.Contains(a.Managers, n.ID)
}
