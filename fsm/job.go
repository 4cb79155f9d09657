package fsm

import "bcm/fsm/table"

// Job is a long operation on stored data or on a server, other than a backup. Each
// kind of job has a payload with the fields that only this kind needs.
type Job struct {
	table.Meta
	Run
	Kind       JobKind `cbor:"kind"`
	By         string  `cbor:"by,omitempty"`     // author
	Backup     string  `cbor:"backup,omitempty"` // "" when it is not about a single backup
	Repository string  `cbor:"repository"`       // "" when it is about a server
	// id of a SEP sesam server, or of a manager that gets a certificate
	Server string `cbor:"server,omitempty"`
	// id of the storage whose copy it reads; "" means any that is up
	Storage string `cbor:"storage,omitempty"`
	// of a restore without a backup: its id in the repository; of a launch: the saveset
	Snapshot      string     `cbor:"snapshot,omitempty"`
	RequestedNode string     `cbor:"wish,omitempty"` // id of the node that must run it; "" means any
	AssignedAt    table.Time `cbor:"assigned_at,omitempty"`
	Stats         Stats      `cbor:"stats"`
	// of a restore or a verification: how many nodes may work on it at once
	Readers Readers `cbor:"readers,omitempty" since:"7"`

	// Each payload has the fields of one kind of job. The encoding of a job doesn't show which
	// payload a field belongs to.
	RestorePayload
	VerifyPayload
	DrillPayload
	PrunePayload
	ForgetPayload
	CopyPayload
	ScrubPayload
	LaunchPayload
	SyncPayload
	CertifyPayload
	ChangePayload
}

// JobSchema describes the table and its indexes.
var JobSchema = table.Define(table.Schema[Job]{
	Name: "jobs",
	Meta: func(j *Job) *table.Meta { return &j.Meta },
	Indexes: append([]table.Index[Job]{
		table.ByNumber(table.CreatedIndex, func(j *Job) *table.Time { return &j.CreatedAt }, nil),
		table.ByText("status", func(j *Job) *string { return (*string)(&j.Status) }, nil),
		table.ByText("kind", func(j *Job) *string { return (*string)(&j.Kind) }, nil),
		table.ByText("backup", func(j *Job) *string { return &j.Backup }, func(j *Job) bool { return j.Backup != "" }),
		table.ByText("repository", func(j *Job) *string { return &j.Repository }, func(j *Job) bool {
			return j.Server == ""
		}),
		// unfinished jobs by repository
		table.ByText("open", func(j *Job) *string { return &j.Repository }, func(j *Job) bool {
			return j.Server == "" && !j.Status.Ended()
		}),
		// the job that holds the lease, by repository
		table.ByText("lease", func(j *Job) *string { return &j.Repository }, func(j *Job) bool {
			return j.Status.Live() && j.Kind.NeedsLease()
		}),
		table.ByText("failed read", func(j *Job) *string { return &j.Repository }, (*Job).IsFailedRead),
		// restores by the ids of their undo backups
		table.ByEach("undo", func(j *Job, emit func(string)) {
			for _, id := range j.UndoBackups {
				emit(id)
			}
		}),
		// active jobs by node
		table.ByText("active", func(j *Job) *string { return &j.Node }, func(j *Job) bool { return j.Status.Live() }),
		// waiting jobs; those that people wait for come first
		table.ByPriority(
			"waiting",
			func(j *Job) uint8 { return j.Kind.rank() },
			func(j *Job, rank uint8) { j.Kind = kindWithRank(rank) },
			func(j *Job) *table.Time { return &j.CreatedAt },
			func(j *Job) bool { return j.Status.Waits() && j.Server == "" },
		),
		// ended jobs, without and with a report
		table.ByNumber("ended", func(j *Job) *table.Time { return &j.FinishedAt }, func(j *Job) bool {
			return j.Status.Ended() && j.Report == nil
		}),
		table.ByNumber("reported", func(j *Job) *table.Time { return &j.FinishedAt }, func(j *Job) bool {
			return j.Status.Ended() && j.Report != nil
		}),
	}, unfinishedJobIndexes()...),
	IDs: func(j *Job, emit func(string)) { emit(j.Backup) },
	Texts: func(j *Job, emit func(string)) {
		emit(j.Restore.Target)
		emit(j.Error)
	},
	Intern: func(j *Job, p *table.Interner) {
		j.Run.Intern(p)
		p.Text((*string)(&j.Kind), &j.By, &j.RequestedNode, &j.Repository, &j.Storage, (*string)(&j.Restore.Overwrite))
	},
})

// unfinishedJobIndexes returns the indexes that each hold the unfinished jobs of one kind.
func unfinishedJobIndexes() (all []table.Index[Job]) {
	for _, r := range JobKinds {
		if r.unfinishedIndex != "" {
			all = append(all, table.ByText(r.unfinishedIndex, r.indexKey, func(j *Job) bool {
				return j.Kind == r.Kind && !j.Status.Ended()
			}))
		}
	}

	return all
}

// NewTable returns an empty table for these rows.
func (*Job) NewTable() table.Any { return table.New(JobSchema) }
