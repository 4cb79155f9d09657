package catalog

import (
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/options"
)

// NewClient has the settings with which a client is created.
type NewClient struct {
	ID         string            `cbor:"id"`
	Name       string            `cbor:"name"`
	Address    string            `cbor:"address,omitempty"`
	Labels     map[string]string `cbor:"labels,omitempty"`
	Share      string            `cbor:"share,omitempty"` // id or name of an existing repository
	Repository NewRepository     `cbor:"repository"`      // used when Share is empty
	Copies     int               `cbor:"copies,omitempty"`
	Placement  options.Placement `cbor:"placement,omitzero"`
	Parallel   int               `cbor:"parallel,omitempty"`
}

// Enrolment makes the node that joins with a token the own agent of a client: it reads the
// files of its machine and runs commands there. It gets runs and secrets of this client only,
// and no backup manager reads the client's data any more, because the paths of its tasks are
// paths of that machine.
type Enrolment struct {
	Client   string       `cbor:"client,omitempty"`   // id of an existing client, which keeps its data
	New      *NewClient   `cbor:"new,omitempty"`      // otherwise
	Schedule *NewSchedule `cbor:"schedule,omitempty"` // for the task, unless there is one of that name
	Task     *NewTask     `cbor:"task,omitempty"`     // nil for none
}

// NewRepository describes a new repository.
type NewRepository struct {
	ID       string `cbor:"id"`
	Password []byte `cbor:"password"` // sealed
	Quota    int64  `cbor:"quota,omitempty"`
}

// NewSchedule has the settings with which a schedule is created.
type NewSchedule struct {
	ID       string `cbor:"id"`
	Name     string `cbor:"name"`
	Cron     string `cbor:"cron"`
	Zone     string `cbor:"zone,omitempty"`
	Missed   Missed `cbor:"missed,omitempty"`
	Disabled bool   `cbor:"disabled,omitempty"`

	Calendar []calendar.Rule `cbor:"calendar,omitempty"` // instead of a cron expression
	Window   time.Duration   `cbor:"window,omitempty"`
	Jitter   time.Duration   `cbor:"jitter,omitempty"`
}

// NewTask has the settings with which a task is created.
type NewTask struct {
	ID                  string            `cbor:"id"`
	Name                string            `cbor:"name"`
	Client              string            `cbor:"client"`
	Source              options.Source    `cbor:"source"`
	Level               options.Level     `cbor:"level,omitempty"`
	Retention           options.Retention `cbor:"retention"`
	Schedule            string            `cbor:"schedule,omitempty"`
	Disabled            bool              `cbor:"disabled,omitempty"`
	Nodes               []string          `cbor:"nodes,omitempty"`
	options.TaskOptions `cbor:"conduct,omitzero"`
}
