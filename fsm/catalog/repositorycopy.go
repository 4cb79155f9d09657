package catalog

import "bcm/fsm/table"

// RepositoryCopy is the data that one storage has of a repository, as reported by the jobs that
// ran there. The primary storage has a row, too. It records when the data last changed, and
// the copies are compared with that.
type RepositoryCopy struct {
	table.Meta        // ID is made by [RepositoryCopyID]
	Repository string `cbor:"repository"`
	Storage    string `cbor:"storage"`

	ChangedAt table.Time `cbor:"changed_at,omitempty"` // primary: when a run last changed the data
	PrunedAt  table.Time `cbor:"pruned_at,omitempty"`  // primary: when it was last pruned successfully
	AsOf      table.Time `cbor:"as_of,omitempty"`      // copy: it has everything that was stored by then
	TrimmedAt table.Time `cbor:"trimmed_at,omitempty"` // copy: everything that was pruned by then is deleted here, too

	Blobs int64 `cbor:"blobs,omitempty"`
	Bytes int64 `cbor:"bytes,omitempty"`
	Lost  int64 `cbor:"lost,omitempty"` // blobs that it had and can no longer read
	// blobs whose content differs from the source; they are kept as they are
	DifferingBlobs int64 `cbor:"differ,omitempty"`
	Extra          int64 `cbor:"extra,omitempty"` // blobs that the source no longer has

	ScrubbedAt table.Time `cbor:"scrubbed_at,omitempty"` // when a scrub last read all of it
	Suspect    bool       `cbor:"suspect,omitempty"`     // a reader has found damage since then
	Failures   int32      `cbor:"failures,omitempty"`    // failed jobs here since the last successful one
	TriedAt    table.Time `cbor:"tried_at,omitempty"`    // end of the last job here
	Error      string     `cbor:"error,omitempty"`       // why it failed

	// Only of a primary that was rolled back to an older image:
	RefillFrom string `cbor:"heal,omitempty" since:"2"` // id of the storage from which it gets the missing data
	// No storage has the data that was written after LostFrom and until LostTo.
	LostFrom table.Time `cbor:"lost_from,omitempty" since:"2"`
	LostTo   table.Time `cbor:"lost_to,omitempty" since:"2"`
}

// RepositoryCopyID returns the id of the row for a repository on a storage.
func RepositoryCopyID(repository, storage string) string { return repository + "/" + storage }

// RepositoryCopySchema describes the table and its indexes.
var RepositoryCopySchema = table.Define(table.Schema[RepositoryCopy]{
	Name: "holdings",
	Meta: func(c *RepositoryCopy) *table.Meta { return &c.Meta },
	Indexes: []table.Index[RepositoryCopy]{
		table.ByText("repository", func(c *RepositoryCopy) *string { return &c.Repository }, nil),
		table.ByText("storage", func(c *RepositoryCopy) *string { return &c.Storage }, nil),
		// rows with lost blobs
		table.ByText("lost", func(c *RepositoryCopy) *string { return &c.Repository }, func(c *RepositoryCopy) bool {
			return c.Lost > 0
		}),
	},
	Intern: func(c *RepositoryCopy, p *table.Interner) { p.Text(&c.Repository, &c.Storage) },
})

// NewTable returns an empty table for these rows.
func (*RepositoryCopy) NewTable() table.Any { return table.New(RepositoryCopySchema) }
