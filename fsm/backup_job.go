package fsm

import (
	"slices"
	"strings"

	"bcm/fsm/errcode"
	"bcm/fsm/table"
)

// Job is a long operation on stored data or on a server, other than a backup. Each
// kind of job has a payload with the fields that only this kind needs.
type Job struct {
	Meta
	Run
	Kind       JobKind `cbor:"kind"`
	By         string  `cbor:"by,omitempty"`       // author
	Backup     string  `cbor:"backup,omitempty"`   // "" when it is not about a single backup
	Repository string  `cbor:"repository"`         // "" when it is about a server
	Server     string  `cbor:"server,omitempty"`   // id of a SEP sesam server, or of a manager that gets a certificate
	Storage    string  `cbor:"storage,omitempty"`  // id of the storage whose copy it reads; "" means any that is up
	Snapshot   string  `cbor:"snapshot,omitempty"` // of a restore without a backup: its id in the repository; of a launch: the saveset
	Wish       string  `cbor:"wish,omitempty"`     // id of the node that must run it; "" means any
	AssignedAt Time    `cbor:"assigned_at,omitempty"`
	Stats      Stats   `cbor:"stats"`

	// The kinds of jobs. Each is described in a file of its own.
	RestorePayload
	VerifyPayload
	DrillPayload
	PrunePayload
	CopyPayload
	ScrubPayload
	ForgetPayload
	LaunchPayload
	SyncPayload
	CertifyPayload
}

var jobs = table.Define(table.Schema[Job]{
	Name: "jobs",
	Meta: func(j *Job) *Meta { return &j.Meta },
	Indexes: append([]table.Index[Job]{
		table.ByNumber(table.CreatedIndex, func(j *Job) *Time { return &j.CreatedAt }, nil),
		table.ByText("status", func(j *Job) *string { return (*string)(&j.Status) }, nil),
		table.ByText("kind", func(j *Job) *string { return (*string)(&j.Kind) }, nil),
		table.ByText("backup", func(j *Job) *string { return &j.Backup }, func(j *Job) bool { return j.Backup != "" }),
		table.ByText("repository", func(j *Job) *string { return &j.Repository }, func(j *Job) bool { return j.Server == "" }),
		// unfinished jobs by repository
		table.ByText("open", func(j *Job) *string { return &j.Repository }, func(j *Job) bool { return j.Server == "" && !j.Status.Ended() }),
		// the job that holds the lease, by repository
		table.ByText("lease", func(j *Job) *string { return &j.Repository }, func(j *Job) bool { return j.Status.Live() && j.Kind.Maintains() }),
		// active jobs by node
		table.ByText("active", func(j *Job) *string { return &j.Node }, func(j *Job) bool { return j.Status.Live() }),
		// waiting jobs; those that people wait for come first
		table.ByPriority("waiting", func(j *Job) uint8 { return j.Kind.rank() }, func(j *Job, rank uint8) { j.Kind = kindRanked(rank) },
			func(j *Job) *Time { return &j.CreatedAt }, func(j *Job) bool { return j.Status.Waits() && j.Server == "" }),
		// ended jobs, without and with a report
		table.ByNumber("ended", func(j *Job) *Time { return &j.FinishedAt }, func(j *Job) bool { return j.Status.Ended() && j.Report == nil }),
		table.ByNumber("reported", func(j *Job) *Time { return &j.FinishedAt }, func(j *Job) bool { return j.Status.Ended() && j.Report != nil }),
	}, unfinishedJobs()...),
	Texts: func(j *Job, emit func(string)) {
		emit(j.Backup)
		emit(j.Restore.Target)
		emit(j.Error)
	},
	Intern: func(j *Job, p *table.Interner) {
		j.Run.Intern(p)
		p.Text((*string)(&j.Kind), &j.By, &j.Wish, &j.Repository, &j.Storage, (*string)(&j.Restore.Overwrite))
	},
})

// unfinishedJobs returns the indexes of the unfinished jobs of single kinds.
func unfinishedJobs() (all []table.Index[Job]) {
	for _, r := range jobKinds {
		if r.unfinished != "" {
			all = append(all, table.ByText(r.unfinished, r.key, func(j *Job) bool { return j.Kind == r.kind && !j.Status.Ended() }))
		}
	}
	return all
}

func (*Job) define() (schema table.AnySchema, commands []kind) {
	return jobs, []kind{
		command[CreateJob]("job.create", 1, Self, "plan"),
		command[AssignJob]("job.assign", 1, "", "plan"),
		command[StartJob]("job.start", 1, "", "node"),
		command[FinishJob]("job.finish", 1, "", "node"),
		command[InterruptJob]("job.interrupt", 1, "", "node plan"),
		command[CancelJob]("job.cancel", 1, Self, ""),
	}
}

// CreateJob queues a job about a backup, or about a whole repository.
type CreateJob struct {
	ID         string  `cbor:"id"`
	Kind       JobKind `cbor:"kind"`
	Backup     string  `cbor:"backup,omitempty"`
	Repository string  `cbor:"repository,omitempty"` // id or name, instead of a backup
	Storage    string  `cbor:"storage,omitempty"`    // id or name of the storage whose copy to read
	Node       string  `cbor:"node,omitempty"`       // id or name of the node to run on
	Restore    Restore `cbor:"restore"`
	Percent    int     `cbor:"percent,omitempty"`
	Trim       Trim    `cbor:"trim,omitempty"`
	Repair     bool    `cbor:"repair,omitempty"`
	GiveUp     bool    `cbor:"give_up,omitempty"`
	Files      int     `cbor:"files,omitempty"`    // of a drill; 0 means as in the settings
	Snapshot   string  `cbor:"snapshot,omitempty"` // of a restore from a repository instead of a backup
	AsOf       Time    `cbor:"as_of,omitempty"`
}

func (c *CreateJob) auditObject() (noun, ref string) {
	if c.Backup == "" {
		return repositories.Name, c.Repository
	}
	return backups.Name, c.Backup
}

func (c *CreateJob) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Jobs, "job", c.ID); err != nil {
		return "", err
	}
	if err := c.checkKind(); err != nil {
		return "", err
	}
	if err := c.checkRight(tx); err != nil {
		return "", err
	}
	j := &Job{Meta: Meta{ID: c.ID}, Run: Run{Status: Queued}, Kind: c.Kind, By: tx.By, Snapshot: c.Snapshot}
	if err := c.setSubject(tx, j); err != nil {
		return "", err
	}
	if err := tx.checkAccess(tx.GuardsOf(j)...); err != nil {
		return "", err
	}
	if err := c.setPlacement(tx, j); err != nil {
		return "", err
	}
	if err := j.payload().prepare(tx, c, j); err != nil {
		return "", err
	}
	put(tx, tx.Jobs, j)
	return j.ID, nil
}

// checkKind returns an error for unknown kinds, and for those that only the cluster itself
// creates, such as when a backup is deleted or a server needs a change.
func (c *CreateJob) checkKind() error {
	var asked []string
	for _, r := range jobKinds {
		if r.right != "" && (r.single || r.whole) {
			asked = append(asked, string(r.kind))
		}
	}
	switch _, known := jobRules[c.Kind]; {
	case !known:
		return errcode.NotOneOf("kind", string(c.Kind), asked)
	case !slices.Contains(asked, string(c.Kind)):
		return invalidField("kind", "only the cluster itself creates a %s; you can ask for %s", c.Kind, strings.Join(asked, ", "))
	}
	return nil
}

// checkRight returns an error when the author lacks the right for the kind of job.
func (c *CreateJob) checkRight(tx *Tx) error {
	if by := tx.user(); by != nil {
		object := "" // it is about a server
		switch {
		case c.Backup != "":
			object = "backup " + c.Backup
		case c.Repository != "":
			object = "repository " + c.Repository
		}
		if c.Snapshot != "" { // it may be of any client
			if err := tx.Access(by).Need(DataWrite, object); err != nil {
				return err
			}
		}
		return tx.Access(by).Need(jobRules[c.Kind].right, object)
	}
	return nil
}

// setSubject finds the backup or repository that the job is about, and hands the other fields
// of the command to the payloads.
func (c *CreateJob) setSubject(tx *Tx, j *Job) error {
	rule := jobRules[c.Kind]
	switch {
	case (c.Backup == "") == (c.Repository == ""):
		return invalidField("backup", "a job is about a backup or a repository")
	case c.Backup != "" && !rule.single:
		return invalidField("backup", "a %s is about a whole repository", c.Kind)
	case c.Repository != "" && !rule.whole:
		return invalidField("repository", "a %s is about one backup", c.Kind)
	}
	for _, p := range j.payloads() {
		if err := p.request(tx, c); err != nil {
			return err
		}
	}
	if c.Backup != "" {
		b, ok := tx.Backups.Get(c.Backup)
		if !ok {
			return notFound("backup", c.Backup)
		}
		if b.Snapshot == "" || b.Status == Deleted {
			return Errorf(Conflict, "backup %s is %s: there is nothing stored to %s", b.ID, b.Status, c.Kind)
		}
		j.Backup, j.Repository = b.ID, b.Repository
		return nil
	}
	r, ok := tx.Repositories.Find(c.Repository)
	if !ok {
		return notFound("repository", c.Repository)
	}
	if !r.Filled {
		return Errorf(Conflict, "repository %s is empty: there is nothing stored to %s", r.Name, c.Kind)
	}
	j.Repository = r.ID
	return nil
}

// setPlacement finds the node that the job should run on, and the storage that it should
// read.
func (c *CreateJob) setPlacement(tx *Tx, j *Job) error {
	rule := jobRules[c.Kind]
	if c.Node != "" {
		n, ok := tx.Nodes.Find(c.Node)
		if !ok || !n.Has(n.As(rule.role)) {
			return invalidField("node", "no %s %q", rule.role, c.Node)
		}
		if err := tx.checkJobNode(c.Kind, j.Repository, n); err != nil {
			return err
		}
		j.Wish = n.ID
	} else if rule.named {
		return invalidField("node", "name the %s that should run the %s", rule.role, c.Kind)
	}
	if c.Storage != "" {
		n, ok := tx.Nodes.Find(c.Storage)
		if !ok || !n.Has(RoleStorage) {
			return invalidField("storage", "no storage %q", c.Storage)
		}
		j.Storage = n.ID
	}
	return nil
}

// good reports whether the job has done its work.
func (j *Job) good() bool { return j.Status == Succeeded || j.Status == Warning }

func (tx *Tx) changeJob(id string, do func(j *Job) error) (string, error) {
	old, ok := tx.Jobs.Get(id)
	if !ok {
		return "", notFound("job", id)
	}
	j := *old
	tx.about("jobs", id, string(j.Kind))
	if err := tx.checkAccess(tx.GuardsOf(old)...); err != nil {
		return "", err
	}
	if err := do(&j); err != nil {
		return "", err
	}
	put(tx, tx.Jobs, &j)
	return id, nil
}

// AssignJob assigns a queued or interrupted job to a node.
type AssignJob struct {
	ID      string `cbor:"id"`
	From    Status `cbor:"from"`
	Attempt int32  `cbor:"attempt"`
	Node    string `cbor:"node"`
}

func (c *AssignJob) apply(tx *Tx) (string, error) {
	return tx.changeJob(c.ID, func(j *Job) error {
		if j.Kind.Maintains() {
			for other := range tx.Jobs.By("lease", j.Repository) {
				return Errorf(Conflict, "%s %s maintains the repository at this time", other.Kind, other.ID)
			}
		}
		if n, ok := tx.Nodes.Get(c.Node); ok {
			if err := tx.checkJobNode(j.Kind, j.Repository, n); err != nil {
				return err
			}
		}
		j.AssignedAt = tx.At
		return tx.assign(&j.Run, c.From, c.Attempt, c.Node)
	})
}

// StartJob reports that a node has begun an attempt.
type StartJob struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
}

func (c *StartJob) apply(tx *Tx) (string, error) {
	return tx.changeJob(c.ID, func(j *Job) error { return j.Start(tx.node(), c.Attempt, tx.At) })
}

// FinishJob reports how an attempt ended.
type FinishJob struct {
	ID      string  `cbor:"id"`
	Attempt int32   `cbor:"attempt"`
	Outcome Outcome `cbor:"outcome"`
}

func (c *FinishJob) apply(tx *Tx) (string, error) {
	return tx.changeJob(c.ID, func(j *Job) error {
		if again, err := tx.finish(&j.Run, c.Attempt, &c.Outcome); again || err != nil {
			return err
		}
		j.Stats = c.Outcome.Stats
		tx.warn(j.ID, c.Outcome.Warnings)
		tx.listWarnings(j.ID, c.Outcome.AllWarnings)
		tx.detail = string(j.Status)
		j.payload().record(tx, j, &c.Outcome)
		return nil
	})
}

// InterruptJob gives up an attempt.
type InterruptJob struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
	Reason  string `cbor:"reason"`
}

func (c *InterruptJob) apply(tx *Tx) (string, error) {
	return tx.changeJob(c.ID, func(j *Job) error {
		tx.detail = c.Reason
		most := int32(MaxAttempts)
		if jobRules[j.Kind].once {
			most = 1
		}
		if err := tx.interrupt(&j.Run, c.Attempt, most, c.Reason); err != nil {
			return err
		}
		if j.Status.Ended() {
			j.payload().record(tx, j, &Outcome{})
		}
		return nil
	})
}

// CancelJob cancels a job that has not ended. It needs the same right as the job.
type CancelJob struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *CancelJob) apply(tx *Tx) (string, error) {
	return tx.changeJob(c.ID, func(j *Job) error {
		if why := j.payload().uncancellable(j); why != "" {
			return Errorf(Conflict, "%s", why)
		}
		again := CreateJob{Kind: j.Kind, Backup: j.Backup, Repository: j.Repository, Snapshot: j.Snapshot}
		if err := again.checkRight(tx); err != nil {
			return err
		}
		if err := checkUnchanged(&j.Meta, c.IfIndex); err != nil {
			return err
		}
		if err := j.CancelAt(tx.At); err != nil {
			return err
		}
		if j.Status.Ended() {
			j.payload().record(tx, j, &Outcome{})
		}
		return nil
	})
}
