package command

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// CreateJob queues a job about a backup, or about a whole repository.
type CreateJob struct {
	ID         string      `cbor:"id"`
	Kind       fsm.JobKind `cbor:"kind"`
	Backup     string      `cbor:"backup,omitempty"`
	Repository string      `cbor:"repository,omitempty"` // id or name, instead of a backup
	Storage    string      `cbor:"storage,omitempty"`    // id or name of the storage whose copy to read
	Node       string      `cbor:"node,omitempty"`       // id or name of the node to run on
	Restore    fsm.Restore `cbor:"restore"`
	Percent    int         `cbor:"percent,omitempty"`
	Trim       fsm.Trim    `cbor:"trim,omitempty"`
	Repair     bool        `cbor:"repair,omitempty"`
	Merge      bool        `cbor:"merge,omitempty" since:"12"`
	GiveUp     bool        `cbor:"give_up,omitempty"`
	Files      int         `cbor:"files,omitempty"`    // of a drill; 0 means as in the settings
	Snapshot   string      `cbor:"snapshot,omitempty"` // of a restore from a repository instead of a backup
	AsOf       table.Time  `cbor:"as_of,omitempty"`

	Readers fsm.Readers `cbor:"readers,omitempty" since:"7"` // of a restore or a verification
	Full    bool        `cbor:"full,omitempty" since:"8"`    // of a scrub

	Deleted   bool `cbor:"deleted,omitempty" since:"14"`    // of a copy
	OnPrimary bool `cbor:"on_primary,omitempty" since:"14"` // of a verification
	Exclusive bool `cbor:"exclusive,omitempty" since:"15"`  // of a prune
	IsCheck   bool `cbor:"is_check,omitempty" since:"16"`   // of a verification on the primary
	IsTurn    bool `cbor:"is_turn,omitempty" since:"17"`    // of a copy
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *CreateJob) AuditObject() (noun, ref string) {
	if c.Restore.Undoes != "" {
		return fsm.JobSchema.Name, c.Restore.Undoes
	}
	if c.Backup == "" {
		return fsm.RepositorySchema.Name, c.Repository
	}
	return fsm.BackupSchema.Name, c.Backup
}

// Apply checks the right that the kind of job needs, and lets the kind's handler complete the job.
func (c *CreateJob) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Jobs, "job", c.ID); err != nil {
		return "", err
	}
	if err := c.checkKind(); err != nil {
		return "", err
	}
	if err := c.checkRight(tx); err != nil {
		return "", err
	}
	if err := c.checkReaders(); err != nil {
		return "", err
	}
	if c.Restore.Undoes != "" {
		if err := c.resolveUndo(tx); err != nil {
			return "", err
		}
	}

	j := &fsm.Job{
		ID:       c.ID,
		Run:      fsm.Run{Status: fsm.Queued},
		Kind:     c.Kind,
		By:       tx.By,
		Snapshot: c.Snapshot,
		Readers:  c.Readers,
	}
	if err := c.setSubject(tx, j); err != nil {
		return "", err
	}
	if err := tx.CheckAccess(tx.GuardsOf(j)...); err != nil {
		return "", err
	}
	if err := c.setPlacement(tx, j); err != nil {
		return "", err
	}
	if err := checkVolumes(tx.Tables, j); err != nil {
		return "", err
	}
	if err := jobHandlers[j.Kind].prepare(tx, c, j); err != nil {
		return "", err
	}
	if err := checkJobOnManager(tx, j); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Jobs, j)
	recordRestore(tx, j)

	return j.ID, nil
}

// checkKind returns an error for unknown kinds, and for those that only the cluster itself
// creates, such as when a backup is deleted or a server needs a change.
func (c *CreateJob) checkKind() error {
	var asked []string
	for _, r := range fsm.JobKinds {
		if jobRights[r.Kind] != "" && (r.ForBackup || r.ForRepository) {
			asked = append(asked, string(r.Kind))
		}
	}

	switch _, known := fsm.JobRules[c.Kind]; {
	case !known:
		return fsm.NotOneOf("kind", string(c.Kind), asked)
	case !slices.Contains(asked, string(c.Kind)):
		return fsm.InvalidField("kind", "only the cluster itself creates a %s; you can ask for %s",
			c.Kind, strings.Join(asked, ", "))
	}

	return nil
}

// checkReaders returns an error for a number of readers that the job can't have.
func (c *CreateJob) checkReaders() error {
	divisible := c.Kind == fsm.RestoreJob || c.Kind == fsm.VerifyJob
	if c.Readers.Limit() > 1 && !divisible {
		return fsm.InvalidField("readers", "only restores and verifications can be divided, not a %s", c.Kind)
	}

	return c.Readers.Check()
}

// checkRight returns an error when the author lacks the right for the kind of job.
func (c *CreateJob) checkRight(tx *fsm.Tx) error {
	if by := tx.AuthorUser(); by != nil {
		object := "" // stays empty for a job about a server
		switch {
		case c.Backup != "":
			object = "backup " + c.Backup
		case c.Repository != "":
			object = "repository " + c.Repository
		}

		if c.Snapshot != "" { // the snapshot may belong to any client
			if err := tx.Access(by).Need(fsm.DataWrite, object); err != nil {
				return err
			}
		}

		tx.Purpose = jobRights[c.Kind]

		return tx.Access(by).Need(jobRights[c.Kind], object)
	}

	return nil
}

// setSubject finds the backup or repository that the job is about, and hands the other fields
// of the command to the handlers.
func (c *CreateJob) setSubject(tx *fsm.Tx, j *fsm.Job) error {
	rule := fsm.JobRules[c.Kind]
	switch {
	case (c.Backup == "") == (c.Repository == ""):
		return fsm.InvalidField("backup", "a job is about a backup or a repository")
	case c.Backup != "" && !rule.ForBackup:
		return fsm.InvalidField("backup", "a %s is about a whole repository", c.Kind)
	case c.Repository != "" && !rule.ForRepository:
		return fsm.InvalidField("repository", "a %s is about one backup", c.Kind)
	}

	for _, r := range fsm.JobKinds {
		if err := jobHandlers[r.Kind].copyFields(tx, c, j); err != nil {
			return err
		}
	}

	if c.Backup != "" {
		b, ok := tx.Backups.Get(c.Backup)
		if !ok {
			return fsm.MissingObject("backup", c.Backup)
		}
		if b.Snapshot == "" || b.Status == fsm.Deleted && c.Restore.Undoes == "" {
			return fsm.Errorf(fsm.Conflict, "backup %s is %s: there is nothing stored to %s%s",
				b.ID, b.Status, c.Kind, b.BinAdvice())
		}

		j.Backup, j.Repository = b.ID, b.Repository
		return nil
	}

	r, ok := tx.Repositories.Find(c.Repository)
	if !ok {
		return fsm.MissingObject("repository", c.Repository)
	}
	if !r.HasData && !c.readsUnknownData(tx, r) {
		return fsm.Errorf(fsm.Conflict, "repository %s is empty: there is nothing stored to %s", r.Ref(), c.Kind)
	}

	j.Repository = r.ID
	return nil
}

// readsUnknownData reports whether the job names a snapshot that the repository may have although
// the state knows of none: a recovered state can be older than the repository's first backup.
func (c *CreateJob) readsUnknownData(tx *fsm.Tx, r *fsm.Repository) bool {
	return c.Snapshot != "" && len(r.Storages) > 0 && !tx.ReplaysBefore(8)
}

// setPlacement finds the node that the job should run on, and the storage that it should
// read.
func (c *CreateJob) setPlacement(tx *fsm.Tx, j *fsm.Job) error {
	rule := fsm.JobRules[c.Kind]
	if c.Node != "" {
		n, ok := tx.Nodes.Find(c.Node)
		if !ok || !n.Has(n.EffectiveRole(rule.Role)) {
			return fsm.InvalidField("node", "no %s %q", rule.Role, c.Node)
		}
		if err := checkJobNode(tx.Tables, c.Kind, j.Repository, n); err != nil {
			return err
		}

		j.RequestedNode = n.ID
	} else if rule.NeedsNode {
		return fsm.InvalidField("node", "name the %s that should run the %s", rule.Role, c.Kind)
	}

	if c.Storage != "" {
		n, ok := tx.Nodes.Find(c.Storage)
		if !ok || !n.Has(fsm.RoleStorage) {
			return fsm.UnknownField("storage", "storage", c.Storage)
		}
		j.Storage = n.ID
	}

	return nil
}

// checkVolumes returns an error if a job of a backup manager is about a single volume, or if its
// node is too old for the volumes of the repository. Storages copy and scrub each volume by itself.
func checkVolumes(t *fsm.Tables, j *fsm.Job) error {
	r, ok := t.Repositories.Get(j.Repository)
	if !ok || j.Kind.Role() == fsm.RoleStorage {
		return nil
	}

	n, ok := t.Nodes.Get(j.RequestedNode)
	if ok && !fsm.CanUseVolumes(t, n, r.ID) {
		return fsm.Errorf(fsm.Conflict, "%s", fsm.VolumeUpdateAdvice(n))
	}

	return fsm.CheckWholeRepository(t, r)
}

// checkJobNode returns an error when the node is the agent of a client and the job is not for
// it. It must not maintain its own repository either, because it could shorten what is kept.
func checkJobNode(t *fsm.Tables, kind fsm.JobKind, repository string, n *fsm.Node) error {
	if !n.Has(fsm.RoleClient) {
		return nil
	}

	own := t.EnrolledClient(repository)
	if !fsm.JobRules[kind].AgentMayRun || own == nil || own.Node != n.ID {
		return fsm.InvalidField("node",
			"node %s is the agent of a client, and can only restore backups of that client; choose a %s",
			n.Ref(), fsm.RoleBackupManager)
	}

	return nil
}
