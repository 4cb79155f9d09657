package plan

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/grid"
)

// promoteAfter is how long the primary storage may be offline before a complete copy replaces
// it. It is longer than a running backup waits for the storage.
const promoteAfter = 20 * time.Minute

// Copy keeps the further copies of a repository up to date with the primary storage: after backups,
// after prunes, and when a storage is new to the repository. A storage that has lost data gets it
// back from another one. If the primary storage is removed, draining or offline for long, a
// complete copy replaces it.
func Copy(v *fsm.View, now time.Time) (do []fsm.Command, next time.Time) {
	return copyPlan(lastRepeat).decideAll(v, now)
}

// copyPlan considers each repository that is stored on several storages.
func copyPlan(maxPause time.Duration) *objects {
	return &objects{
		all: func(v *fsm.View, _ time.Time) iter.Seq[string] { return filled(v) },
		touched: func(old, v *fsm.View, touch func(string)) bool {
			return eachChange(old.Repositories, v.Repositories, func(was, is *catalog.Repository) {
				touch(cmp.Or(is, was).ID)
			}) &&
				eachChange(old.RepositoryCopies, v.RepositoryCopies, func(was, is *catalog.RepositoryCopy) {
					touch(cmp.Or(is, was).Repository)
				}) &&
				eachChange(old.Jobs, v.Jobs, func(was, is *catalog.Job) { touch(cmp.Or(is, was).Repository) }) &&
				eachChange(old.Backups, v.Backups, func(was, is *catalog.Backup) {
					touch(cmp.Or(is, was).Repository)
				}) &&
				eachChange(old.Nodes, v.Nodes, func(was, is *grid.Node) {
					if was != nil && is != nil && was.Up() && is.Up() && was.Mode == is.Mode {
						return // only a regular status report
					}

					for r := range v.Repositories.By("storage", cmp.Or(is, was).ID) {
						touch(r.ID)
					}
				})
		},
		decider: func(v *fsm.View, now time.Time) decision {
			return func(id string) ([]fsm.Command, time.Time) {
				c := copyPass{
					v:        v,
					now:      now,
					maxPause: maxPause,
				}

				r, ok := v.Repositories.Get(id)
				if ok && r.Filled && len(r.Storages) > 1 {
					c.decide(r)
				}

				return c.do, c.next
			}
		},
	}
}

// copyPass decides about one repository.
type copyPass struct {
	v        *fsm.View
	now      time.Time
	maxPause time.Duration // after a failed job
	do       []fsm.Command
	next     time.Time
}

func (c *copyPass) decide(r *catalog.Repository) {
	if promote := c.promote(r); promote != nil {
		c.do = append(c.do, promote)
		return
	}

	first := r.Storages[0]
	main, ok := c.v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, first))
	if !ok || main.ChangedAt == 0 || !usable(c.v, first) {
		return
	}

	if main.Heal != "" && slices.Contains(r.Storages, main.Heal) {
		// Restore the primary's missing data first. Until then, the other copies must not be
		// compared with it: they would count as complete, or lose data that it lacks.
		c.create(r, main, jobcmd.CreateJob{Node: first, Storage: main.Heal}, main)
		return
	}

	source := c.healthy(r, main)
	if main.Lost > 0 && source != "" {
		c.create(r, main, jobcmd.CreateJob{
			Node:    first,
			Storage: source,
			Repair:  true,
		}, main)
	}

	for _, id := range r.Storages[1:] {
		have, ok := c.v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, id))
		if !ok {
			have = &catalog.RepositoryCopy{Meta: fsm.Meta{ID: catalog.RepositoryCopyID(r.ID, id)}}
		}

		// Data that the source has lost must not be trimmed as pruned.
		trim := main.PrunedAt >= have.TrimmedAt && main.PrunedAt != 0 && main.Lost == 0
		if have.AsOf > main.ChangedAt && have.Lost == 0 && !trim {
			continue
		}

		job := jobcmd.CreateJob{Node: id, Storage: first}
		if trim {
			job.Trim = catalog.TrimBounded
		}

		c.create(r, have, job, main)
	}
}

// create creates a job that gives a storage the missing data, unless such a job is unfinished
// or has just failed. Its id depends on the state that the plan saw.
func (c *copyPass) create(
	r *catalog.Repository,
	have *catalog.RepositoryCopy,
	job jobcmd.CreateJob,
	main *catalog.RepositoryCopy,
) {
	if c.busy(r.ID, job.Node) || !usable(c.v, job.Node) {
		return
	}

	if at := repeatAt(have, c.maxPause); at.After(c.now) {
		c.next = earlier(c.next, at)
		return
	}

	job.ID = idOf("copy", have.ID, fmt.Sprint(r.Index, have.Index, main.ChangedAt, main.PrunedAt))
	job.Kind, job.Repository = catalog.CopyJob, r.ID
	c.do = append(c.do, &job)
}

// healthy returns another storage that may have the data that the primary one has lost, or "" if
// there is none. After each failure it returns the next one.
func (c *copyPass) healthy(r *catalog.Repository, main *catalog.RepositoryCopy) string {
	var all []string
	for _, id := range r.Storages[1:] {
		h, ok := c.v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, id))
		if ok && h.AsOf != 0 && usable(c.v, id) {
			all = append(all, id)
		}
	}

	if len(all) == 0 {
		return ""
	}

	return all[int(main.Failures)%len(all)]
}

// promote replaces a primary storage that is lost or draining by the best copy. It returns nil
// if the storage is neither, or if no copy is suitable. An incomplete copy is suitable only if
// the primary storage was removed.
func (c *copyPass) promote(r *catalog.Repository) fsm.Command {
	first, known := c.v.Nodes.Get(r.Storages[0])
	if known && first.Mode != grid.Draining {
		if first.Up() || first.Mode == grid.Maintenance {
			return nil
		}

		if back := max(first.LastSeen, first.UpdatedAt).Add(promoteAfter).Time(); back.After(c.now) {
			c.next = earlier(c.next, back)
			return nil
		}
	}

	var best *catalog.RepositoryCopy
	for _, id := range r.Storages[1:] {
		h, ok := c.v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, id))
		if ok &&
			h.AsOf != 0 &&
			(!known || c.v.Complete(r, id)) &&
			usable(c.v, id) &&
			(best == nil || h.AsOf > best.AsOf) {
			best = h
		}
	}

	if best == nil || c.v.Changing(r) {
		return nil
	}

	return &catalogcmd.PromoteCopy{
		Repository: r.ID,
		From:       r.Index,
		Storage:    best.Storage,
	}
}

// usable reports whether jobs can use a storage. Draining storages get no new repositories, but
// still serve those that they have.
func usable(v *fsm.View, id string) bool {
	n, ok := v.Nodes.Get(id)
	return ok && n.Up() && n.Mode != grid.Maintenance
}

// busy reports whether there is an unfinished copy job to a storage.
func (c *copyPass) busy(repository, storage string) bool {
	for j := range c.v.Jobs.By("open", repository) {
		if j.Kind == catalog.CopyJob && j.Wish == storage {
			return true
		}
	}

	return false
}
