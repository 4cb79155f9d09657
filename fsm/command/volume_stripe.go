package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// SetStripes sets the volumes that share the new data of a repository, also that of running backups.
type SetStripes struct {
	ID      string   `cbor:"id"`
	IfIndex uint64   `cbor:"if_index"`
	Stripes []string `cbor:"stripes,omitempty"` // ids of volumes; none for the newest alone
	Add     []string `cbor:"add,omitempty"`     // storages of a new volume that is a stripe too
}

// Apply implements [fsm.Command].
func (c *SetStripes) Apply(tx *fsm.Tx) (string, error) {
	r, err := fsm.FindEditable(tx, tx.Repositories, "repository", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	stripes := slices.Clone(c.Stripes)
	for _, id := range stripes {
		if id != r.ID && !slices.Contains(r.Volumes, id) {
			return "", fsm.MissingObject("volume", id)
		}
	}

	tx.SetObject(fsm.RepositorySchema.Name, r.ID, r.Name)
	if len(c.Add) > 0 {
		if err := cmp.Or(fsm.CheckExtensible(tx.Tables, r), checkVolumeStorages(tx.Tables, r, c.Add)); err != nil {
			return "", err
		}

		id := fsm.NewVolumeID(tx.Tables, r, tx.At)
		addVolume(tx, r, id, c.Add)
		stripes = append(stripes, id)
	}

	setStripes(tx, r.ID, stripes)
	tx.Detail = "new data goes to " + fsm.Plural(max(len(stripes), 1), "volume")
	return r.ID, nil
}

func setStripes(tx *fsm.Tx, repository string, stripes []string) {
	changeRepository(tx, repository, func(r *fsm.Repository) { r.Stripes, r.StripedAt = stripes, tx.At })
}

// checkStripes refuses more stripes than before if there are too few storages for them.
func checkStripes(tx *fsm.Tx, c *fsm.Client) error {
	if c.Stripes < 0 || c.Stripes > fsm.MaxStripes {
		return fsm.InvalidField("stripes", "must be between 1 and %d", fsm.MaxStripes)
	}

	old, exists := tx.Clients.Get(c.ID)
	if c.Stripes < 2 || exists && c.Stripes <= old.Stripes {
		return nil
	}

	found := tx.CountStripeStorages(c)
	if found >= c.Stripes {
		return nil
	}

	advice := "add storages, or choose fewer stripes"
	if tx.Buckets.Len() > 0 {
		advice += "; buckets count only if the client's placement allows no disk"
	}
	return fsm.InvalidField("stripes", "%d stripes need as many storages, but client %s can use only %d; %s",
		c.Stripes, c.Ref(), found, advice)
}
