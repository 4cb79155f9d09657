package simulation

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"

	"bcm/internal/test/soak/remains"
	"bcm/internal/test/soak/world"
)

const keyFile = "kopia.repository"

// inventory is what the storages really have, and where the grid wants it.
type inventory struct {
	blobs       map[string]map[world.Blob][]byte // by storage
	quarantined map[string]map[world.Blob][]byte
	trash       map[string]map[world.Blob][]byte
	volumes     map[string]shownVolume // by id
	clients     map[string]string      // by the id of a volume
	oldCopies   map[string][]shownCopy // of the repository, by the id of a volume
}

// takeInventory also brings the model up to date.
func (s *Simulation) takeInventory() (inventory, error) {
	if err := s.observe(); err != nil {
		return inventory{}, err
	}

	return s.readInventory()
}

func (s *Simulation) readInventory() (inventory, error) {
	inv := inventory{volumes: map[string]shownVolume{}, clients: map[string]string{}}
	inv.oldCopies = map[string][]shownCopy{}

	repositories, err := list[shownRepository](s, "repositories")
	for _, r := range repositories {
		for _, v := range append(r.Volumes, r.shownVolume) {
			inv.volumes[v.ID], inv.clients[v.ID] = v, firstName(r.Name)
			inv.oldCopies[v.ID] = r.OldCopies
		}
	}

	inv, failure := s.readStorages(inv)
	return inv, errors.Join(err, failure)
}

// readStorages returns an inventory with the blobs of this moment. It needs no leader.
func (s *Simulation) readStorages(inv inventory) (_ inventory, err error) {
	inv.blobs, inv.quarantined = map[string]map[world.Blob][]byte{}, map[string]map[world.Blob][]byte{}
	inv.trash = map[string]map[world.Blob][]byte{}

	for _, m := range s.allStorages() {
		if inv.blobs[m.Name], err = m.Blobs(); err != nil {
			return inv, err
		}
		if inv.quarantined[m.Name], err = m.Quarantined(); err != nil {
			return inv, err
		}
		if inv.trash[m.Name], err = m.Trash(); err != nil {
			return inv, err
		}

		if m.InBucket {
			inv.dropPurged(m)
		}

		for b, data := range inv.blobs[m.Name] {
			if b.Name == keyFile && s.keys[b.Namespace] == nil {
				s.keys[b.Namespace], _ = remains.ReadKey(data) // each fault takes an inventory first
			}
		}
	}

	return inv, nil
}

// dropPurged leaves out the old copies that a bucket has deleted with a permit. Locks keep their objects for some
// days, but no repair reads them; see docs/reference/last-copy.md.
func (inv inventory) dropPurged(bucket *world.Machine) {
	log, _ := os.ReadFile(bucket.Log) // a process that has run has one
	isKeptHere := func(c shownCopy) bool { return c.Storage == bucket.Name && c.State != "scheduled" }

	for volume := range inv.volumes {
		last := func(event string) int { return bytes.LastIndex(log, []byte(event+": namespace="+volume+" ")) }
		wasPurged := last("old copy deleted") > last("old copy released")
		isBack := inv.counts(bucket.Name, volume) || slices.ContainsFunc(inv.oldCopies[volume], isKeptHere)
		if wasPurged && !isBack {
			maps.DeleteFunc(inv.blobs[bucket.Name], func(b world.Blob, _ []byte) bool { return b.Namespace == volume })
		}
	}
}

// counts reports whether a storage should have a volume. A removable disk is only an addition.
func (inv inventory) counts(storage, volume string) bool {
	v, known := inv.volumes[volume]
	return !known && !isRemovable(storage) || slices.Contains(v.Storages, storage)
}

// has reports whether some storage that should have a blob has it with this content.
func (inv inventory) has(b world.Blob, data []byte) bool {
	for storage, blobs := range inv.blobs {
		if inv.counts(storage, b.Namespace) && bytes.Equal(blobs[b], data) {
			return true
		}
	}

	return false
}

// copies returns what the storages that should have a repository have of it, with the intact rest of damaged packs.
func (inv inventory) copies(repository string) (all []remains.Copy) {
	for storage := range inv.blobs {
		c := remains.Copy{}
		for _, blobs := range []map[world.Blob][]byte{inv.quarantined[storage], inv.blobs[storage]} {
			for b, data := range blobs {
				if strings.HasPrefix(b.Namespace, repository) && inv.counts(storage, b.Namespace) {
					c[b.Name] = data
				}
			}
		}

		all = append(all, c)
	}

	return all
}

// everything returns all bytes of a repository on any storage: also old copies, the trash and the quarantine.
func (inv inventory) everything(repository string) (all []remains.Copy) {
	for storage := range inv.blobs {
		onDisk := []map[world.Blob][]byte{inv.blobs[storage], inv.trash[storage], inv.quarantined[storage]}
		for _, blobs := range onDisk {
			c := remains.Copy{}
			for b, data := range blobs {
				if strings.HasPrefix(b.Namespace, repository) {
					c[b.Name] = data
				}
			}

			all = append(all, c)
		}
	}

	return all
}

// wholeSnapshots returns the snapshots that can be restored without a repair.
func (s *Simulation) wholeSnapshots(inv inventory) map[string]bool {
	all := map[string]bool{}
	for repository, key := range s.keys {
		maps.Copy(all, remains.Snapshots(key, inv.copies(repository)))
	}

	return all
}

// salvageableSnapshots returns the snapshots of which each byte is still somewhere.
func (s *Simulation) salvageableSnapshots(inv inventory) map[string]bool {
	all := map[string]bool{}
	for repository, key := range s.keys {
		maps.Copy(all, remains.Salvageable(key, inv.everything(repository)))
	}

	return all
}
