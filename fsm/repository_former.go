package fsm

// CountWriters returns the number of clients whose new backups go to a repository. It leaves out
// those that only have earlier backups there.
func (t *Tables) CountWriters(repository string) (n int) {
	for c := range t.Clients.By("repository", repository) {
		if c.Repository == repository {
			n++
		}
	}

	return n
}

// NextAttempt returns a waiting backup as its next attempt will run: in the repository that its
// client has now. The row itself changes only then, because the last attempt may still report.
func (t *Tables) NextAttempt(b *Backup) *Backup {
	c, ok := t.Clients.Get(b.Client)
	if !ok || c.Repository == b.Repository {
		return b
	}

	next := *b
	next.Repository, next.Snapshot = c.Repository, ""

	return &next
}
