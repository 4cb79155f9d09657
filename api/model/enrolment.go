package model

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/timetable"
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/options"
	"bcm/pki"
)

// EnrolmentInput enrols the machine of a client: an agent on it backs it up. The client is created
// when the machine joins, unless it exists.
type EnrolmentInput struct {
	TTL       string            `json:"ttl,omitempty" doc:"How long the machine may join; default 1h, at most 24h" example:"1h"`
	Node      string            `json:"node,omitempty" doc:"Name of the new node; default that of the client"`
	Address   string            `json:"address,omitempty" doc:"Of a new client"`
	Labels    map[string]string `json:"labels,omitempty" doc:"Of a new client"`
	Copies    *int              `json:"copies,omitempty" doc:"Of a new client: number of storages that should hold the data, at most 8; default 1"`
	Placement PlacementChange   `json:"placement,omitempty" doc:"Of a new client: where the data may be stored"`
	NoTask    bool              `json:"no_task,omitempty" doc:"Create no task. By default, a client without tasks gets one"`
	Task      *EnrolmentTask    `json:"task,omitempty" doc:"The task to create; absent fields have the defaults"`
	Zone      string            `json:"zone,omitempty" doc:"IANA time zone of the schedule nightly, if it has to be created; default UTC"`
}

// EnrolmentTask is the task that a client gets when its machine joins.
type EnrolmentTask struct {
	Name      string     `json:"name,omitempty" doc:"Default: the name of the client"`
	Paths     []string   `json:"paths,omitempty" doc:"Folders and files to back up; default: the whole machine"`
	Exclude   []string   `json:"exclude,omitempty" doc:"Patterns to leave out; default for the whole machine: temporary files and caches"`
	Schedule  string     `json:"schedule,omitempty" doc:"Id or name of a schedule; default nightly, which is created if there is none"`
	Retention *Retention `json:"retention,omitempty" doc:"Default: 14 days, 8 weeks and 12 months"`

	OneFileSystem    bool  `json:"one_file_system,omitempty" doc:"Exclude other file systems mounted below the paths"`
	ExcludeSnapshots *bool `json:"exclude_snapshots,omitempty" doc:"Exclude snapshots, read-only images and mounts of containers; default true if / is among the paths"`
}

// The schedule that enrolled clients get by default. Its jitter keeps many clients from starting at
// the same moment.
const (
	nightly       = "nightly"
	nightlyCron   = "0 1 * * *"
	nightlyJitter = 2 * time.Hour
)

// defaultExcludes lists what a backup of a whole machine leaves out. Kernel file systems such as
// /proc and the data of nodes are always left out.
func defaultExcludes() []string {
	return []string{"/run/*", "/tmp/*", "/var/tmp/*", "/var/cache/*", "/swapfile", "/swap.img", "/lost+found"}
}

// AddTask adds the task to the enrolment of a client, with the defaults for absent fields. version
// is the active version of the stored formats.
func (in *EnrolmentInput) AddTask(e *catalog.Enrolment, client string, version int) error {
	t := cmp.Or(in.Task, &EnrolmentTask{})
	source := t.source(version)
	if err := cmp.Or(source.Check(), timetable.CheckZone(in.Zone)); err != nil {
		return err
	}

	if t.Schedule == "" {
		e.Schedule = &catalog.NewSchedule{
			ID:     pki.NewID(),
			Name:   nightly,
			Cron:   nightlyCron,
			Zone:   in.Zone,
			Jitter: nightlyJitter,
		}
	}

	e.Task = &catalog.NewTask{
		ID:       pki.NewID(),
		Name:     cmp.Or(t.Name, client),
		Client:   e.Client,
		Source:   fsm.Source(source),
		Schedule: cmp.Or(t.Schedule, nightly),
		Retention: fsm.Retention(*cmp.Or(t.Retention, &Retention{
			Daily:   14,
			Weekly:  8,
			Monthly: 12,
		})),
	}
	if e.New != nil {
		e.Task.Client = e.New.ID
	}

	return nil
}

// source returns what the task backs up.
func (t *EnrolmentTask) source(version int) Source {
	s := Source{
		Paths:         t.Paths,
		Exclude:       t.Exclude,
		OneFileSystem: t.OneFileSystem,
	}

	if len(s.Paths) == 0 {
		s.Paths = []string{"/"}
		s.Exclude = append(defaultExcludes(), s.Exclude...)
	}

	s.ExcludeSnapshots = slices.Contains(s.Paths, "/") && version >= options.SourceOptionsSince
	if t.ExcludeSnapshots != nil {
		s.ExcludeSnapshots = *t.ExcludeSnapshots
	}

	return s
}
