package fsm

import "slices"

// An exclusive prune deletes unused data at once. Other prunes keep it for days, because a running backup may
// rely on it, and a reader may still look for it in its old place. So no such run is live during an exclusive
// prune, and the storages withdraw the grants of attempts that the cluster has given up.

// WhyNotExclusive returns why the prunes of a repository must keep their margins, "" if they need not.
func (t *Tables) WhyNotExclusive(r *Repository) string {
	switch {
	case t.ReplaysBefore(15):
		return "the upgrade of the cluster is not finished"
	case t.Clock().Unconfirmed():
		return "the cluster's time is not confirmed"
	case r.Repair.IsRunning():
		return "it is being repaired"
	case len(t.LostClients(r.ID)) > 0:
		return "it has lost clients, and a storage with their newer data may still turn up; add them again"
	case len(t.DamagedBackups(r.ID)) > 0:
		return "its unused data may heal damaged backups; run bcm storage repository repair"
	case t.PrimaryCopy(r).InBucket(): // an upload to a bucket may outlast its request
		return "its primary copy is in a bucket"
	}

	nodes := slices.Collect(t.Nodes.By("role", RoleBackupManager))
	ids := []string{r.Primary()}
	for c := range t.Clients.By("repository", r.ID) {
		ids = append(ids, c.Node)
	}

	for _, id := range ids {
		if n, ok := t.Nodes.Get(id); ok {
			nodes = append(nodes, n)
		}
	}

	for _, n := range nodes {
		if n.Predates(15) {
			return n.Name + " needs an upgrade"
		}
	}

	return ""
}

// WhyLocked returns a reason while an exclusive prune keeps other runs out of a repository or volume, otherwise "".
func (t *Tables) WhyLocked(repository string) string {
	for j := range t.Jobs.By("lease", t.WholeRepository(repository)) {
		if j.Exclusive {
			return "prune " + j.ID + " is freeing space, and needs the repository for itself"
		}
	}

	return ""
}

// WhyExcluded returns why a job can't start because it or a live job is an exclusive prune, otherwise "".
func (t *Tables) WhyExcluded(j *Job) string {
	r, ok := t.Repositories.Get(j.Repository)
	if !ok || j.Kind == ScrubJob {
		return ""
	}
	if !j.Exclusive {
		return t.WhyLocked(r.ID)
	}

	for b := range t.Backups.By("written", r.ID) {
		return "backup " + b.ID + " must end first"
	}

	for _, volume := range AllVolumes(t, r) {
		for other := range t.Jobs.By("open", volume.ID) {
			if other.Status.Live() && other.Kind != ScrubJob {
				return string(other.Kind) + " " + other.ID + " must end first"
			}
		}
	}

	return ""
}
