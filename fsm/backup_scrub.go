package fsm

// Jobs of this kind read all data that a storage has of a repository, to find damage.
const (
	ScrubJob   JobKind   = "scrub"
	ScrubOrder OrderKind = "scrub"
)

// ScrubPayload has the fields that only scrubs need.
type ScrubPayload struct {
	noPayload
	GiveUp bool `cbor:"give_up,omitempty"` // checks only the lost blobs, and no longer expects those that stay lost
}

func (*ScrubPayload) rule() jobRule {
	return jobRule{kind: ScrubJob, right: DataWrite, role: RoleStorage, whole: true, named: true,
		unfinished: "scrub", key: func(j *Job) *string { return &j.Wish }}
}

func (p *ScrubPayload) request(_ *Tx, c *CreateJob) error {
	if c.GiveUp && c.Kind != ScrubJob {
		return invalidField("give_up", "a %s cannot give up lost data; use a scrub", c.Kind)
	}
	p.GiveUp = c.GiveUp
	return nil
}

func (p *ScrubPayload) prepare(tx *Tx, c *CreateJob, j *Job) error {
	r, err := c.repositoryOf(tx, j)
	switch {
	case err != nil:
		return err
	case c.Trim != TrimNone:
		return invalidField("trim", "%q is not a way to trim a copy", c.Trim)
	case p.GiveUp:
		tx.detail = "gives up what is lost"
		return tx.checkGiveUp(r, j)
	}
	return nil
}

func (p *ScrubPayload) fillOrder(_ *View, _ *Job, o *Order) { o.GiveUp = p.GiveUp }

func (p *ScrubPayload) record(tx *Tx, j *Job, o *Outcome) {
	if r, ok := tx.Repositories.Get(j.Repository); ok && p.GiveUp {
		tx.recordLoss(r) // an old copy may still have the lost blobs
	}
	tx.recordCopy(j, o.Copy, func(c *RepositoryCopy) bool {
		if !p.GiveUp {
			c.ScrubbedAt, c.Suspect = tx.At, false
		}
		return true
	})
}

// checkGiveUp checks that the primary storage is known to have lost blobs, that no copy can
// have them, and that a later verification has shown which backups are damaged. Storages
// with copies give up lost blobs by themselves when the primary does not miss them.
func (tx *Tx) checkGiveUp(r *Repository, j *Job) error {
	if j.Wish != r.Storages[0] {
		return invalidField("give_up", "%s is a copy and gives up lost data by itself; name the primary storage, %s", tx.nodeName(j.Wish), tx.nodeName(r.Storages[0]))
	}
	h, ok := tx.RepositoryCopies.Get(RepositoryCopyID(r.ID, j.Wish))
	if !ok || h.Lost == 0 {
		return Errorf(Conflict, "%s has no known losses in repository %s; a scrub finds out", tx.nodeName(j.Wish), r.Name)
	}
	for _, id := range r.Storages[1:] {
		if !tx.hasCopy(r, id) {
			continue
		}
		if n, ok := tx.Nodes.Get(id); ok && !n.Up() {
			return Errorf(Conflict, "%s has a copy of repository %s and is %s; it may have the lost data", n.Name, r.Name, n.Status)
		}
		if h.Failures == 0 {
			return Errorf(Conflict, "%s has a copy of repository %s that may have the lost data; it is asked for it automatically, so wait for that", tx.nodeName(id), r.Name)
		}
	}
	for v := range tx.Jobs.By("repository", r.ID) {
		if v.Kind == VerifyJob && v.Backup == "" && (v.Status == Succeeded || v.Status == Failed) && v.FinishedAt > h.ScrubbedAt {
			return nil
		}
	}
	return Errorf(Conflict, "verify repository %s first, to see which backups are damaged", r.Name)
}
