package catalog

// Enrolment makes the node that joins with a token a client's own agent: it reads the
// files of its machine and runs commands there. It gets runs and secrets of this client only,
// and no backup manager reads the client's data any more, because the paths of its tasks are
// paths of that machine.
type Enrolment struct {
	Client   string       `cbor:"client,omitempty"`   // id of an existing client, which keeps its data
	New      *NewClient   `cbor:"new,omitempty"`      // the client to create instead
	Schedule *NewSchedule `cbor:"schedule,omitempty"` // for the task, unless there is one of that name
	Task     *NewTask     `cbor:"task,omitempty"`     // nil for none
}
