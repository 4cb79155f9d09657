package orderdiff

import (
	"cmp"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/division"
	"bcm/fsm/volumes"
)

// markVolumes adds the nodes that store or back up a repository with further volumes, if any row
// about this repository has changed. Their grants, quotas and sources depend on all of its volumes.
// It returns false when the changes are not known.
func markVolumes(old, v *fsm.View, nodes map[string]bool) bool {
	if !volumes.Exist(v.Tables) {
		return true
	}

	mark := func(namespace string) bool {
		markRepository(old, namespace, nodes)
		markRepository(v, namespace, nodes)

		return true
	}

	return everyChange(old.Repositories, v.Repositories, func(before, after *catalog.Repository) bool {
		return mark(cmp.Or(after, before).ID)
	}) && everyChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *catalog.RepositoryCopy) bool {
		return mark(cmp.Or(after, before).Repository)
	}) && everyChange(old.Usages, v.Usages, func(before, after *catalog.Usage) bool {
		return mark(cmp.Or(after, before).Repository)
	}) && everyChange(old.Backups, v.Backups, func(before, after *catalog.Backup) bool {
		return mark(cmp.Or(after, before).Repository)
	}) && everyChange(old.Jobs, v.Jobs, func(before, after *catalog.Job) bool {
		return mark(cmp.Or(after, before).Repository)
	}) && everyChange(old.Divisions, v.Divisions, func(before, after *division.Division) bool {
		return mark(repositoryOfRun(v, cmp.Or(after, before).ID))
	})
}

// markRepository adds the storages and the backups' nodes of the repository to which a namespace
// belongs, if it has further volumes.
func markRepository(v *fsm.View, namespace string, nodes map[string]bool) {
	r, ok := v.Repositories.Get(v.WholeRepository(namespace))
	if !ok || len(r.Volumes) == 0 {
		return
	}

	for _, volume := range volumes.All(v.Tables, r) {
		for _, storage := range volume.Storages {
			nodes[storage] = true
		}
	}

	for b := range v.Backups.By("written", r.ID) {
		nodes[b.Node] = true
	}
}

// repositoryOfRun returns the id of the repository of a backup or a job, "" if there is none.
func repositoryOfRun(v *fsm.View, id string) string {
	if b, ok := v.Backups.Get(id); ok {
		return b.Repository
	}
	if j, ok := v.Jobs.Get(id); ok {
		return j.Repository
	}

	return ""
}
