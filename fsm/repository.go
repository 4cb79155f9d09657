package fsm

import "bcm/fsm/table"

// Repository is one namespace on storage nodes, with one encryption password. All data in
// it is deduplicated together. A row with a parent is a further volume.
type Repository struct {
	table.Meta        // ID is the namespace
	Name       string `cbor:"name"`
	Password   []byte `cbor:"password"`        // sealed under "repository/ID"
	Quota      int64  `cbor:"quota,omitempty"` // bytes on each storage; 0 means no limit
	// ids of the nodes that keep the data: the primary, which is written to, then those with copies
	Storages []string `cbor:"storages,omitempty"`
	HasData  bool     `cbor:"filled,omitempty"` // a backup has written to it, or may do so now

	ForgottenAt table.Time `cbor:"forgotten_at,omitempty"` // when a snapshot was last removed
	PrunedAt    table.Time `cbor:"pruned_at,omitempty"`    // when unused data was last removed
	VerifiedAt  table.Time `cbor:"verified_at,omitempty"`  // when all of it was last verified without damage

	// DividedAt is later than PrunedAt if a divided backup has stored a part since then.
	DividedAt table.Time `cbor:"divided_at,omitempty" since:"7"`

	Parent       string   `cbor:"parent,omitempty" since:"8"`         // of a further volume: id of its repository
	Volumes      []string `cbor:"volumes,omitempty" since:"8"`        // ids of the further volumes, the oldest first
	NoAutoExtend bool     `cbor:"no_auto_extend,omitempty" since:"8"` // only users add volumes

	FullAt       table.Time `cbor:"full_at,omitempty" since:"8"`        // when its primary storage last refused data
	VolumeLostAt table.Time `cbor:"volume_lost_at,omitempty" since:"8"` // when data may have been lost, or come back

	// LostAt is when a storage was last removed, emptied or rolled back with data that no copy had. A
	// verification of all backups clears it. The data was written after LostFrom and until LostTo.
	LostAt   table.Time `cbor:"lost_at,omitempty" since:"9"`
	LostFrom table.Time `cbor:"lost_from,omitempty" since:"9"`
	LostTo   table.Time `cbor:"lost_to,omitempty" since:"9"`

	// Key is the repository's key file, which its password encrypts. It is empty until a node reports it.
	Key       []byte     `cbor:"key,omitempty" since:"9"`
	KeyFaults []KeyFault `cbor:"key_faults,omitempty" since:"9"`

	Repair *Repair `cbor:"repair,omitempty" since:"14"`
	Moves  []Move  `cbor:"moves,omitempty" since:"14"` // one after the other

	// Stripes has the ids of the volumes that share the new data. Without any, the newest gets it.
	Stripes   []string   `cbor:"stripes,omitempty" since:"14"`
	StripedAt table.Time `cbor:"striped_at,omitempty" since:"14"` // when they last changed
}

// Primary returns the id of the storage to which the repository is written, "" if it has none.
func (r *Repository) Primary() string {
	if len(r.Storages) == 0 {
		return ""
	}

	return r.Storages[0]
}

// AddLostTime widens the time whose data is lost. It does nothing if to is 0.
func (r *Repository) AddLostTime(from, to table.Time) {
	if to != 0 && (r.LostTo == 0 || from < r.LostFrom) {
		r.LostFrom = from
	}
	r.LostTo = max(r.LostTo, to)
}

// AwaitsVerification reports whether data may have been lost, or come back, since the last successful
// verification.
func (r *Repository) AwaitsVerification() bool {
	return r.VolumeLostAt != 0 && r.VerifiedAt <= r.VolumeLostAt
}

// RepositorySchema describes the table and its indexes.
var RepositorySchema = table.Define(table.Schema[Repository]{
	Name:  "repositories",
	Meta:  func(r *Repository) *table.Meta { return &r.Meta },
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
		// further volumes by storage, and the repositories that have some
		table.ByEach("volume", func(r *Repository, emit func(string)) {
			if r.Parent != "" {
				for _, s := range r.Storages {
					emit(s)
				}
			}
		}),
		table.ByText("unverified", func(r *Repository) *string { return &r.Name }, (*Repository).AwaitsVerification),
		table.ByText("repairing", func(r *Repository) *string { return &r.Name }, func(r *Repository) bool {
			return r.Repair.IsRunning()
		}),
		table.ByText("moving", func(r *Repository) *string { return &r.Name }, func(r *Repository) bool {
			return len(r.Moves) > 0
		}),
		table.ByText("extended", func(r *Repository) *string { return &r.Name }, func(r *Repository) bool {
			return len(r.Volumes) > 0
		}),
	},
})

// NewTable returns an empty table for these rows.
func (*Repository) NewTable() table.Any { return table.New(RepositorySchema) }

// NewRepository describes a new repository.
type NewRepository struct {
	ID       string `cbor:"id"`
	Password []byte `cbor:"password"` // sealed
	Quota    int64  `cbor:"quota,omitempty"`
}

// RepositoryCopy is the data that one storage has of a repository, as reported by the jobs that
// ran there. The primary storage has a row, too. It records when the data last changed, and
// the copies are compared with that.
type RepositoryCopy struct {
	table.Meta        // ID is made by [RepositoryCopyID]
	Repository string `cbor:"repository"`
	Storage    string `cbor:"storage"`

	ChangedAt table.Time `cbor:"changed_at,omitempty"` // primary: when a run last changed the data
	AsOf      table.Time `cbor:"as_of,omitempty"`      // copy: it has everything that was stored by then

	Comparison
	// Verification is the id of the last verification of the primary that began after Pruned was found.
	Verification string `cbor:"verification,omitempty" since:"14"`

	Lost int64 `cbor:"lost,omitempty"` // blobs that it had and can no longer read
	// LossFoundAt is when that number last grew.
	LossFoundAt table.Time `cbor:"loss_found_at,omitempty" since:"13"`
	// blobs whose content differs from the source; they are kept as they are
	DifferingBlobs int64 `cbor:"differ,omitempty"`
	Extra          int64 `cbor:"extra,omitempty"` // blobs that the source no longer has

	ScrubbedAt table.Time `cbor:"scrubbed_at,omitempty"`     // when a scrub last read all of it
	Suspect    bool       `cbor:"suspect,omitempty"`         // a reader has found damage since then
	Failures   int32      `cbor:"failures,omitempty"`        // failed jobs here since the last successful one
	TriedAt    table.Time `cbor:"tried_at,omitempty"`        // end of the last job here
	Error      string     `cbor:"error,omitempty"`           // why it failed
	Full       bool       `cbor:"full,omitempty" since:"15"` // its last update or healing has found no room

	// The evidence for the gate. Check is the id of the last check that began while this copy was the primary.
	Check    string   `cbor:"check,omitempty" since:"16"`
	LastRead FullRead `cbor:"last_read,omitzero" since:"16"`

	// Only of a primary that was rolled back to an older image:
	RefillFrom string `cbor:"heal,omitempty" since:"2"` // id of the storage from which it gets the missing data

	// Only older versions need the remaining fields; see copy_legacy.go.

	PrunedAt  table.Time `cbor:"pruned_at,omitempty"`  // primary: the end of the last prune without a list
	TrimmedAt table.Time `cbor:"trimmed_at,omitempty"` // secondary: when it last followed them
	// Untrimmed counts the blobs that it has kept then, because the source may have lost them.
	Untrimmed int64 `cbor:"untrimmed,omitempty" since:"11"`

	// The size after the last job, for storages that don't report it.
	Blobs int64 `cbor:"blobs,omitempty"`
	Bytes int64 `cbor:"bytes,omitempty"`

	// Like [Repository.LostFrom], after a rollback of the primary.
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
