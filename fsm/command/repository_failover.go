package command

import (
	"slices"

	"bcm/fsm"
)

// FailOver gives the clients of a repository a new one, because a primary storage has failed and no copy can
// replace it. Clients that shared the repository share the new one.
type FailOver struct {
	Repository string            `cbor:"repository"`
	Storage    string            `cbor:"storage"` // id of the failed primary of some volume
	Next       fsm.NewRepository `cbor:"next"`
}

// Apply refuses if the storage is back, or if the clients have left the repository already.
func (c *FailOver) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Repositories, "repository", c.Repository, 0)
	if err != nil {
		return "", err
	}

	n, known := tx.StorageNode(c.Storage)
	isPrimary := slices.ContainsFunc(withVolumes(tx, old.ID), func(volume *fsm.Repository) bool {
		return volume.Primary() == c.Storage
	})
	if !known || n.TakesData() || !isPrimary || tx.CountWriters(old.ID) == 0 {
		return "", fsm.Errorf(fsm.Conflict, "backups to repository %s no longer wait for storage %s",
			old.Ref(), tx.NodeName(c.Storage))
	}

	formerName := renameAsFormer(tx, old)
	if err := createSuccessor(tx, old, c.Next, old.Name); err != nil {
		return "", err
	}

	for _, row := range slices.Collect(tx.Clients.By("repository", old.ID)) {
		if client := *row; client.Repository == old.ID {
			leaveRepository(tx, &client, old, c.Next.ID)
			fsm.Put(tx, tx.Clients, &client)
		}
	}

	tx.SetObject(fsm.RepositorySchema.Name, c.Next.ID, old.Name)
	tx.Detail = "new repository, because storage " + n.Name + " has failed; the earlier backups stay in " + formerName

	return c.Next.ID, nil
}
