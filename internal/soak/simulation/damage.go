package simulation

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"bcm/internal/soak/world"
)

// damage is data of a client that a fault has taken from a storage.
type damage struct {
	client, volume string
	storage        *world.Machine
	hidden         bool // only reading shows it, and no other storage has the data
}

// spoils reports whether a later backup may rely on the damaged data.
func (d damage) spoils(b *backup) bool { return d.hidden && d.client == b.source.client }

// inventory is what the storages really have, and where the grid wants it.
type inventory struct {
	blobs   map[string]map[world.Blob][]byte // by storage
	volumes map[string]shownVolume           // by id
	clients map[string]string                // by the id of a volume
}

func (s *Simulation) takeInventory() (inv inventory, err error) {
	if slices.ContainsFunc(s.faults, func(f *fault) bool { return f.hangs && f.machine.Role == world.Storage }) {
		return inv, errors.New("the disk of a storage can't be read")
	}

	repositories, err := list[shownRepository](s, "repositories")
	err = errors.Join(err, s.observe())

	inv = inventory{map[string]map[world.Blob][]byte{}, map[string]shownVolume{}, map[string]string{}}
	for _, r := range repositories {
		for _, v := range append(r.Volumes, r.shownVolume) {
			inv.volumes[v.ID], inv.clients[v.ID] = v, firstName(r.Name)
		}
	}

	for _, m := range s.machines(world.Storage) {
		blobs, failure := m.Blobs()
		inv.blobs[m.Name], err = blobs, errors.Join(err, failure)
	}

	return inv, err
}

// hasOtherCopy reports whether a blob of a storage is also on another one that should have it.
func (inv inventory) hasOtherCopy(m *world.Machine, b world.Blob) bool {
	return slices.ContainsFunc(inv.volumes[b.Namespace].Storages, func(other string) bool {
		return other != m.Name && bytes.Equal(inv.blobs[other][b], inv.blobs[m.Name][b])
	})
}

// excuse notes that the backups of a client since some time may be destroyed.
func (s *Simulation) excuse(client string, since time.Time) {
	s.note("the backups of %s since %v may be destroyed", client, since.UTC())
	for _, b := range s.backups {
		if b.source.client == client && (b.goodAt.IsZero() || !b.goodAt.Before(since)) {
			b.excused = true
		}
	}
}

func (s *Simulation) isDamaged(client string) bool {
	return slices.ContainsFunc(s.damage, func(d damage) bool { return d.client == client })
}

func flipBit(data []byte) []byte {
	changed := bytes.Clone(data)
	changed[len(changed)/3] ^= 1

	return changed
}

// blobKinds are the beginnings of the names of blobs.
var blobKinds = []string{"kopia.repository", "kopia.maintenance", "bcm", "p", "q", "xn", "xe", "xs", "xr", "xw"}

// vitalKinds are chosen more often, because each restore needs them.
var vitalKinds = []string{"kopia.repository", "p", "xn"}

// pickBlob returns a blob of a storage. It chooses the kind first, so that rare kinds are not spared.
func (inv inventory) pickBlob(r *rand.Rand, m *world.Machine) (b world.Blob, ok bool) {
	byKind := map[string][]world.Blob{}
	for b, data := range inv.blobs[m.Name] {
		i := slices.IndexFunc(blobKinds, func(kind string) bool { return strings.HasPrefix(b.Name, kind) })
		if i >= 0 && inv.clients[b.Namespace] != "" && len(data) > 0 {
			byKind[blobKinds[i]] = append(byKind[blobKinds[i]], b)
		}
	}

	if len(byKind) == 0 {
		return b, false
	}

	kinds := slices.Sorted(maps.Keys(byKind))
	for _, kind := range vitalKinds {
		if byKind[kind] != nil {
			kinds = append(kinds, kind, kind)
		}
	}

	all := byKind[pick(r, kinds)]
	slices.SortFunc(all, func(a, b world.Blob) int {
		return cmp.Or(cmp.Compare(inv.clients[a.Namespace], inv.clients[b.Namespace]), cmp.Compare(a.Name, b.Name))
	})

	return pick(r, all), true
}

// damageBlob returns a cause that gives a blob other content.
func damageBlob(change func([]byte) []byte) cause {
	return func(s *Simulation, r *rand.Rand) (fault, error) {
		inv, err := s.takeInventory()
		if err != nil {
			return fault{}, err
		}

		m := s.pickMachine(r, world.Storage)
		for tries := 0; len(inv.blobs[m.Name]) == 0 && tries < 5; tries++ {
			m = s.pickMachine(r, world.Storage)
		}

		b, ok := inv.pickBlob(r, m)
		if !ok {
			return fault{}, errNothing
		}

		data, client := change(inv.blobs[m.Name][b]), inv.clients[b.Namespace]
		s.note("%v of %s", b, client)

		// The cluster can replace all blobs but packs and indexes.
		destroyed := strings.ContainsAny(b.Name[:1], "pqx") && !inv.hasOtherCopy(m, b)
		if destroyed {
			s.excuse(client, time.Time{})
		}

		s.damage = append(s.damage, damage{client, b.Namespace, m, destroyed && data != nil})
		return fault{}, m.Damage(b, data)
	}
}

// loseBlobs notes that a storage loses what it has got since some time.
func (s *Simulation) loseBlobs(inv inventory, m *world.Machine, since time.Time) {
	volumes := map[string]bool{} // whether data of each is destroyed
	for b := range inv.blobs[m.Name] {
		volumes[b.Namespace] = volumes[b.Namespace] || !inv.hasOtherCopy(m, b)
	}

	var losses []damage
	for id, destroyed := range volumes {
		client, safeUntil := inv.clients[id], since
		for _, c := range inv.volumes[id].Copies {
			if c.Storage != m.Name && c.AsOf.After(safeUntil) {
				safeUntil = c.AsOf
			}
		}

		if s.isDamaged(client) {
			safeUntil = time.Time{}
		}
		if destroyed {
			s.excuse(client, safeUntil)
		}

		losses = append(losses, damage{client: client, volume: id, storage: m})
	}

	s.damage = append(s.damage, losses...)
}

// saveOrPutBackImage makes images of all machines, and the next time puts one of them back.
func saveOrPutBackImage(s *Simulation, r *rand.Rand) (fault, error) {
	inv, err := s.takeInventory()
	if err != nil {
		return fault{}, err
	}

	m := s.pickMachine(r, pick(r, []world.Role{world.Storage, world.Storage, world.Manager, world.BackupManager}))
	if len(s.images) > 0 {
		m = slices.Collect(maps.Keys(s.images))[0]
	}

	// A manager that forgets its log counts as failed, so the others must work.
	if s.hasFault(func(other *world.Machine) bool { return other == m || m.Role == world.Manager }) {
		return fault{}, errUnhealthy
	}

	m.Kill()
	defer m.Start()

	savedAt, saved := s.images[m]
	if !saved {
		s.images[m] = time.Now()
		return fault{}, m.SaveImage()
	}

	s.note("putting back %s", m.Name)
	clear(s.images)
	if m.Role == world.Storage && !m.InBucket {
		s.loseBlobs(inv, m, savedAt)
	}
	if m.Role == world.Storage && r.IntN(2) == 0 {
		return fault{}, m.PutBack(m.StorageDir)
	}

	return fault{}, m.PutBack(m.DataDir, m.StorageDir)
}

func (s *Simulation) hasFault(on func(*world.Machine) bool) bool {
	return slices.ContainsFunc(s.faults, func(f *fault) bool { return f.machine != nil && on(f.machine) })
}

// replaceMachine destroys a machine, and lets an empty one with its name join.
func replaceMachine(s *Simulation, r *rand.Rand) (fault, error) {
	inv, err := s.takeInventory()
	if err != nil {
		return fault{}, err
	}

	m := s.pickMachine(r)
	m.Kill()
	if m.Role == world.Storage && !m.InBucket {
		s.loseBlobs(inv, m, time.Time{})
	}

	s.state = nil // it wouldn't know the new node
	clear(s.images)
	time.Sleep(20 * time.Second)

	err = errors.Join(world.Erase(m.DataDir, m.StorageDir),
		await(time.Minute, func() error { return s.remove("nodes/" + m.Name + "?force=true") }))
	if err == nil {
		err = s.replace(m)
	}
	if err != nil {
		return fault{}, Healed.broken("%s can't be replaced: %v", m.Name, err)
	}

	return fault{}, nil
}
