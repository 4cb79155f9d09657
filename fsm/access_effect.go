package fsm

import (
	"slices"

	"bcm/fsm/options"
)

// effectsSince is the version of the stored formats from which on the effects of a command decide
// which rights it needs, and approvals need two independent accounts. Older logs contain changes
// that these rules refuse.
const effectsSince = 7

// requirement is a right that a command needs in addition to the right of its kind.
type requirement struct {
	right Right
	to    string // completes "needs the right … to"
}

// checkEffects returns an error when the author is a user who may not cause what a command does in
// the current state, or when the command would leave the cluster unable to undo it.
func (tx *Tx) checkEffects(cmd Command) error {
	by := tx.user()
	if by == nil || tx.Version() < effectsSince {
		return nil
	}

	access := tx.Access(by)
	for _, r := range tx.requirements(cmd) {
		if !access.May(r.right) {
			return Errorf(Denied, "user %s needs the right %s to %s; none of the groups %s gives it",
				by.Name, r.right, r.to, orNone(access.Groups))
		}
	}

	switch c := cmd.(type) {
	case *RemoveGroup:
		if g, ok := tx.Groups.Get(c.ID); ok && !g.Predefined {
			return tx.checkGroupRank(g)
		}
	case *CreateJob:
		return tx.checkTrimSource(c)
	}

	return tx.CheckMajority(cmd, tx.voters())
}

// requirements returns the further rights that a command needs. Objects that don't exist need
// none, because the command itself refuses them.
func (t *tables) requirements(cmd Command) []requirement {
	switch c := cmd.(type) {
	case *CreateBackup:
		if c.Task == "" && c.Source != nil {
			return []requirement{{DataWrite, "back up paths or a command without a task"}}
		}
	case *CreateJob:
		return t.restoreRequirements(c)
	case *CancelJob:
		if j, ok := t.Jobs.Get(c.ID); ok && j.Kind == CertifyJob {
			return t.managerRequirements(j.Server, "change the certificate of")
		}
	case *UpdateNode:
		return t.managerRequirements(c.ID, "change")
	case *RemoveNode:
		return append(t.managerRequirements(c.ID, "remove"), t.lossRequirements(c)...)
	case *InstallKeyPair:
		return t.managerRequirements(c.Certificate.Node, "change the certificate of")
	case *RevokeCertificate:
		if cert, ok := t.Certificates.Get(c.ID); ok {
			return t.managerRequirements(cert.Node, "revoke a certificate of")
		}
	case *RevokeToken:
		if token, ok := t.Tokens.Get(c.ID); ok && slices.Contains(token.Roles, RoleManager) {
			return []requirement{{ClusterWrite, "revoke a token that admits managers"}}
		}
	}

	return nil
}

// managerRequirements returns what a change of a node needs if the node is a manager.
func (t *tables) managerRequirements(node, verb string) []requirement {
	n, ok := t.Nodes.Get(node)
	if !ok || !n.Has(RoleManager) {
		return nil
	}

	return []requirement{{ClusterWrite, verb + " manager " + n.Name}}
}

// lossRequirements returns what the removal of a node needs if backups are lost with it.
func (t *tables) lossRequirements(c *RemoveNode) []requirement {
	n, ok := t.Nodes.Get(c.ID)
	if !ok || !c.Force || len(t.OnlyCopies(n)) == 0 {
		return nil
	}

	return []requirement{{BackupsDelete, "remove storage " + n.Name + ", which has the only complete copy of backups"}}
}

// restoreRequirements returns what a restore needs if it could take over or damage its node. Agents
// write as root, and the user may have chosen the content of the files.
func (t *tables) restoreRequirements(c *CreateJob) []requirement {
	r := &c.Restore

	switch {
	case c.Kind != RestoreJob:
		return nil
	case r.Origin && t.restoresElsewhere(c):
		return []requirement{{DataWrite, "restore to the original paths on a node that does not read the client"}}
	case r.Origin:
		return nil
	case r.Exact:
		return []requirement{{DataWrite, "make an exact restore into a target, which deletes the other files there"}}
	}

	if folder := options.SystemFolder(r.Target); folder != "" {
		return []requirement{{DataWrite, "restore into a target that overlaps the system folder " + folder}}
	}

	return nil
}

// restoresElsewhere reports whether a restore names a node that does not read the backup's client.
func (t *tables) restoresElsewhere(c *CreateJob) bool {
	b, isBackup := t.Backups.Get(c.Backup)
	n, isNode := t.Nodes.Find(c.Node)
	if !isBackup || !isNode || n.ID == b.Node {
		return false
	}

	if client, ok := t.Clients.Get(b.Client); ok && client.Node != "" {
		return n.ID != client.Node
	}
	if task, ok := t.Tasks.Get(b.Task); ok && len(task.Nodes) > 0 {
		return !slices.Contains(task.Nodes, n.ID)
	}

	a, ok := t.Assignments.Get(b.Client)

	return !ok || !slices.Contains(a.Managers, n.ID)
}

// confinesRestores reports whether the agent must keep the author's restores out of system folders.
// Only the agent sees where links lead.
func (tx *Tx) confinesRestores() bool {
	by := tx.user()

	return by != nil && tx.Version() >= effectsSince && !tx.Access(by).May(DataWrite)
}

// checkTrimSource returns an error when a job would trim a copy to match an incomplete one. That
// would delete stored backups without the right and the approval to do so.
func (t *tables) checkTrimSource(c *CreateJob) error {
	if c.Kind != CopyJob || c.Trim == TrimNone || c.Repair {
		return nil
	}

	r, isRepository := t.Repositories.Find(c.Repository)
	from, isNode := t.Nodes.Find(c.Storage)
	if !isRepository || !isNode || !slices.Contains(r.Storages, from.ID) || t.Complete(r, from.ID) {
		return nil
	}

	return Errorf(Conflict, "the copy on %s is incomplete, so a trim would delete data that backups need; "+
		"copy from the first storage instead", from.Name)
}
