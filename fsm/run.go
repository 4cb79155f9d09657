package fsm

import (
	"slices"
	"time"

	"bcm/fsm/table"
)

// Status is the state of a backup or a job.
type Status string

// The states of a backup or a job.
const (
	Queued      Status = "queued"
	Assigned    Status = "assigned" // a node has the order
	Running     Status = "running"
	Succeeded   Status = "succeeded"
	Warning     Status = "warning" // done, but something was left out
	Failed      Status = "failed"
	Cancelled   Status = "cancelled"
	Interrupted Status = "interrupted" // the node was lost or the attempt failed; another attempt follows
	Deleted     Status = "deleted"
)

// Live reports whether a node works on the run, or may do so.
func (s Status) Live() bool { return s == Assigned || s == Running }

// Waits reports whether the run waits for a node.
func (s Status) Waits() bool { return s == Queued || s == Interrupted }

// Ended reports whether nothing more happens to the run by itself.
func (s Status) Ended() bool {
	return slices.Contains([]Status{Succeeded, Warning, Failed, Cancelled, Deleted}, s)
}

// MaxAttempts is how often a run is tried when its nodes are lost, unless its task asks for
// more.
const MaxAttempts = 5

// Fence orders the attempts of runs without a clock: a later assignment has a greater
// fence. The epoch grows when a cluster is recovered after the loss of its log.
type Fence struct {
	Epoch uint64 `cbor:"epoch"`
	Index uint64 `cbor:"index"`
}

// Less reports whether f was assigned before g.
func (f Fence) Less(g Fence) bool {
	return f.Epoch < g.Epoch || f.Epoch == g.Epoch && f.Index < g.Index
}

// Run is what backups and jobs have in common: the status, the current attempt and the node
// that works on it.
type Run struct {
	Status     Status     `cbor:"status"`
	Attempt    int32      `cbor:"attempt"`
	Cancel     bool       `cbor:"cancel,omitempty"`  // a user wants it to be cancelled
	Overdue    bool       `cbor:"overdue,omitempty"` // it was stopped for the reason in Error, and counts as failed
	Priority   int8       `cbor:"priority,omitempty"`
	Cause      Cause      `cbor:"cause,omitempty" since:"9"` // of Error; read it with [Run.Why]
	Node       string     `cbor:"node,omitempty"`
	Fence      Fence      `cbor:"fence"`
	StartedAt  table.Time `cbor:"started_at"`
	FinishedAt table.Time `cbor:"finished_at"`
	RetryAt    table.Time `cbor:"retry_at,omitempty"` // time of the next attempt after a failure
	Error      string     `cbor:"error,omitempty"`

	// Absences is the number of attempts that ended because a client's machine went to sleep, was
	// switched off or left the network. They don't count towards any limit.
	Absences int32 `cbor:"absences,omitempty" since:"6"`
}

// AgentStopped is the reason that an agent reports for the attempts that its shutdown interrupts.
const AgentStopped = "the agent was stopped"

// Counted returns the number of attempts that count towards limits and pauses.
func (r *Run) Counted() int32 { return r.Attempt - r.Absences }

// GivenUp reports whether the last attempt was interrupted before its node reported a result.
func (r *Run) GivenUp() bool { return r.Status == Interrupted && r.RetryAt == 0 }

// Intern shares the memory of texts that many runs have.
func (r *Run) Intern(p *table.Interner) { p.Text((*string)(&r.Status), &r.Node) }

// Assign assigns the run to a node. from and attempt are what the plan saw.
func (r *Run) Assign(from Status, attempt int32, node string, fence Fence) error {
	if r.Status != from || r.Attempt != attempt || !from.Waits() {
		return Errorf(Conflict, "the run is %s in attempt %d, not %s in attempt %d",
			r.Status, r.Attempt, from, attempt)
	}

	r.Status = Assigned
	r.Node = node
	r.Attempt = attempt + 1
	r.SetError("")
	r.Fence = fence
	r.StartedAt = 0
	r.FinishedAt = 0
	r.RetryAt = 0

	return nil
}

// CheckAttempt returns an error when a node reports about an attempt that it does not have.
// by is "" when the report comes from elsewhere.
func (r *Run) CheckAttempt(by string, attempt int32) error {
	if by != "" && by != r.Node {
		return Errorf(Conflict, "the run belongs to node %s now", r.Node)
	}
	if r.Attempt != attempt {
		return Errorf(Conflict, "attempt %d is over, the run is in attempt %d", attempt, r.Attempt)
	}

	return nil
}

// Start records that the node has begun. A repeated report has no effect.
func (r *Run) Start(by string, attempt int32, now table.Time) error {
	if err := r.CheckAttempt(by, attempt); err != nil {
		return err
	}
	if r.Status == Running {
		return nil
	}
	if r.Status != Assigned {
		return Errorf(Conflict, "the run is %s", r.Status)
	}

	r.Status, r.StartedAt = Running, now
	return nil
}

// MaxMessage bounds the stored error of a run, in bytes.
const MaxMessage = 4 << 10

// Finish records the end of an attempt, with a message for people. Only the first end counts;
// repeating the report has no effect. A report still counts after the node was given up, as
// long as no other node has got the run.
func (r *Run) Finish(by string, attempt int32, status Status, message string, now table.Time) (again bool, err error) {
	if err := r.CheckAttempt(by, attempt); err != nil {
		return false, err
	}

	ends := []Status{Succeeded, Warning, Failed, Cancelled}
	end := slices.Index(ends, status)
	if end < 0 {
		return false, InvalidField("status", "%q is not a final status of a run", status)
	}
	if r.EndedAs(status) {
		return true, nil
	}
	if r.RetryAt != 0 {
		return false, Errorf(Conflict, "attempt %d has ended as failed", attempt)
	}
	if !r.Status.Live() && r.Status != Interrupted {
		return false, Errorf(Conflict, "the run has ended as %s", r.Status)
	}

	r.Status, r.FinishedAt = ends[end], now
	if r.Overdue && r.Status == Cancelled {
		r.Status = Failed // Error has the reason
	} else {
		r.SetError(message)
		r.Overdue = false
	}

	if r.StartedAt == 0 {
		r.StartedAt = now
	}

	return false, nil
}

// EndedAs reports whether the recorded end of the attempt is the one that a node reports.
func (r *Run) EndedAs(end Status) bool {
	stopped := r.Overdue && r.Status == Failed && end == Cancelled
	awaitsRetry := r.RetryAt != 0 && end == Failed

	return r.Status == end || stopped || awaitsRetry
}

// Retry schedules another attempt of a run that has just failed, unless it has used up its
// attempts or would start too late.
func (r *Run) Retry(policy Retry, until, now table.Time) {
	at := now.Add(policy.Delay(r.Counted()))
	inTime := until == 0 || at <= until
	if r.Status == Failed && !r.Cancel && r.Counted() < policy.Attempts && inTime {
		r.Status = Interrupted
		r.RetryAt = at
		r.FinishedAt = 0
	}
}

// Stop fails a run that has run out of time. A waiting run fails at once, an active one
// when its node has ended it.
func (r *Run) Stop(attempt int32, reason string, now table.Time) error {
	switch {
	case r.Status.Ended():
		return Errorf(Conflict, "the run has ended as %s", r.Status)
	case r.Attempt != attempt || r.Cancel:
		return Errorf(Conflict, "the run is in attempt %d, or being cancelled", r.Attempt)
	case r.Status.Live():
		r.Cancel, r.Overdue = true, true
	default:
		r.Status = Failed
		r.FinishedAt = now
		r.RetryAt = 0
	}

	r.SetError(reason)
	return nil
}

// Interrupt gives up an attempt. The run ends when it was cancelled, or when this was its
// last attempt according to maxAttempts.
func (r *Run) Interrupt(by string, attempt, maxAttempts int32, reason string, now table.Time) error {
	if err := r.CheckAttempt(by, attempt); err != nil {
		return err
	}
	if !r.Status.Live() {
		return Errorf(Conflict, "the run is %s", r.Status)
	}

	if r.Overdue {
		r.Status, r.FinishedAt = Failed, now
		return nil
	}

	r.Status = Interrupted
	r.SetError(reason)
	switch {
	case r.Cancel:
		r.Status, r.FinishedAt = Cancelled, now
	case r.Counted() >= maxAttempts:
		r.Status, r.FinishedAt = Failed, now
	}

	return nil
}

// CancelAt ends a waiting run, and asks the node of an active one to end it.
func (r *Run) CancelAt(now table.Time) error {
	switch {
	case r.Status.Ended():
		return Errorf(Conflict, "the run has ended as %s", r.Status)
	case r.Status.Live():
		r.Cancel = true
	default:
		r.Status = Cancelled
		r.FinishedAt = now
		r.RetryAt = 0
	}

	return nil
}

// Progress says how much of a run is done. Managers keep it in memory; it is not part of the state.
type Progress struct {
	Run        string `cbor:"run"` // id of the backup or job
	Node       string `cbor:"node"`
	Attempt    int32  `cbor:"attempt"`
	Phase      string `cbor:"phase"`
	Files      int64  `cbor:"files"`
	Bytes      int64  `cbor:"bytes"`
	TotalFiles int64  `cbor:"total_files"` // 0 while unknown
	TotalBytes int64  `cbor:"total_bytes"`
	Uploaded   int64  `cbor:"uploaded"`
	Errors     int64  `cbor:"errors"`
	Rate       int64  `cbor:"rate"` // bytes a second
	ETA        int64  `cbor:"eta"`  // seconds; 0 while unknown
	Item       string `cbor:"item,omitempty"`

	// Only in the [WaitingPhase]:
	Stalled time.Duration `cbor:"stalled,omitempty"` // time without progress; 0 if the wait is planned
	Storage string        `cbor:"storage,omitempty"` // address of the storage that it waits for, if any
}

// WaitingPhase is the phase of a run that is stalled. Its item says what it waits for.
const WaitingPhase = "waiting"

// StalledReason begins the reason of an attempt that was interrupted so that another node gets the run.
const StalledReason = "it made no progress"

// MaxMoves is how often a backup moves on because its source hangs. If it hangs on all nodes, the last
// one waits for it.
const MaxMoves = 2
