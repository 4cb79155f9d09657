package simulation

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// harm is what happens to a blob.
type harm string

const (
	missing          harm = "missing"
	changed          harm = "changed"
	behindCache      harm = "changed behind the cache"
	unreadable       harm = "unreadable"
	unreadableHeader harm = "wholly unreadable"
)

var harms = []harm{missing, changed, unreadable, unreadableHeader, behindCache}

// harmBlob damages a blob behind the back of its storage. A bucket has changed bytes instead of bad sectors.
func (s *Simulation) harmBlob(inv inventory, m *world.Machine, b world.Blob, h harm) (err error) {
	isChangedIndexFile := h == changed && !m.InBucket && strings.HasPrefix(b.Name, "x")
	d := &damage{
		client:  inv.clients[b.Namespace],
		storage: m,
		blob:    b,
		intact:  inv.blobs[m.Name][b],
		silent:  h != missing && !isChangedIndexFile,
		hidden:  true,
	}
	d.logged = d.mentions()

	switch {
	case h == missing:
		err = m.Damage(b, nil)
	case h == behindCache:
		err = m.DamageBehindCache(b, withChangedByte(d.intact))
	case h == changed || m.InBucket:
		err = m.Damage(b, withChangedByte(d.intact))
	default:
		err = m.BreakSector(b, h == unreadableHeader)
	}
	if err != nil {
		return err
	}

	s.note("%v of %s on %s is %s", b, d.client, m.Name, h)
	s.damage = append(s.damage, d)
	d.unique, err = s.lose(inv, m)

	return err
}

func withChangedByte(content []byte) []byte {
	data := bytes.Clone(content)
	data[len(data)/3]++

	return data
}

// blobKinds are the beginnings of the names of blobs.
var blobKinds = []string{keyFile, "kopia.maintenance", "bcm", "p", "q", "xn", "xe", "xs", "xr", "xw"}

// vitalKinds are chosen more often, because each restore needs them.
var vitalKinds = []string{keyFile, "p", "xn"}

// pickBlob returns a blob of a storage. It chooses the kind first, so that rare kinds are not spared.
func (inv inventory) pickBlob(r *choice.Source, m *world.Machine) (b world.Blob, ok bool) {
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

	all := byKind[choice.Of(r, "blob", kinds...)]
	slices.SortFunc(all, func(a, b world.Blob) int {
		return cmp.Or(cmp.Compare(inv.clients[a.Namespace], inv.clients[b.Namespace]), cmp.Compare(a.Name, b.Name))
	})

	sample := choice.By(r, "client", all, func(b world.Blob) string { return inv.clients[b.Namespace] })
	ofOtherClient := func(b world.Blob) bool { return inv.clients[b.Namespace] != inv.clients[sample.Namespace] }

	return pick(r.Noise, slices.DeleteFunc(all, ofOtherClient)), true
}

// damageBlob returns a cause that harms a blob of any kind on any storage.
func damageBlob(possible ...harm) cause {
	return func(s *Simulation, r *choice.Source) (fault, error) {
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

		return fault{}, s.harmBlob(inv, m, b, choice.Of(r, "harm", possible...))
	}
}

// target is a repository with its storages. Backups are written to the first.
type target struct {
	id     string
	name   string
	source *source
	first  *world.Machine
	others []*world.Machine
}

// onRepository returns a cause that ends all other faults and aims at one repository. Random steps would
// rarely meet in one.
func onRepository(do func(*Simulation, *choice.Source, target) (fault, error)) cause {
	return alone(func(s *Simulation, r *choice.Source) (fault, error) {
		s.settle()

		t, err := s.pickTarget(r)
		if err != nil {
			return fault{}, err
		}

		return do(s, r, t)
	})
}

func (s *Simulation) pickTarget(r *choice.Source) (target, error) {
	repository, err := pickFrom[shownRepository](s, r, "repositories")

	t := target{id: repository.ID, name: repository.Name}
	for _, src := range s.sources {
		if src.client == firstName(repository.Name) {
			t.source = src
		}
	}

	for _, m := range s.machines(world.Storage) {
		if i := slices.Index(repository.Storages, m.Name); i == 0 {
			t.first = m
		} else if i > 0 {
			t.others = append(t.others, m)
		}
	}

	if t.source == nil || t.first == nil {
		return t, errors.Join(err, errNothing)
	}

	s.note("of %s on %v", repository.Name, repository.Storages)

	return t, nil
}

// harmPack harms the largest pack of files on the first storage, except for some that are spared.
func (s *Simulation) harmPack(t target, h harm, spared map[world.Blob][]byte) error {
	return s.harmLargest(t, "p", h, spared)
}

// changeIndex changes the largest index on the primary's disk, which is usually that of the first backup. The next
// backup has a good one in its cache, so the storage must notice.
func changeIndex(s *Simulation, _ *choice.Source, t target) (fault, error) {
	tasks, err := list[named](s, "tasks", "q="+t.source.task)
	if len(tasks) == 0 || t.first.InBucket {
		return fault{}, errors.Join(err, errNothing)
	}
	if err := s.harmLargest(t, "x", changed, nil); err != nil {
		return fault{}, err
	}

	d := s.damage[len(s.damage)-1]
	next, runErr := s.run("backups", "backups", object{"task": tasks[0].ID})
	blobs, err := t.first.Blobs()

	// The disk tells, because the log omits a line that it has had within a minute.
	isInPlace := bytes.Equal(blobs[d.blob], withChangedByte(d.intact))
	reliesOnIt := next.good() && next.Repository == t.name // after a failover, the task has another repository
	if reliesOnIt && isInPlace {
		return fault{}, True.broken("backup %s is good, but nothing has noticed that %v is changed", next.ID, d.blob)
	}

	return fault{}, errors.Join(runErr, err, s.observe())
}

func (s *Simulation) harmLargest(t target, kind string, h harm, spared map[world.Blob][]byte) error {
	inv, err := s.takeInventory()
	blobs := inv.blobs[t.first.Name]

	var largest world.Blob
	for b, data := range blobs {
		isCandidate := b.Namespace == t.id && strings.HasPrefix(b.Name, kind) && spared[b] == nil
		if isCandidate && len(data) > len(blobs[largest]) {
			largest = b
		}
	}

	if err != nil || largest.Name == "" {
		return errors.Join(err, errNothing)
	}

	return s.harmBlob(inv, t.first, largest, h)
}

// backUpNewData makes a backup with a pack of its own, and lets the copies follow.
func (s *Simulation) backUpNewData(r *choice.Source, src *source) error {
	tasks, err := list[named](s, "tasks", "q="+src.task)
	if len(tasks) == 0 {
		return errors.Join(err, errNothing)
	}
	if err := src.change(r.Noise, 1); err != nil {
		return err
	}

	_, err = s.run("backups", "backups", object{"task": tasks[0].ID})
	s.settle()

	return errors.Join(err, s.observe())
}

func restart(m *world.Machine) {
	m.ShutDown()
	m.Start()
}

// breakSector makes a pack unreadable. If that includes the header, the storage must start with it.
func breakSector(s *Simulation, r *choice.Source, t target) (fault, error) {
	h := choice.Of(r, "harm", unreadable, unreadableHeader)
	err := s.harmPack(t, h, nil)
	if h == unreadableHeader {
		restart(t.first)
	}

	return fault{}, errors.Join(err, s.awaitStart())
}

// changePack changes a byte of a pack on the primary, which only a reader of that pack can notice.
func changePack(s *Simulation, r *choice.Source, t target) (fault, error) {
	old, err := s.addPack(r, t)
	if err != nil {
		return fault{}, err
	}

	return fault{}, s.harmPack(t, choice.Of(r, "harm", changed, behindCache), old)
}

// addPack makes a backup with a large file that no old copy has. It returns the blobs that the primary had before.
func (s *Simulation) addPack(r *choice.Source, t target) (old map[world.Blob][]byte, err error) {
	if old, err = t.first.Blobs(); err != nil {
		return nil, err
	}

	return old, errors.Join(t.source.write(r.Noise, "large", largeFile), s.observe(), s.backUpNewData(r, t.source))
}

// awaitStart waits until all nodes work. At first, the grid still shows a node as it was before its restart.
func (s *Simulation) awaitStart() error {
	time.Sleep(20 * time.Second)
	return s.repairAll()
}

// leaveStrayFiles puts files of other programs among the blobs. The storage must still start and scrub.
func leaveStrayFiles(s *Simulation, r *choice.Source, t target) (fault, error) {
	name := choice.Of(r, "file", ".DS_Store", "Thumbs.db", "lost+found/#12", "@eaDir/index")
	if err := t.first.Litter(world.Blob{Namespace: t.id, Name: keyFile}, name); err != nil {
		return fault{}, err
	}

	restart(t.first)
	if err := s.awaitStart(); err != nil {
		return fault{}, err
	}

	s.settle()
	job, err := s.run("jobs", "repositories/"+t.id+"/scrub", object{"storage": t.first.Name})
	if job.Status == "failed" && !s.isDamaged(t.source.client) {
		return fault{}, Healed.broken("the stray file %s fails a scrub: %v", name, err)
	}

	return fault{}, err
}

// drainDamaged drains a storage with a damaged pack, which a scrub may have found.
func drainDamaged(s *Simulation, r *choice.Source, t target) (fault, error) {
	err := s.harmPack(t, choice.Of(r, "harm", harms...), nil)
	if err == nil && r.OneIn(2, "scrub") {
		err = scrubDamage(s, r)
	}
	if err != nil {
		return fault{}, err
	}

	f := s.drain(t.first)
	time.Sleep(time.Minute)
	s.settle()

	return f, nil
}

// pruneDamaged lets a prune join short packs while the other copies are off, and damages the new pack.
// The others return with all data in the old packs, and a further prune follows.
func pruneDamaged(s *Simulation, r *choice.Source, t target) (_ fault, err error) {
	h := choice.Of(r, "harm", harms...)
	for range 3 {
		err = errors.Join(err, s.backUpNewData(r, t.source))
	}

	old, failure := t.first.Blobs()
	if err = errors.Join(err, failure); err != nil {
		return fault{}, err
	}

	for _, m := range t.others {
		m.ShutDown()
	}

	err = errors.Join(s.pruneSoon(), s.harmPack(t, h, old))
	for _, m := range t.others {
		m.Start()
	}

	return fault{}, errors.Join(err, s.awaitStart(), s.pruneSoon())
}

// pruneSoon waits until kopia would join the present packs, and then makes the prunes due.
func (s *Simulation) pruneSoon() error {
	every := func(interval string) error {
		return s.patch("settings", object{"maintenance": object{"prune_every": interval}})
	}

	err := errors.Join(s.pass(3*time.Hour), every("10m"))
	time.Sleep(20 * time.Second)
	s.settle()

	return errors.Join(err, every(pruneEvery))
}

// avoidBucket moves all clients to disks, for lists of steps whose faults need one.
func avoidBucket(s *Simulation, _ *choice.Source) error {
	clients, err := list[named](s, "clients")
	for _, c := range clients {
		err = errors.Join(err, s.patch("clients/"+c.ID, object{"placement": placement(object{"bucket": "false"})}))
	}

	time.Sleep(20 * time.Second)
	s.settle()

	return err
}
