package hiding

import "bcm/fsm"

// RepositoryGuards returns the guards of everything in a repository: its clients, and their tasks.
func RepositoryGuards(v *fsm.View, repository string) Guards {
	guards := v.GuardsOfAllData(repository)
	for c := range v.Clients.By("repository", v.WholeRepository(repository)) {
		for t := range v.Tasks.By("client", c.ID) {
			guards = append(guards, fsm.ObjectRef{Noun: v.Tasks.Name(), ID: t.ID})
		}
	}

	return guards
}

// JobLogGuards returns the guards of a job's log and error, in addition to those of the job. The
// verification of a whole repository reports on the files of all tasks in it.
func JobLogGuards(v *fsm.View, j *fsm.Job) Guards {
	if j.Kind != fsm.VerifyJob || j.Backup != "" {
		return nil
	}

	return RepositoryGuards(v, j.Repository)
}

// SeesInSearch reports whether a search may return a row. A search must not match a text that the
// user can't read.
func (f *Filter) SeesInSearch(row any) bool {
	j, ok := row.(*fsm.Job)
	if ok && j.Error != "" {
		return f.Sees(j) && f.Sees(JobLogGuards(f.view, j))
	}

	return f.Sees(row)
}

// CheckSnapshot returns an error if the user may not read a snapshot in the repository with an id
// or a name. A snapshot without a backup may belong to any task of the repository.
func (f *Filter) CheckSnapshot(repository, snapshot string) error {
	r, ok := f.view.Repositories.Find(repository)
	if !ok || !f.HidesAnything() {
		return nil
	}

	for c := range f.view.Clients.By("repository", r.ID) {
		for b := range f.view.Backups.By("client", c.ID) {
			if b.Snapshot == snapshot {
				return f.Check(b)
			}
		}
	}

	return f.Check(RepositoryGuards(f.view, r.ID))
}

// SeesSnapshot reports whether the user may see a snapshot of a visible repository, given the id of
// its backup and the name of its task.
func (f *Filter) SeesSnapshot(backup, task string) bool {
	if b, ok := f.view.Backups.Get(backup); ok {
		return f.Sees(b)
	}

	t, ok := f.view.Tasks.Named(task)

	return !ok || f.Sees(t)
}
