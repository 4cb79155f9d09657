package fsm

import "bcm/fsm/table"

// RepositoryDescription has what a state needs to use a repository that it doesn't know. Each backup stores it
// beside the repository, encrypted with the cluster key.
type RepositoryDescription struct {
	Name       string   `cbor:"name,omitempty"`
	Password   []byte   `cbor:"password,omitempty"` // sealed, as in the state
	Quota      int64    `cbor:"quota,omitempty"`
	Clients    []string `cbor:"clients,omitempty"`    // names of the first clients that write to it
	Copies     int      `cbor:"copies,omitempty"`     // the number that they want
	Restricted bool     `cbor:"restricted,omitempty"` // an access list protects data in it
}

// DescriptionContext returns the context for which the description of a repository is sealed.
func DescriptionContext(repository string) string { return "description/" + repository }

// AdoptionObstacle says why the cluster can't open a repository that a storage has.
type AdoptionObstacle string

// The obstacles.
const (
	UndescribedRepository AdoptionObstacle = "undescribed" // no storage has a description
	ForeignRepository     AdoptionObstacle = "foreign"     // the cluster key opens none of its descriptions
)

// FoundRepository is a repository whose data the state did not expect on a storage, usually because
// the state is older than the repository. Its rows of [RepositoryUsage] say where the data is. The row stays
// when the repository is adopted, and is also the record of one that a user has removed.
type FoundRepository struct {
	table.Meta                        // ID is the namespace of the first volume
	Description RepositoryDescription `cbor:"description,omitzero"` // zero until the leader has read it
	Obstacle    AdoptionObstacle      `cbor:"obstacle,omitempty"`
	Volumes     []string              `cbor:"volumes,omitempty"` // ids of the further volumes, the oldest first

	AdoptedAt table.Time `cbor:"adopted_at,omitempty"`
	RemovedAt table.Time `cbor:"removed_at,omitempty"` // if set, only a user adopts it
}

// IsDescribed reports whether the cluster has the password of the repository.
func (f *FoundRepository) IsDescribed() bool { return len(f.Description.Password) > 0 }

// Namespaces returns the ids of all volumes.
func (f *FoundRepository) Namespaces() []string { return append([]string{f.ID}, f.Volumes...) }

// Label returns the name of the repository if it is known, otherwise its id.
func (f *FoundRepository) Label() string {
	if f.Description.Name == "" {
		return f.ID
	}
	return f.Description.Name
}

// FoundRepositorySchema describes the table and its indexes.
var FoundRepositorySchema = table.Define(table.Schema[FoundRepository]{
	Name:  "found_repositories",
	Meta:  func(f *FoundRepository) *table.Meta { return &f.Meta },
	Since: 9,
	Indexes: []table.Index[FoundRepository]{
		// repositories that are not adopted, by their described name
		table.ByText("unknown", func(f *FoundRepository) *string { return &f.Description.Name },
			func(f *FoundRepository) bool { return f.AdoptedAt == 0 }),
	},
})

// NewTable returns an empty table for these rows.
func (*FoundRepository) NewTable() table.Any { return table.New(FoundRepositorySchema) }
