package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// RepairRepository starts a repair, unless one is running.
type RepairRepository struct {
	Repository string `cbor:"repository"`
	ID         string `cbor:"id"`
	// GiveUp is the id of the last repair, to accept the loss of what it could not heal.
	GiveUp string `cbor:"give_up,omitempty"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *RepairRepository) AuditObject() (noun, ref string) {
	return fsm.RepositorySchema.Name, c.Repository
}

// Apply implements [fsm.Command].
func (c *RepairRepository) Apply(tx *fsm.Tx) (string, error) {
	r, err := fsm.FindEditable(tx, tx.Repositories, "repository", c.Repository, 0)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckWholeRepository(tx.Tables, r); err != nil {
		return "", err
	}

	tx.SetObject(fsm.RepositorySchema.Name, r.ID, r.Name)
	next := &fsm.Repair{ID: c.ID, StartedAt: tx.At, Thorough: hasFailedRead(tx, r)}
	switch {
	case !r.HasData || r.Primary() == "":
		return "", fsm.Errorf(fsm.Conflict, "repository %s has no data, so there is nothing to repair", r.Ref())
	case c.GiveUp != "":
		if err := c.checkGiveUp(tx, r); err != nil {
			return "", err
		}

		tx.Detail = "it gives up " + tx.LossesOf(r).String()
		next.Step, next.Thorough = fsm.RepairGiveUp, r.Repair.Thorough || next.Thorough
		next.StartedAt = r.Repair.StartedAt // its scrubs count
		changeRepository(tx, r.ID, func(r *fsm.Repository) { r.Repair = next })
		run := &repairRun{tx, r, *next}
		err = run.giveUp()
		next = &run.Repair
	case r.Repair.IsRunning():
		return r.ID, nil
	}

	changeRepository(tx, r.ID, func(r *fsm.Repository) { r.Repair = next })
	return r.ID, err
}

func (c *RepairRepository) checkGiveUp(tx *fsm.Tx, r *fsm.Repository) error {
	if by := tx.AuthorUser(); by != nil {
		if err := tx.Access(by).Need(fsm.BackupsDelete, "repository "+r.Name); err != nil {
			return err
		}
	}

	why := tx.WhyNoGiveUp(r)
	if why == "" && r.Repair.ID != c.GiveUp {
		why = "its last repair is " + r.Repair.ID
	}
	if why != "" {
		return fsm.Errorf(fsm.Conflict, "nothing of repository %s was given up, because %s; "+
			"run bcm storage repository repair",
			r.Ref(), why)
	}

	return nil
}

// hasFailedRead reports whether a job has met damage in files since a repair last found the repository intact.
func hasFailedRead(tx *fsm.Tx, r *fsm.Repository) bool {
	last := cmp.Or(r.Repair, &fsm.Repair{})
	for j := range tx.Jobs.By("repository", r.ID) {
		readsFiles := j.Kind == fsm.RestoreJob || j.Kind == fsm.DrillJob || j.Percent > 0
		if readsFiles && j.FoundDamage() && j.FinishedAt > last.EndedAt {
			return true
		}
	}

	return last.Thorough && !last.Intact
}

// ContinueRepair ends a step of a repair, and begins the next one that has work.
type ContinueRepair struct {
	Repository string         `cbor:"repository"`
	ID         string         `cbor:"id"`
	From       fsm.RepairStep `cbor:"from,omitempty"`
	Skipped    []string       `cbor:"skipped,omitempty"` // why the unfinished jobs can't start
}

// Apply cancels the jobs of the step that still wait.
func (c *ContinueRepair) Apply(tx *fsm.Tx) (string, error) {
	r, ok := tx.Repositories.Get(c.Repository)
	if !ok || !r.Repair.IsRunning() || r.Repair.ID != c.ID || r.Repair.Step != c.From {
		return "", fsm.Errorf(fsm.Conflict, "repair %s has changed", c.ID)
	}

	run := &repairRun{tx, r, *r.Repair}
	run.Skipped = withNotes(run.Skipped, c.Skipped...)
	for _, id := range run.Jobs {
		if err := run.collect(id); err != nil {
			return "", err
		}
	}

	run.advance()
	changeRepository(tx, r.ID, func(r *fsm.Repository) { r.Repair = &run.Repair })

	return r.ID, nil
}

// countForRepair adds the blobs that another job has fetched for a damaged copy to the running repair. The plan
// heals a copy as soon as the repair's scrub finds damage, so the repair's own jobs often find nothing left to do.
func countForRepair(tx *fsm.Tx, j *fsm.Job) {
	r, ok := tx.Repositories.Get(tx.WholeRepository(j.Repository))
	if !ok || !r.Repair.IsRunning() || r.Repair.HasJob(j.ID) || tx.ReplaysBefore(15) {
		return
	}

	target, ok := tx.RepositoryCopies.Get(fsm.RepositoryCopyID(j.Repository, j.RequestedNode))
	if ok && j.Stats.Files > 0 && (target.Lost > 0 || target.LossFoundAt >= r.Repair.StartedAt) {
		repair := *r.Repair
		repair.Fetched += j.Stats.Files
		changeRepository(tx, r.ID, func(r *fsm.Repository) { r.Repair = &repair })
	}
}

// withNotes returns a short list with some more texts, each only once.
func withNotes(list []string, texts ...string) []string {
	const maxNotes, maxLength = 20, 500

	for _, text := range texts {
		text = fsm.Truncate(text, maxLength)
		if len(list) < maxNotes && !slices.Contains(list, text) {
			list = append(slices.Clip(list), text)
		}
	}

	return list
}
