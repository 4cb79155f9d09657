package model

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/standard"
	"bcm/pki"
)

// EnrolmentInput enrols the machine of a client: an agent on it backs it up. The client is created
// when the machine joins, unless it exists.
type EnrolmentInput struct {
	// Period in which the machine may join; default 1h, at most 24h
	TTL string `json:"ttl,omitempty" example:"1h"`

	// Name of the new node; default that of the client
	Node string `json:"node,omitempty"`

	// Take the client's settings and its task from the last enrolment, with which the machine has not joined
	Again bool `json:"again,omitempty"`

	// Of a new client
	Address string `json:"address,omitempty"`

	// Of a new client
	Labels map[string]string `json:"labels,omitempty"`

	// Of a new client: number of storages that should hold the data, at most 8; default 1
	Copies *int `json:"copies,omitempty"`

	// Of a new client: where the data may be stored
	Placement PlacementChange `json:"placement,omitempty"`

	// Create no task. By default, a client without tasks gets one
	NoTask bool `json:"no_task,omitempty"`

	// The task to create; absent fields have the defaults
	Task *EnrolmentTask `json:"task,omitempty"`

	// IANA time zone of the schedule, if it has to be created; default UTC
	Zone string `json:"zone,omitempty"`
}

// EnrolmentTask is the task that a client gets when its machine joins.
type EnrolmentTask struct {
	// Default: the name of the client
	Name string `json:"name,omitempty"`

	// Folders and files to back up; default: the whole machine
	Paths []string `json:"paths,omitempty"`

	// Patterns to leave out; default for the whole machine: temporary files and downloaded packages
	Exclude []string `json:"exclude,omitempty"`

	// Id or name of a schedule; default nightly. If hourly, nightly or weekly is missing, it is created
	Schedule string `json:"schedule,omitempty"`

	// Default: 14 days, 8 weeks and 12 months
	Retention *Retention `json:"retention,omitempty"`

	// Exclude other file systems mounted below the paths
	OneFileSystem bool `json:"one_file_system,omitempty"`

	// Exclude snapshots, read-only images and mounts of containers; default true if / is among the
	// paths
	ExcludeSnapshots *bool `json:"exclude_snapshots,omitempty"`
}

// defaultExcludes lists what a backup of a whole machine leaves out. Kernel file systems such as
// /proc and the data of nodes are always left out.
//
// A restored machine must work without these files. So /var/cache stays: services don't create their
// folders there again. /media stays, too: people mount lasting disks there.
func defaultExcludes() []string {
	return []string{
		"/run/*", "/tmp/*", "/var/tmp/*", "/swapfile", "/swap.img", "/lost+found",
		"/var/cache/apt/archives/*.deb", "/var/cache/**/packages/**/*.rpm",
	}
}

// AddTask adds the task to the enrolment of a client, with the defaults for absent fields.
func (in *EnrolmentInput) AddTask(e *fsm.Enrolment, client string) error {
	t := cmp.Or(in.Task, &EnrolmentTask{})
	source := t.source()
	if err := cmp.Or(source.Check(), CheckZone(in.Zone)); err != nil {
		return err
	}

	schedule := cmp.Or(t.Schedule, standard.Nightly)
	if s, ok := standard.Schedule(schedule); ok {
		s.ID, s.Zone = pki.NewID(), in.Zone
		e.Schedule = &s
	}

	e.Task = &fsm.NewTask{
		ID:        pki.NewID(),
		Name:      cmp.Or(t.Name, client),
		Client:    e.ClientID(),
		Source:    fsm.Source(source),
		Schedule:  schedule,
		Retention: standard.Retention(),
	}
	if t.Retention != nil {
		e.Task.Retention = fsm.Retention(*t.Retention)
	}

	return nil
}

// source returns what the task backs up.
func (t *EnrolmentTask) source() Source {
	s := Source{
		Paths:         t.Paths,
		Exclude:       t.Exclude,
		OneFileSystem: t.OneFileSystem,
	}

	if len(s.Paths) == 0 {
		s.Paths = []string{"/"}
		s.Exclude = append(defaultExcludes(), s.Exclude...)
	}

	s.ExcludeSnapshots = slices.Contains(s.Paths, "/")
	if t.ExcludeSnapshots != nil {
		s.ExcludeSnapshots = *t.ExcludeSnapshots
	}

	return s
}
