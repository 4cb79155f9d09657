package backupapi

import (
	"iter"
	"time"

	"bcm/api/health"
	"bcm/api/hiding"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// Job is a long-running operation on a backup, a repository or a server.
type Job struct {
	rest.Meta
	Run

	// restore, verify, drill, forget, prune, copy, scrub, sync, certify, launch or change
	Kind string `json:"kind"`

	// The status; but partial for a restore that has left files with another content as they were, and skipped if it
	// has restored no others
	Result string `json:"result,omitempty"`

	// For launch: name of the task on the SEP sesam server
	Task string `json:"task,omitempty"`

	// Id of the backup; empty for jobs on a whole repository
	Backup string `json:"backup"`

	// Name of the repository
	Repository string `json:"repository"`

	// Name of the client whose data is processed
	Client string `json:"client"`

	// Requester of the job
	By string `json:"by"`

	// For restore: path within the backup; for several paths, their common folder
	Path string `json:"path,omitempty"`

	// For restore: the selected paths, if there are several
	Paths []string `json:"paths,omitempty"`

	// For restore: the target folder
	Target string `json:"target,omitempty"`

	// For restore: whether files return to their original location instead of a target
	Origin bool `json:"origin,omitempty"`

	// For restore: never, always, if-newer, if-encrypted or beside
	Overwrite string `json:"overwrite,omitempty"`

	// For restore: name if owners are matched by name instead of by id
	Owners string `json:"owners,omitempty"`

	// For restore: also remove what was added after the backup
	Exact bool `json:"exact,omitempty"`

	// For restore: patterns of the paths that it leaves alone
	Exclude []string `json:"exclude,omitempty"`

	// For restore: whether it fails before the first change if the target has too little room
	CheckRoom bool `json:"check_room,omitempty"`

	// For restore: only report what would change
	DryRun bool `json:"dry_run,omitempty"`

	// For a finished restore: what changed, or would change
	Changes []model.Change `json:"changes,omitempty"`

	// For restore: what its backup could not read
	BackupLacks string `json:"backup_lacks,omitempty"`

	// For a dry run: a reminder that nothing is written; for a restored database: what to do next
	Note string `json:"note,omitempty"`

	// For drill: number of files to restore
	Files int `json:"files,omitempty"`

	// For a finished drill: the result
	Report *DrillReport `json:"report,omitempty"`

	// For verify: percentage of the data to read
	Percent int `json:"percent,omitempty"`

	// For restore and verify: readers that were requested; absent for one reader
	Readers *model.Readers `json:"readers,omitempty"`

	// For sync and certify: name of the SEP sesam server, or for certify of a manager
	Server string `json:"server,omitempty"`

	// Name of the storage whose copy is read
	Storage string `json:"storage,omitempty"`

	// Name of the node that must run the job
	Wanted string `json:"wanted_node,omitempty"`

	// For a restore from a repository instead of a backup: the snapshot
	Snapshot string `json:"snapshot,omitempty"`

	// For restore: read the repository as it was at this time
	AsOf *time.Time `json:"as_of,omitempty"`

	// For copy: delete blobs that the source has pruned: bounded (unless suspiciously many) or all;
	// otherwise keep them
	Trim string `json:"trim,omitempty"`

	// For copy: restore blobs that the storage has lost
	Repair bool `json:"repair,omitempty"`

	// For scrub: no longer count lost blobs as missing
	GiveUp bool `json:"give_up,omitempty"`

	// For scrub: read all data of a bucket instead of a sample
	Full bool `json:"full,omitempty"`

	// For verify: ids of the backups that cannot be restored completely
	Damaged []string `json:"damaged_backups,omitempty"`

	UndoFields
	model.WorkloadTarget
}

func jobTable(v *fsm.View) table.Table[fsm.Job] { return v.Jobs }
func jobMeta(j *fsm.Job) *table.Meta            { return &j.Meta }

// ShowJob converts a job to its JSON type, without regard to access lists.
func ShowJob(a *rest.API, v *fsm.View, j *fsm.Job) Job {
	out := Job{
		Meta:       rest.MetaOf(&j.Meta),
		Run:        showRun(a, v, j.ID, model.ForeignRunOf(j), j.Stats),
		Kind:       string(j.Kind),
		Result:     j.Result(),
		Backup:     j.Backup,
		Repository: model.RepositoryName(v, j.Repository),
		By:         j.By,
		Percent:    j.Percent,
		Files:      j.Files,
		Report:     showReport(v, j.Report),
		Snapshot:   j.Snapshot,
		AsOf:       model.TimeOrNil(j.AsOf),
		Trim:       string(j.Trim),
		Repair:     j.Repair,
		GiveUp:     j.GiveUp,
		Full:       j.Full,
	}
	if j.Status.Waits() && out.WaitsFor == nil {
		out.WaitsFor = showWait(v, placement.JobWait(v, j))
	}
	if j.Kind == fsm.RestoreJob {
		out.showRestore(v, j)
	}
	if j.Readers.Limit() > 1 {
		out.Readers = new(model.ShowReaders(j.Readers))
	}
	if b, ok := v.Backups.Get(j.Backup); ok {
		out.Client = model.ClientName(v, b.Client)
	}
	if j.Server != "" {
		out.Server = model.NodeName(v, j.Server)
	}
	if j.Launch != nil {
		out.Task = j.Launch.Task
	}
	for _, client := range (fsm.Definition{Objects: j.Objects}).Of(fsm.ServerClient) {
		out.Client = client.Name
	}

	if j.Storage != "" {
		out.Storage = model.NodeName(v, j.Storage)
	}
	if j.RequestedNode != "" {
		out.Wanted = model.NodeName(v, j.RequestedNode)
	}

	for _, b := range health.DamagedBackups(v, j) {
		out.Damaged = append(out.Damaged, b.ID)
	}

	return out
}

// redactJob removes the damaged backups that access lists hide from the user, and an error that may
// be about them. It also hides the output of commands.
func redactJob(c *rest.Call, j *fsm.Job, shown *Job) {
	shown.hideOutput(c.Filter())
	shown.Report.hideOutput(c.Filter())

	if shown.Error != nil && !c.Sees(hiding.JobLogGuards(c.View, j)) {
		shown.Error = rest.NullIfEmpty(
			"the details are hidden, because an access list restricts some data in this repository")
	}

	shown.Damaged = nil
	for _, b := range health.DamagedBackups(c.View, j) {
		if c.Sees(b) {
			shown.Damaged = append(shown.Damaged, b.ID)
		}
	}
}

func showVisibleJob(c *rest.Call, j *fsm.Job) Job { return rest.ShowTo(c, j, ShowJob, redactJob) }

// jobKinds lists the kinds of jobs that users can filter by.
func jobKinds() []string {
	return rest.Strings([]fsm.JobKind{
		fsm.RestoreJob,
		fsm.VerifyJob,
		fsm.ForgetJob,
		fsm.PruneJob,
		fsm.CopyJob,
		fsm.ScrubJob,
		fsm.SyncJob,
		fsm.CertifyJob,
		fsm.LaunchJob,
		fsm.ChangeJob,
	})
}

func jobHasKind(j *fsm.Job, key string) bool { return string(j.Kind) == key }

// JobNoun defines jobs of all kinds.
func JobNoun() rest.Noun[fsm.Job, Job] {
	n := commonJobNoun("")
	n.Name = "jobs"
	n.OperationID = "listJobs"
	n.Summary = "List jobs"
	n.HasTopic = false
	n.Scope = nil

	n.Routes = []rest.Route{
		rest.Get("/v1/jobs/{job}", fsm.BackupsRead, "getJob", "Get a job", rest.Handle(getJob(""))),
		rest.Get("/v1/jobs/{job}/log", fsm.BackupsRead, "getJobLog", "Get the log of a job",
			rest.Handle(jobLog), logParams()...),
		rest.Get("/v1/jobs/{job}/warnings", fsm.BackupsRead, "listJobWarnings",
			"List the warnings of a job", rest.Handle(jobWarnings), rest.PageParams()...),
		rest.Post("/v1/jobs/{job}/cancel", fsm.BackupsRead, "cancelJob",
			"Cancel a job; needs the right to start it", rest.Handle(cancelJob(""))),
	}

	n.Filters = append(
		n.Filters,
		boolFilter("routine", "Only the ended copies and deletions that follow frequent tasks, or only the others",
			func(v *fsm.View, j *fsm.Job) bool { return j.Status.Ended() && v.IsRoutineJob(j) }),
		listing.Filter[fsm.Job]{
			Name:          "kind",
			Summary:       "Kind of job",
			AllowedValues: jobKinds(),
			Index:         "kind",
			Has:           jobHasKind,
		},
		listing.Filter[fsm.Job]{
			Name:    "repository",
			Summary: "Id or name of the repository",
			Index:   "repository",
			Key: func(v *fsm.View, value string) (string, error) {
				r, ok := v.Repositories.Find(value)
				if !ok {
					return "", rest.Unknown("repository", "repository", value)
				}
				return r.ID, nil
			},
			Has: func(j *fsm.Job, key string) bool { return j.Repository == key },
		},
	)

	n.Orders = append(
		n.Orders,
		listing.ByComputedText("kind", func(_ *fsm.View, j *fsm.Job) string { return string(j.Kind) }),
		listing.ByComputedText("repository", func(v *fsm.View, j *fsm.Job) string {
			return model.RepositoryName(v, j.Repository)
		}),
	)

	return n
}

// commonJobNoun returns the part of the definition that all kinds of jobs share.
func commonJobNoun(kind fsm.JobKind) rest.Noun[fsm.Job, Job] {
	return rest.Noun[fsm.Job, Job]{
		Right:        fsm.BackupsRead,
		HasTopic:     true,
		Table:        jobTable,
		Meta:         jobMeta,
		Show:         ShowJob,
		Redact:       redactJob,
		HideCommands: hideOutputInJob,
		DefaultSort:  "-created_at",
		Filters: []listing.Filter[fsm.Job]{
			{
				Name:          "status",
				Summary:       "Status of the job",
				AllowedValues: runStatuses(),
				Index:         "status",
				Has:           func(j *fsm.Job, key string) bool { return string(j.Status) == key },
			},
			{
				Name:    "backup",
				Summary: "Id of the backup",
				Index:   "backup",
				Key: func(v *fsm.View, value string) (string, error) {
					if _, ok := v.Backups.Get(value); !ok {
						return "", rest.Unknown("backup", "backup", value)
					}
					return value, nil
				},
				Has: func(j *fsm.Job, key string) bool { return j.Backup == key },
			},
			rest.ByNode("", func(j *fsm.Job, key string) bool { return j.Node == key || j.RequestedNode == key }),
			listing.Since("from", "Only jobs created at or after this time", func(j *fsm.Job) table.Time {
				return j.CreatedAt
			}),
			listing.Before("to", "Only jobs created before this time", func(j *fsm.Job) table.Time {
				return j.CreatedAt
			}),
		},
		Orders: []listing.Order[fsm.Job]{
			listing.ByCreation(table.CreatedIndex, jobMeta),
			listing.ByChange(jobMeta),
			listing.ByTime("finished_at", "", func(j *fsm.Job) table.Time { return j.FinishedAt }),
			listing.ByNumber("status", func(j *fsm.Job) int64 {
				return rest.SeverityRank(health.RunStatuses(), j.Status)
			}),
			listing.ByComputedText("node", func(v *fsm.View, j *fsm.Job) string { return model.NodeName(v, j.Node) }),
		},
		MatchRelated: func(v *fsm.View, q string) func(j *fsm.Job) bool {
			nodes := model.NodesLike(v, q)
			return func(j *fsm.Job) bool { return nodes[j.Node] || nodes[j.RequestedNode] }
		},
		Scope: func(*rest.Call) ([]listing.Condition[fsm.Job], error) {
			return listing.FixedCondition(listing.Filter[fsm.Job]{Index: "kind", Has: jobHasKind}, string(kind)), nil
		},
		ChangedSince: func(v *fsm.View, index uint64) iter.Seq[*fsm.Job] {
			return func(yield func(*fsm.Job) bool) {
				for j := range v.Jobs.Since(index) {
					if j.Kind == kind && !yield(j) {
						return
					}
				}
			}
		},
		IsRunning: func(j *fsm.Job) bool { return j.Kind == kind && j.Status.Live() },
	}
}

// jobInPath returns the job in the path if it has the kind; "" stands for any kind.
func jobInPath(c *rest.Call, kind fsm.JobKind) (*fsm.Job, error) {
	id := c.PathParam("job")
	j, ok := c.View.Jobs.Get(id)
	found := ok && (kind == "" || j.Kind == kind)
	if !found {
		if kind == "" {
			kind = "job"
		}
		return nil, fsm.MissingObject(string(kind), id)
	}

	return j, c.MustSee(c.View.GuardsOf(j))
}

func getJob(kind fsm.JobKind) func(*rest.Call) (Job, error) {
	return func(c *rest.Call) (Job, error) {
		j, err := jobInPath(c, kind)
		if err != nil {
			return Job{}, err
		}
		return showVisibleJob(c, j), nil
	}
}

func cancelJob(kind fsm.JobKind) func(*rest.Call) (Job, error) {
	return func(c *rest.Call) (Job, error) {
		j, err := jobInPath(c, kind)
		if err != nil {
			return Job{}, err
		}

		index, err := c.IfMatch()
		if err != nil {
			return Job{}, err
		}

		return applyJobCommand(c, &command.CancelJob{ID: j.ID, IfIndex: index})
	}
}

func applyJobCommand(c *rest.Call, cmd fsm.Command) (Job, error) {
	j, err := rest.ApplyAndGet(c, cmd, "job", jobTable)
	if err != nil {
		return Job{}, err
	}
	return showVisibleJob(c, j), nil
}
