package catalogcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/errcode"
)

var suspectCommands = []fsm.CommandKind{
	fsm.DefineCommand[SuspectCopy]("repository.suspect", 9, "", "system"),
}

// SuspectCopy records that a manager has read damaged data from a storage, which then scrubs its copy.
type SuspectCopy struct {
	ID      string `cbor:"id"` // of the repository or volume
	Storage string `cbor:"storage"`
}

// Apply implements [fsm.Command].
func (c *SuspectCopy) Apply(tx *fsm.Tx) (string, error) {
	r, ok := tx.Repositories.Get(c.ID)
	if !ok {
		return "", errcode.Missing("repository", c.ID)
	}
	if !slices.Contains(r.Storages, c.Storage) {
		return "", fsm.Errorf(fsm.Conflict, "repository %s is not on %s", r.Name, tx.NodeName(c.Storage))
	}

	tx.SetObject(tx.Repositories.Name(), r.ID, r.Name)
	tx.Detail = "a download has found damaged data on " + tx.NodeName(c.Storage)
	ChangeRepositoryCopy(tx, r.ID, c.Storage, func(c *catalog.RepositoryCopy) { c.Suspect = true })

	return r.ID, nil
}
