package backupapi

import (
	"slices"

	"bcm/fsm"
)

// storagesOf adds the storages of the stripes to those of a backup, unless the stripes have changed since.
func storagesOf(v *fsm.View, b *fsm.Backup) []string {
	r, ok := v.Repositories.Get(b.Repository)
	if !ok || len(r.Stripes) == 0 || b.StartedAt < r.StripedAt {
		return b.Storages
	}

	all := slices.Clone(b.Storages)
	for _, stripe := range fsm.OpenVolumes(v.Tables, r) {
		if len(stripe.Storages) > 0 && !slices.Contains(all, stripe.Primary()) {
			all = append(all, stripe.Primary())
		}
	}

	return all
}
