package fsm

import (
	"slices"

	"bcm/fsm/options"
	"bcm/fsm/usage"
)

// Jobs of this kind copy a repository from one storage to another.
const (
	CopyJob   JobKind   = "copy"
	CopyOrder OrderKind = "copy"
)

// CopyPayload has the fields that only copies of repositories need.
type CopyPayload struct {
	noPayload
	Trim   Trim `cbor:"trim,omitempty"`
	Repair bool `cbor:"repair,omitempty"` // it only brings back what its storage has lost
}

func (*CopyPayload) rule() jobRule {
	return jobRule{kind: CopyJob, right: DataWrite, role: RoleStorage, whole: true, named: true, may: []Permission{MayRead}}
}

func (p *CopyPayload) request(_ *Tx, c *CreateJob) error {
	p.Trim, p.Repair = c.Trim, c.Repair
	return nil
}

func (p *CopyPayload) prepare(tx *Tx, c *CreateJob, j *Job) error {
	if j.Storage == "" || j.Storage == j.Wish {
		return invalidField("storage", "name another storage from which to copy")
	}
	r, err := c.repositoryOf(tx, j)
	if err != nil {
		return err
	}
	if !slices.Contains(r.Storages, j.Storage) {
		return invalidField("storage", "storage %s has no data of repository %s", c.Storage, r.Name)
	}
	if !slices.Contains([]Trim{TrimNone, TrimBounded, TrimAll}, p.Trim) {
		return invalidField("trim", "%q is not a way to trim a copy", p.Trim)
	}
	if p.Trim != TrimNone && p.Repair {
		return invalidField("trim", "%s is the first storage, to which backups are written; it only gets back "+
			"what it has lost, and is never trimmed, so leave out trim", tx.nodeName(j.Wish))
	}
	return nil
}

func (p *CopyPayload) fillOrder(v *View, j *Job, o *Order) {
	o.Trim, o.Repair, o.Doubted = p.Trim, p.Repair, v.UsageOf(j.Repository, j.Wish).Doubted()
}

func (p *CopyPayload) record(tx *Tx, j *Job, o *Outcome) {
	tx.recordCopy(j, o.Copy, func(c *RepositoryCopy) bool {
		if p.Repair {
			return o.Copy.Lost == 0 // otherwise no storage that was asked has them; another one may have them later
		}
		c.AsOf, c.Differ, c.Extra = j.AssignedAt, o.Copy.Differ, o.Copy.Extra
		tx.changeUsage(c.Repository, c.Storage, func(u *usage.Copy) { u.Compared(c.Differ + c.Extra) })
		if c.Heal == j.Storage {
			c.Heal = ""
		}
		if p.Trim != TrimNone {
			c.TrimmedAt = j.AssignedAt
		}
		return true
	})
}

// repositoryOf returns the repository of a job that runs on a storage, which must have data
// of it.
func (c *CreateJob) repositoryOf(tx *Tx, j *Job) (*Repository, error) {
	r, _ := tx.Repositories.Get(j.Repository)
	if !slices.Contains(r.Storages, j.Wish) {
		return nil, invalidField("node", "storage %s has no data of repository %s", c.Node, r.Name)
	}
	return r, nil
}

// Trim is what a copy does with blobs that its source no longer has.
type Trim = options.Trim

// The ways to trim.
const (
	TrimNone    = options.TrimNone
	TrimBounded = options.TrimBounded
	TrimAll     = options.TrimAll
)
