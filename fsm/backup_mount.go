package fsm

import (
	"slices"
	"time"

	"bcm/fsm/table"
)

// MountLease is how long a mount keeps its backup without a renewal.
const MountLease = 2 * time.Hour

// Mount is a user's mount of a backup. The backup can't be deleted meanwhile.
type Mount struct {
	ID        string     `cbor:"id"`
	By        string     `cbor:"by"`
	RenewedAt table.Time `cbor:"renewed_at"`
	// name of the user who has ended it by force; the entry then only prevents a renewal
	EndedBy string `cbor:"ended_by,omitempty" since:"15"`
}

// LiveMounts returns the mounts that keep the backup, in a new slice.
func (b *Backup) LiveMounts(at table.Time) []Mount {
	return slices.DeleteFunc(b.LeasedMounts(at), func(m Mount) bool { return m.EndedBy != "" })
}

// LeasedMounts returns the mounts whose lease has not run out, in a new slice.
func (b *Backup) LeasedMounts(at table.Time) []Mount {
	return slices.DeleteFunc(slices.Clone(b.Mounts), func(m Mount) bool { return m.RenewedAt.Add(MountLease) <= at })
}

// LiveMount returns one of [Backup.LiveMounts], or nil.
func (b *Backup) LiveMount(id, by string, at table.Time) *Mount {
	for _, m := range b.LiveMounts(at) {
		if m.ID == id && m.By == by {
			return &m
		}
	}

	return nil
}
