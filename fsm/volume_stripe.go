package fsm

import (
	"cmp"
	"slices"
)

// MaxStripes is the greatest number of volumes that are written at once.
const MaxStripes = 16

// WantedStripes returns to how many volumes of a repository its clients want to write at once.
func (t *Tables) WantedStripes(repository string) int {
	wanted := 1
	for c := range t.Clients.By("striped", repository) {
		wanted = max(wanted, c.Stripes)
	}

	return wanted
}

// OpenVolumes returns the volumes that get the new data of a repository: its stripes, or else the newest.
func OpenVolumes(t *Tables, r *Repository) []*Repository {
	return slices.DeleteFunc(AllVolumes(t, r), func(volume *Repository) bool { return !r.IsOpen(volume.ID) })
}

// IsOpen reports whether a volume of the repository gets new data.
func (r *Repository) IsOpen(volume string) bool {
	switch {
	case len(r.Stripes) > 0:
		return slices.Contains(r.Stripes, volume)
	case len(r.Volumes) > 0:
		return volume == r.Volumes[len(r.Volumes)-1]
	}

	return volume == r.ID
}

// WritesTo reports whether a storage is the primary of an open volume of a repository.
func WritesTo(t *Tables, r *Repository, storage string) bool {
	return slices.ContainsFunc(OpenVolumes(t, r), func(volume *Repository) bool { return volume.Primary() == storage })
}

// CountStripeStorages returns how many storages could have stripes of a client.
func (t *Tables) CountStripeStorages(c *Client) int {
	suitable := map[bool]int{} // by whether they are buckets
	for n := range t.Nodes.By("role", RoleStorage) {
		if n.Mode != Draining && n.WhyUnfit(&c.Placement.Storages) == "" && (!n.InBucket() || n.Bucket.Owner) {
			suitable[n.InBucket()]++
		}
	}

	return cmp.Or(suitable[false], suitable[true]) // as for the primary, disks come first
}
