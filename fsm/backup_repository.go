package fsm

import (
	"bcm/fsm/check"
	"bcm/fsm/table"
)

// Repository is one namespace on storage nodes, with one encryption password. All data in
// it is deduplicated together.
type Repository struct {
	Meta              // ID is the namespace
	Name     string   `cbor:"name"`
	Password []byte   `cbor:"password"`           // sealed under "repository/ID"
	Quota    int64    `cbor:"quota,omitempty"`    // bytes on each storage; 0 means no limit
	Storages []string `cbor:"storages,omitempty"` // ids of the nodes that keep the data: the primary, which is written to, then those with copies
	Filled   bool     `cbor:"filled,omitempty"`   // a backup has begun to write into it, so its primary storage stays

	ForgottenAt Time `cbor:"forgotten_at,omitempty"` // when a snapshot was last removed
	PrunedAt    Time `cbor:"pruned_at,omitempty"`    // when unused data was last removed
	VerifiedAt  Time `cbor:"verified_at,omitempty"`  // when all of it was last verified without damage
}

var repositories = table.Define(table.Schema[Repository]{
	Name:  "repositories",
	Meta:  func(r *Repository) *Meta { return &r.Meta },
	Label: func(r *Repository) *string { return &r.Name },
	Indexes: []table.Index[Repository]{
		table.ByLabel(func(r *Repository) *string { return &r.Name }),
		table.ByEach("storage", func(r *Repository, emit func(string)) {
			for _, s := range r.Storages {
				emit(s)
			}
		}),
		// repositories whose quota the storages have to know
		table.ByEach("limited", func(r *Repository, emit func(string)) {
			if r.Quota > 0 {
				for _, s := range r.Storages {
					emit(s)
				}
			}
		}),
	},
})

func (*Repository) define() (schema table.AnySchema, commands []kind) {
	return repositories, []kind{
		command[UpdateRepository]("repository.update", 1, DataWrite, ""),
	}
}

// NewRepository describes a new repository.
type NewRepository struct {
	ID       string `cbor:"id"`
	Password []byte `cbor:"password"` // sealed
	Quota    int64  `cbor:"quota,omitempty"`
}

// create creates a repository with the name of its client.
func (n *NewRepository) create(tx *Tx, name string) error {
	if err := checkNewID(tx.Repositories, "repository", n.ID); err != nil {
		return err
	}
	if len(n.Password) == 0 {
		return invalidField("password", "a repository needs one")
	}
	if n.Quota < 0 {
		return invalidField("quota", "must not be negative")
	}
	if err := checkNameFree(tx.Repositories, "repository", n.ID, name); err != nil {
		name = check.Truncate(name, check.MaxName-len(n.ID)-1) + "-" + n.ID // a former client of that name has left its repository
	}
	put(tx, tx.Repositories, &Repository{Meta: Meta{ID: n.ID}, Name: name, Password: n.Password, Quota: n.Quota})
	return nil
}

// UpdateRepository changes a repository.
type UpdateRepository struct {
	ID      string      `cbor:"id"`
	IfIndex uint64      `cbor:"if_index,omitempty"`
	Quota   Opt[int64]  `cbor:"quota,omitempty"`
	Name    Opt[string] `cbor:"name,omitempty"`
}

func (c *UpdateRepository) apply(tx *Tx) (string, error) {
	old, err := editable(tx, tx.Repositories, "repository", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	n := *old
	set(&n.Quota, c.Quota)
	set(&n.Name, c.Name)
	if n.Quota < 0 {
		return "", invalidField("quota", "must not be negative")
	}
	if err := check.Name(n.Name); err != nil {
		return "", err
	}
	if err := checkNameFree(tx.Repositories, "repository", n.ID, n.Name); err != nil {
		return "", err
	}
	put(tx, tx.Repositories, &n)
	return n.ID, nil
}

// changeRepository applies do to a copy of a repository and stores the copy. A repository
// that is gone is skipped.
func (tx *Tx) changeRepository(id string, do func(r *Repository)) {
	if old, ok := tx.Repositories.Get(id); ok {
		r := *old
		do(&r)
		put(tx, tx.Repositories, &r)
	}
}
