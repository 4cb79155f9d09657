package fsm

import "iter"

// BackupsIn returns the good backups that the clients of a repository have in it, lost ones included.
func (t *Tables) BackupsIn(repository string) iter.Seq[*Backup] {
	return func(yield func(*Backup) bool) {
		for c := range t.Clients.By("repository", repository) {
			for b := range t.Backups.By("restorable", c.ID) {
				if b.Repository == repository && !yield(b) {
					return
				}
			}
		}
	}
}

// HasBackups reports whether the cluster knows a good backup in a repository, even a lost one.
// An adopted repository may have any.
func (t *Tables) HasBackups(repository string) bool {
	for range t.BackupsIn(repository) {
		return true
	}
	return t.FoundRepositories.Has(repository)
}
