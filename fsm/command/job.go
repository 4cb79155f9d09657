package command

import "bcm/fsm"

// hasSucceeded reports whether the job has done its work.
func hasSucceeded(j *fsm.Job) bool { return j.Status == fsm.Succeeded || j.Status == fsm.Warning }

func changeJob(tx *fsm.Tx, id string, change func(j *fsm.Job) error) (string, error) {
	old, ok := tx.Jobs.Get(id)
	if !ok {
		return "", fsm.MissingObject("job", id)
	}

	j := *old
	tx.SetObject("jobs", id, string(j.Kind))
	if err := tx.CheckAccess(tx.GuardsOf(old)...); err != nil {
		return "", err
	}
	if err := change(&j); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Jobs, &j)
	settleUndoBackups(tx, old, &j)
	recordDrill(tx, old, &j)
	recordRestoreResult(tx, old, &j)
	closeDivisionIfEnded(tx, id, &j.Run)

	return id, nil
}

// AssignJob assigns a queued or interrupted job to a node.
type AssignJob struct {
	ID      string     `cbor:"id"`
	From    fsm.Status `cbor:"from"`
	Attempt int32      `cbor:"attempt"`
	Node    string     `cbor:"node"`
}

// Apply refuses a maintenance job while another one holds the repository's lease.
func (c *AssignJob) Apply(tx *fsm.Tx) (string, error) {
	return changeJob(tx, c.ID, func(j *fsm.Job) error {
		if j.Kind.NeedsLease() {
			for other := range tx.Jobs.By("lease", j.Repository) {
				return fsm.Errorf(fsm.Conflict, "%s %s maintains the repository at this time", other.Kind, other.ID)
			}
		}

		if why := tx.WhyExcluded(j); why != "" {
			return fsm.Errorf(fsm.Conflict, "%s", why)
		}
		if r, ok := tx.Repositories.Get(j.Repository); ok { // things may have changed while the job waited
			j.Exclusive = j.Exclusive && tx.WhyNotExclusive(r) == ""
		}

		if n, ok := tx.Nodes.Get(c.Node); ok {
			if err := checkJobNode(tx.Tables, j.Kind, j.Repository, n); err != nil {
				return err
			}
		}

		if trimsTooEarly(tx, j) { // there was a prune while the job waited; the plan trims later
			j.Trim = fsm.TrimNone
		}

		useCompleteSource(tx, j)
		if j.OnPrimary {
			setVerification(tx, j.Repository, j.ID)
		}
		if j.IsCheck {
			beginCheck(tx, j)
		}

		j.AssignedAt = tx.At
		if err := assignRun(tx, &j.Run, c.From, c.Attempt, c.Node); err != nil {
			return err
		}

		openJobDivision(tx, j)
		return nil
	})
}

// StartJob reports that a node has begun an attempt.
type StartJob struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
}

// Apply implements [fsm.Command].
func (c *StartJob) Apply(tx *fsm.Tx) (string, error) {
	return changeJob(tx, c.ID, func(j *fsm.Job) error { return j.Start(tx.AuthorNode(), c.Attempt, tx.At) })
}

// FinishJob reports how an attempt ended.
type FinishJob struct {
	ID      string      `cbor:"id"`
	Attempt int32       `cbor:"attempt"`
	Outcome fsm.Outcome `cbor:"outcome"`
}

// Apply lets the handler of the job's kind record the result. A repeated report has no effect.
func (c *FinishJob) Apply(tx *fsm.Tx) (string, error) {
	return changeJob(tx, c.ID, func(j *fsm.Job) error {
		alreadyFinished, err := finishRun(tx, &j.Run, c.Attempt, &c.Outcome)
		if alreadyFinished || err != nil {
			return err
		}

		j.Stats = c.Outcome.Stats
		StoreWarnings(tx, j.ID, c.Outcome.Warnings)
		storeWarningList(tx, j.ID, c.Outcome.AllWarnings)
		tx.Detail = string(j.Status)
		jobHandlers[j.Kind].record(tx, j, &c.Outcome)
		if !expectsDamage(tx, j) {
			suspectDamage(tx, j.Repository, &j.Run)
		}

		return nil
	})
}

// InterruptJob gives up an attempt.
type InterruptJob struct {
	ID      string    `cbor:"id"`
	Attempt int32     `cbor:"attempt"`
	Reason  string    `cbor:"reason"`
	Cause   fsm.Cause `cbor:"cause,omitempty" since:"9"`
}

// Apply implements [fsm.Command].
func (c *InterruptJob) Apply(tx *fsm.Tx) (string, error) {
	return changeJob(tx, c.ID, func(j *fsm.Job) error {
		tx.Detail = c.Reason
		maxAttempts := int32(fsm.MaxAttempts)
		// A move decides anew whether a change is still right, and its launch finds a backup that has started.
		if j.Move == "" && fsm.JobRules[j.Kind].SingleAttempt || j.Move != "" && j.Kind == fsm.ChangeJob {
			maxAttempts = 1
		}

		why := fsm.Failure{Text: c.Reason, Cause: c.Cause}
		if err := interruptRun(tx, &j.Run, c.Attempt, maxAttempts, why); err != nil {
			return err
		}
		if j.Status.Ended() {
			jobHandlers[j.Kind].record(tx, j, &fsm.Outcome{})
		}

		return nil
	})
}

// CancelJob cancels a job that has not ended. It needs the same right as the job.
type CancelJob struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *CancelJob) Apply(tx *fsm.Tx) (string, error) {
	return changeJob(tx, c.ID, func(j *fsm.Job) error {
		if why := jobHandlers[j.Kind].whyUncancellable(j); why != "" {
			return fsm.Errorf(fsm.Conflict, "%s", why)
		}

		create := CreateJob{
			Kind:       j.Kind,
			Backup:     j.Backup,
			Repository: j.Repository,
			Snapshot:   j.Snapshot,
		}
		if err := create.checkRight(tx); err != nil {
			return err
		}
		if err := tx.CheckAccess(tx.GuardsOf(j)...); err != nil { // now with the right of the job's kind
			return err
		}
		if err := fsm.CheckUnchanged(&j.Meta, c.IfIndex); err != nil {
			return err
		}
		if err := j.CancelAt(tx.At); err != nil {
			return err
		}
		if j.Status.Ended() {
			jobHandlers[j.Kind].record(tx, j, &fsm.Outcome{})
		}

		return nil
	})
}

// jobHandler has the steps that differ between the kinds of jobs.
type jobHandler interface {
	// copyFields copies the fields of the kind from a command to the new job. The handlers of all
	// kinds get this call, so each can refuse its fields in a job of another kind.
	copyFields(tx *fsm.Tx, c *CreateJob, j *fsm.Job) error
	// prepare sets the defaults of a new job and validates it.
	prepare(tx *fsm.Tx, c *CreateJob, j *fsm.Job) error
	// whyUncancellable returns why nobody can cancel the job now, "" when users can.
	whyUncancellable(j *fsm.Job) string
	// record updates the rest of the state when the job has ended.
	record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome)
}

// jobHandlers has a handler for each kind of job.
var jobHandlers = map[fsm.JobKind]jobHandler{
	fsm.RestoreJob: restoreHandler{},
	fsm.VerifyJob:  verifyHandler{},
	fsm.DrillJob:   drillHandler{},
	fsm.PruneJob:   pruneHandler{},
	fsm.CopyJob:    copyHandler{},
	fsm.ScrubJob:   scrubHandler{},
	fsm.ForgetJob:  forgetHandler{},
	fsm.LaunchJob:  launchHandler{},
	fsm.SyncJob:    syncHandler{},
	fsm.CertifyJob: certifyHandler{},
	fsm.ChangeJob:  changeHandler{},
}

// baseHandler has the steps of a kind of job without special rules.
type baseHandler struct{}

func (baseHandler) copyFields(*fsm.Tx, *CreateJob, *fsm.Job) error { return nil }
func (baseHandler) prepare(*fsm.Tx, *CreateJob, *fsm.Job) error    { return nil }
func (baseHandler) whyUncancellable(*fsm.Job) string               { return "" }

// jobRights has the right that a user needs for a kind of job. Only the cluster creates the others.
var jobRights = map[fsm.JobKind]fsm.Right{
	fsm.RestoreJob: fsm.BackupsRestore,
	fsm.VerifyJob:  fsm.BackupsRun,
	fsm.DrillJob:   fsm.BackupsRun,
	fsm.PruneJob:   fsm.DataWrite,
	fsm.CopyJob:    fsm.DataWrite,
	fsm.ScrubJob:   fsm.DataWrite,
	fsm.LaunchJob:  fsm.BackupsRun,
	fsm.CertifyJob: fsm.CertificatesWrite,
	fsm.ChangeJob:  fsm.DataWrite,
}
