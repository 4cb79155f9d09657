package jobcmd

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/partcmd"
	"bcm/fsm/errcode"
)

// hasSucceeded reports whether the job has done its work.
func hasSucceeded(j *catalog.Job) bool { return j.Status == fsm.Succeeded || j.Status == fsm.Warning }

func changeJob(tx *fsm.Tx, id string, change func(j *catalog.Job) error) (string, error) {
	old, ok := tx.Jobs.Get(id)
	if !ok {
		return "", errcode.Missing("job", id)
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
	partcmd.CloseIfEnded(tx, id, &j.Run)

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
	return changeJob(tx, c.ID, func(j *catalog.Job) error {
		if j.Kind.NeedsLease() {
			for other := range tx.Jobs.By("lease", j.Repository) {
				return fsm.Errorf(fsm.Conflict, "%s %s maintains the repository at this time", other.Kind, other.ID)
			}
		}

		if n, ok := tx.Nodes.Get(c.Node); ok {
			if err := checkJobNode(tx.Tables, j.Kind, j.Repository, n); err != nil {
				return err
			}
		}

		if trimsTooEarly(tx, j) { // there was a prune while the job waited; the plan trims later
			j.Trim = catalog.TrimNone
		}

		useCompleteSource(tx, j)
		j.AssignedAt = tx.At
		if err := catalogcmd.AssignRun(tx, &j.Run, c.From, c.Attempt, c.Node); err != nil {
			return err
		}

		partcmd.OpenJob(tx, j)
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
	return changeJob(tx, c.ID, func(j *catalog.Job) error { return j.Start(tx.AuthorNode(), c.Attempt, tx.At) })
}

// FinishJob reports how an attempt ended.
type FinishJob struct {
	ID      string      `cbor:"id"`
	Attempt int32       `cbor:"attempt"`
	Outcome fsm.Outcome `cbor:"outcome"`
}

// Apply lets the handler of the job's kind record the result. A repeated report has no effect.
func (c *FinishJob) Apply(tx *fsm.Tx) (string, error) {
	return changeJob(tx, c.ID, func(j *catalog.Job) error {
		alreadyFinished, err := catalogcmd.FinishRun(tx, &j.Run, c.Attempt, &c.Outcome)
		if alreadyFinished || err != nil {
			return err
		}

		j.Stats = c.Outcome.Stats
		catalogcmd.StoreWarnings(tx, j.ID, c.Outcome.Warnings)
		catalogcmd.StoreWarningList(tx, j.ID, c.Outcome.AllWarnings)
		tx.Detail = string(j.Status)
		jobHandlers[j.Kind].record(tx, j, &c.Outcome)
		catalogcmd.SuspectDamage(tx, j.Repository, &j.Run)

		return nil
	})
}

// InterruptJob gives up an attempt.
type InterruptJob struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
	Reason  string `cbor:"reason"`
}

// Apply implements [fsm.Command].
func (c *InterruptJob) Apply(tx *fsm.Tx) (string, error) {
	return changeJob(tx, c.ID, func(j *catalog.Job) error {
		tx.Detail = c.Reason
		maxAttempts := int32(fsm.MaxAttempts)
		if catalog.JobRules[j.Kind].SingleAttempt {
			maxAttempts = 1
		}
		if err := catalogcmd.InterruptRun(tx, &j.Run, c.Attempt, maxAttempts, c.Reason); err != nil {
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
	return changeJob(tx, c.ID, func(j *catalog.Job) error {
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
