package catalogcmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/volumes"
)

var repositoryCommands = []fsm.CommandKind{
	fsm.DefineCommand[UpdateRepository]("repository.update", 1, access.DataWrite, ""),
	fsm.DefineCommand[DescribeRepository]("repository.describe", catalog.FoundSince, "", "system").WithoutAudit(),
	fsm.DefineCommand[AdoptRepository]("repository.adopt", catalog.FoundSince, access.DataWrite, "system"),
	fsm.DefineCommand[RemoveRepository]("repository.remove", catalog.FoundSince, access.BackupsDelete, ""),
}

// createRepository creates a repository with the name of its client.
func createRepository(tx *fsm.Tx, n *catalog.NewRepository, name string) error {
	if err := fsm.CheckNewID(tx.Repositories, "repository", n.ID); err != nil {
		return err
	}
	if len(n.Password) == 0 {
		return errcode.InvalidField("password", "a repository needs one")
	}
	if n.Quota < 0 {
		return errcode.InvalidField("quota", "must not be negative")
	}
	if err := fsm.CheckNameFree(tx.Repositories, "repository", n.ID, name); err != nil {
		// a former client of that name has left its repository
		name = check.Truncate(name, check.MaxName-len(n.ID)-1) + "-" + n.ID
	}

	fsm.Put(tx, tx.Repositories, &catalog.Repository{
		Meta:     fsm.Meta{ID: n.ID},
		Name:     name,
		Password: n.Password,
		Quota:    n.Quota,
	})

	return nil
}

// UpdateRepository changes a repository.
type UpdateRepository struct {
	ID      string          `cbor:"id"`
	IfIndex uint64          `cbor:"if_index,omitempty"`
	Quota   fsm.Opt[int64]  `cbor:"quota,omitempty"`
	Name    fsm.Opt[string] `cbor:"name,omitempty"`

	NoAutoExtend fsm.Opt[bool] `cbor:"no_auto_extend,omitempty" since:"8"`
}

// Apply implements [fsm.Command].
func (c *UpdateRepository) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Repositories, "repository", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if err := volumes.CheckWhole(tx.Tables, old); err != nil {
		return "", err
	}

	n := *old
	fsm.SetIfGiven(&n.Quota, c.Quota)
	fsm.SetIfGiven(&n.Name, c.Name)
	fsm.SetIfGiven(&n.NoAutoExtend, c.NoAutoExtend)

	if n.Quota < 0 {
		return "", errcode.InvalidField("quota", "must not be negative")
	}
	if err := check.Name(n.Name); err != nil {
		return "", err
	}
	if err := fsm.CheckNameFree(tx.Repositories, "repository", n.ID, n.Name); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Repositories, &n)
	updateVolumes(tx, &n)

	return n.ID, nil
}

// ChangeRepository applies change to a copy of a repository and stores the copy. A repository
// that is gone is skipped.
func ChangeRepository(tx *fsm.Tx, id string, change func(r *catalog.Repository)) {
	if old, ok := tx.Repositories.Get(id); ok {
		r := *old
		change(&r)
		fsm.Put(tx, tx.Repositories, &r)
	}
}
