package copies

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
)

// LostBackups returns the lost backups of a repository, the oldest first.
func LostBackups(v *fsm.View, r *catalog.Repository) (lost []*catalog.Backup) {
	if !hasLostData(v, r) {
		return nil
	}

	for c := range v.Clients.By("repository", r.ID) {
		for b := range v.Backups.By("client", c.ID) {
			if b.Repository == r.ID && v.IsBackupLost(b) {
				lost = append(lost, b)
			}
		}
	}

	slices.SortFunc(lost, func(a, b *catalog.Backup) int { return cmp.Compare(a.FinishedAt, b.FinishedAt) })
	return lost
}

func hasLostData(v *fsm.View, r *catalog.Repository) bool {
	for h := range v.RepositoryCopies.By("repository", r.ID) {
		if h.LostTo != 0 {
			return true
		}
	}

	return r.LostTo != 0
}
