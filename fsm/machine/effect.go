package machine

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
)

// requirement is a right that a command needs in addition to the right of its kind.
type requirement struct {
	right   fsm.Right
	purpose string // completes "needs the right … to"
}

// checkEffects returns an error when the author is a user who may not cause what a command does in
// the current state, or when the command would leave the cluster unable to undo it.
func checkEffects(tx *fsm.Tx, cmd fsm.Command) error {
	by := tx.AuthorUser()
	if by == nil || tx.ReplaysBefore(7) {
		return nil
	}

	rights := tx.Access(by)
	for _, r := range requirements(tx.Tables, cmd) {
		if !rights.MayForAll(r.right) {
			return fsm.Errorf(fsm.Denied, "user %s needs the right %s to %s; %s",
				by.Name, r.right, r.purpose, rights.WhyNot())
		}
	}

	switch c := cmd.(type) {
	case *command.RemoveGroup:
		g, ok := tx.Groups.Get(c.ID)
		if ok && !g.Predefined {
			return command.CheckGroupRank(tx, g)
		}
	case *command.CreateJob:
		return cmp.Or(checkTrimSource(tx.Tables, c), checkOldTarget(tx, by, c), checkChosenNode(tx, by, c))
	case *command.EmptyBin:
		return c.CheckAccess(tx)
	}

	return command.CheckMajority(tx.Tables, cmd, knownVoters(tx.Tables))
}

// requirements returns the further rights that a command needs. Objects that don't exist need
// none, because the command itself refuses them.
func requirements(t *fsm.Tables, cmd fsm.Command) []requirement {
	switch c := cmd.(type) {
	case *command.CreateBackup:
		if c.Task == "" && c.Source != nil {
			return []requirement{{fsm.DataWrite, "back up paths or a command without a task"}}
		}
	case *command.CreateJob:
		return restoreRequirements(t, c)
	case *command.CancelJob:
		j, ok := t.Jobs.Get(c.ID)
		if ok && j.Kind == fsm.CertifyJob {
			return managerRequirements(t, j.Server, "change the certificate of")
		}
	case *command.MoveClients:
		return moveRequirements(c)
	case *command.EditRemote:
		if c.Location != nil && c.Do == fsm.ChangeStep {
			return []requirement{{fsm.GroupsWrite, "change a location, whose access lists a client inherits"}}
		}
	case *command.UpdateNode:
		return managerRequirements(t, c.ID, "change")
	case *command.RemoveNode:
		return append(managerRequirements(t, c.ID, "remove"), lossRequirements(t, c)...)
	case *command.RemoveBucket:
		return bucketRequirements(t, c.ID)
	case *command.InstallKeyPair:
		return managerRequirements(t, c.Certificate.Node, "change the certificate of")
	case *command.RevokeCertificate:
		if cert, ok := t.Certificates.Get(c.ID); ok {
			return managerRequirements(t, cert.Node, "revoke a certificate of")
		}
	case *command.RevokeToken:
		token, ok := t.Tokens.Get(c.ID)
		if ok && slices.Contains(token.Roles, fsm.RoleManager) {
			return []requirement{{fsm.ClusterWrite, "revoke a token that admits managers"}}
		}
	}

	return nil
}

func moveRequirements(c *command.MoveClients) []requirement {
	all := []requirement{{fsm.BackupsRun, "back up moved clients"},
		{fsm.GroupsWrite, "copy the access lists of clients"}}
	if c.Drains() {
		all = append(all, requirement{fsm.NodesWrite, "drain a server"})
	}

	return all
}

// managerRequirements returns what a change of a node needs if the node is a manager.
func managerRequirements(t *fsm.Tables, node, verb string) []requirement {
	n, ok := t.Nodes.Get(node)
	if !ok || !n.Has(fsm.RoleManager) {
		return nil
	}

	return []requirement{{fsm.ClusterWrite, verb + " manager " + n.Name}}
}

// lossRequirements returns what the removal of a node needs if backups are lost with it.
func lossRequirements(t *fsm.Tables, c *command.RemoveNode) []requirement {
	n, ok := t.Nodes.Get(c.ID)
	if !ok || !c.Force || len(t.RepositoriesOnlyOn(n)) == 0 {
		return nil
	}

	return []requirement{
		{
			right:   fsm.BackupsDelete,
			purpose: "remove storage " + n.Name + ", which has the only complete copy of backups",
		},
	}
}

// bucketRequirements returns what giving up a bucket needs if it has backups.
func bucketRequirements(t *fsm.Tables, id string) []requirement {
	b, ok := t.Buckets.Get(id)
	if !ok || t.RepositoryWithDataOn(b.Owner) == nil {
		return nil
	}

	return []requirement{{fsm.BackupsDelete, "give up bucket " + b.Name + ", which has backups"}}
}

// restoreRequirements returns what a restore needs if it could take over or damage its node. Agents
// write as root, and the user may have chosen the content of the files.
func restoreRequirements(t *fsm.Tables, c *command.CreateJob) []requirement {
	r := &c.Restore

	switch {
	case c.Kind != fsm.RestoreJob:
		return nil
	case r.Undoes != "":
		return undoRequirements(t, r.Undoes)
	case r.Disk != "":
		return []requirement{{fsm.DataWrite, "overwrite a disk"}}
	case r.Origin && c.RestoresElsewhere(t):
		return []requirement{
			{right: fsm.DataWrite, purpose: "restore to the original paths on a node that does not read the client"},
		}
	case r.Origin:
		return nil
	case r.Exact:
		return []requirement{
			{
				right:   fsm.DataWrite,
				purpose: "make an exact restore into a target, which deletes the other files there",
			},
		}
	}

	return systemFolderRequirements(t, r)
}

// undoRequirements lets users without data:write undo only a restore to an origin, where they may replace files anyway.
func undoRequirements(t *fsm.Tables, undone string) []requirement {
	first := fsm.ValueOf(t.FirstRestore(undone))
	asked := &command.CreateJob{Backup: first.Backup, Node: first.RequestedNode}
	if first.Restore.Origin && t.Backups.Has(first.Backup) && !asked.RestoresElsewhere(t) {
		return nil
	}

	return []requirement{{fsm.DataWrite, "undo a restore that has written outside of the origin"}}
}

// checkChosenNode refuses a backup manager that a limited user has chosen against the placement of the client. It
// may stand at another customer's site.
func checkChosenNode(tx *fsm.Tx, by *fsm.User, c *command.CreateJob) error {
	n, ok := tx.Nodes.Find(c.Node)
	right := fsm.BackupsRun
	if c.Kind == fsm.RestoreJob {
		right = fsm.BackupsRestore
	}

	isLimited := tx.Access(by.ActingFor(right)).Scope() != nil
	if !ok || !isLimited || !n.Has(fsm.RoleBackupManager) || tx.ReplaysBefore(16) {
		return nil
	}

	r, _ := tx.Repositories.Find(c.Repository)
	if !tx.PlacementOfJob(&fsm.Job{Backup: c.Backup, Repository: fsm.ValueOf(r).ID})(n) {
		return fsm.Errorf(fsm.Denied, "the placement of the client excludes node %s, and you are limited to some "+
			"clients; choose another node, or none", n.Ref())
	}

	return nil
}

// checkTrimSource returns an error when a job would trim a copy to match an incomplete one. That
// would delete stored backups without the right and the approval to do so.
func checkTrimSource(t *fsm.Tables, c *command.CreateJob) error {
	if c.Kind != fsm.CopyJob || c.Trim == fsm.TrimNone || c.Repair {
		return nil
	}

	r, isRepository := t.Repositories.Find(c.Repository)
	from, isNode := t.Nodes.Find(c.Storage)
	if !isRepository || !isNode || !slices.Contains(r.Storages, from.ID) {
		return nil
	}
	if !t.HasCompleteCopy(r, from.ID) {
		return fsm.Errorf(fsm.Conflict, "the copy on %s is incomplete, so a trim would delete data that backups need; "+
			"copy from the primary storage instead", from.Ref())
	}
	doubt := t.Doubt(r)
	if t.ReplaysBefore(16) || doubt.Permits() {
		return nil
	}

	return fsm.Errorf(fsm.Conflict, "a trim could delete the last copy of backups, because %s. Nothing was deleted; "+
		"wait until the primary storage has all data, or run: bcm storage repository repair", doubt)
}

// knownVoters returns the voters as far as the state knows them.
func knownVoters(t *fsm.Tables) fsm.Voters {
	all := make(fsm.Voters)
	for n := range t.Nodes.By("role", fsm.RoleManager) {
		if n.Status != fsm.Joining {
			all[n.ID] = n.Up()
		}
	}

	return all
}
