package fsm

import (
	"bcm/fsm/options"
	"bcm/fsm/result"
)

// Jobs of this kind restore files from a backup, or from a snapshot of a repository.
const (
	RestoreJob   JobKind   = "restore"
	RestoreOrder OrderKind = "restore"
)

// RestorePayload is what only restores have.
type RestorePayload struct {
	noPayload
	Restore Restore  `cbor:"restore"`
	AsOf    Time     `cbor:"as_of,omitempty"` // the repository is read as it was then; 0 means as it is now
	Changes []Change `cbor:"changes,omitempty"`
}

func (*RestorePayload) rule() jobRule {
	return jobRule{kind: RestoreJob, right: BackupsRestore, role: RoleBackupManager, single: true, whole: true, named: true, urgent: true, agent: true,
		may: []Permission{MayRead}}
}

func (p *RestorePayload) request(tx *Tx, c *CreateJob) error {
	switch {
	case (c.Snapshot != "") != (c.Kind == RestoreJob && c.Repository != ""):
		return invalidField("snapshot", "a snapshot is needed for a restore from a repository, and only for that")
	case c.AsOf != 0 && (c.Kind != RestoreJob || c.AsOf > tx.At):
		return invalidField("as_of", "only a restore takes this, and it must lie in the past")
	}
	p.Restore, p.AsOf = c.Restore, c.AsOf
	if b, ok := tx.Backups.Get(c.Backup); ok && c.Node == "" && c.Restore.Origin {
		c.Node = b.Node // the files return to where they came from
	}
	return nil
}

func (p *RestorePayload) prepare(tx *Tx, _ *CreateJob, j *Job) error {
	if err := p.Restore.CheckFor(tx.Version()); err != nil {
		return err
	}
	if n, ok := tx.Nodes.Get(j.Wish); ok && p.Restore.Exact && n.Understands < options.ExactSince {
		return Errorf(Conflict, "node %s runs version %s, which has no exact restores; update it first",
			n.Name, n.Version)
	}
	if p.Restore.Overwrite == Beside {
		p.Restore.At = tx.At
	}
	p.Restore.Confined = tx.confinesRestores()
	return nil
}

func (p *RestorePayload) fillOrder(_ *View, j *Job, o *Order) {
	o.Restore = &p.Restore
	if j.Snapshot != "" {
		o.Snapshot = j.Snapshot
	}
	if o.Repository != nil {
		o.Repository.AsOf = p.AsOf
	}
}

// record stores what the restore did, with as many paths as there is room for.
func (p *RestorePayload) record(_ *Tx, _ *Job, o *Outcome) {
	p.Changes = result.LimitChanges(o.Changes, p.Restore.Exact)
}
