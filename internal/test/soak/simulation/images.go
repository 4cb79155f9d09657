package simulation

import (
	"errors"
	"maps"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// loseDisk notes what a machine has lost since an inventory. The grid must notice that by itself.
func (s *Simulation) loseDisk(before inventory, m *world.Machine) error {
	if m.Role != world.Storage || m.InBucket {
		return nil
	}

	for id, client := range before.clients {
		if before.counts(m.Name, id) {
			s.damage = append(s.damage, &damage{client: client, storage: m, blob: world.Blob{Namespace: id}})
		}
	}

	_, err := s.lose(before, m)
	return err
}

// saveImage saves the disks of a machine that is off, with the damage on them.
func (s *Simulation) saveImage(m *world.Machine) error {
	s.images = map[*world.Machine][]damage{m: nil}
	for _, d := range s.damage {
		if d.storage == m {
			s.images[m] = append(s.images[m], *d)
		}
	}

	return m.SaveImage()
}

// putBackImage gives a machine that is off its older disks, or only that of its storage.
func (s *Simulation) putBackImage(inv inventory, m *world.Machine, onlyStorage bool) error {
	s.note("putting back %s", m.Name)
	for _, d := range s.images[m] {
		d.logged = d.mentions()
		s.damage = append(s.damage, &d)
	}
	clear(s.images)

	dirs := []string{m.StorageDir}
	if !onlyStorage {
		dirs = append(dirs, m.DataDir)
	}

	return errors.Join(m.PutBack(dirs...), s.loseDisk(inv, m))
}

// startImageTwice puts back an image from before the newest backup. Its first start is without a network.
func startImageTwice(s *Simulation, r *choice.Source, t target) (fault, error) {
	m, onlyStorage := t.first, r.OneIn(2, "only-storage")
	err := errors.Join(m.RestartAfter(func() error { return s.saveImage(m) }),
		s.awaitStart(), s.backUpNewData(r, t.source))

	inv, failure := s.takeInventory()
	if err = errors.Join(err, failure); err != nil {
		return fault{}, err
	}

	var plugIn func() error
	err = m.RestartAfter(func() (err error) {
		plugIn, err = m.Unplug()
		return errors.Join(err, s.putBackImage(inv, m, onlyStorage))
	})
	time.Sleep(20 * time.Second)

	return fault{}, errors.Join(err, m.RestartAfter(plugIn), s.awaitStart())
}

// startClone lets a clone of a storage take a backup while the original is off. The original returns and is
// refused. Then the clone goes for good, and the original starts again.
func startClone(s *Simulation, r *choice.Source, t target) (fault, error) {
	const takeOverTime = 11 * time.Minute

	m := t.first
	if m.InBucket || s.isDamaged(t.source.client) {
		return fault{}, errNothing
	}

	m.ShutDown()
	defer m.Start()

	clone, err := m.Clone()
	if err != nil {
		return fault{}, err
	}

	clone.Start()
	defer clone.Kill()

	err = errors.Join(s.awaitStart(), s.backUpNewData(r, t.source))
	m.Start()
	time.Sleep(20 * time.Second)
	clone.ShutDown()

	inv, failure := s.takeInventory()
	if failure == nil {
		inv.blobs[m.Name], failure = clone.Blobs()
	}

	err = errors.Join(err, failure, s.loseDisk(inv, m))
	restart(m)

	return fault{}, errors.Join(err, s.pass(takeOverTime), s.awaitStart())
}

// saveOrPutBackImage makes an image of a machine, and the next time puts it back.
func saveOrPutBackImage(s *Simulation, r *choice.Source) (fault, error) {
	inv, err := s.takeInventory()
	if err != nil {
		return fault{}, err
	}

	m := s.pickMachine(r, choice.Of(r, "role", world.Storage, world.Storage, world.Manager, world.BackupManager))
	if len(s.images) > 0 {
		m = slices.Collect(maps.Keys(s.images))[0]
	}

	// A manager that forgets its log counts as failed, so the others must work.
	if s.hasFault(func(other *world.Machine) bool { return other == m || m.Role == world.Manager }) {
		return fault{}, errUnhealthy
	}

	m.Kill()
	defer m.Start()

	if len(s.images) == 0 {
		return fault{}, s.saveImage(m)
	}

	return fault{}, s.putBackImage(inv, m, m.Role == world.Storage && r.OneIn(2, "only-storage"))
}

func (s *Simulation) hasFault(on func(*world.Machine) bool) bool {
	return slices.ContainsFunc(s.faults, func(f *fault) bool { return f.machine != nil && on(f.machine) })
}

func replaceMachine(s *Simulation, r *choice.Source) (fault, error) {
	return fault{}, s.replaceHost(s.pickMachine(r).Host)
}

// replaceHost destroys a machine with all its nodes, and lets empty ones with their names join.
func (s *Simulation) replaceHost(host string) error {
	inv, err := s.takeInventory()
	if err != nil {
		return err
	}

	nodes := s.nodesOn(host)
	for _, m := range nodes {
		m.Kill()
		err = errors.Join(err, world.Erase(m.DataDir, m.StorageDir))
	}

	s.state = nil // it wouldn't know the new nodes
	clear(s.images)
	time.Sleep(20 * time.Second)

	for _, m := range nodes {
		err = errors.Join(err, s.loseDisk(inv, m))
	}
	for _, m := range nodes {
		err = errors.Join(err, await(time.Minute, func() error { return s.remove("nodes/" + m.Name + "?force=true") }))
		if err == nil {
			err = s.replace(m)
		}
	}
	if err != nil {
		return Healed.broken("%s can't be replaced: %v", host, err)
	}

	return nil
}

// putBackManagers moves a repository, and backs up into its new place. Then all nodes stop, and the managers start
// from images that know nothing of that.
func putBackManagers(s *Simulation, r *choice.Source, t target) (_ fault, err error) {
	managers, nodes := s.machines(world.Manager), s.machines()
	if err := errors.Join(s.observe(), s.saveState(false)); err != nil {
		return fault{}, err
	}

	clear(s.images)
	err = errors.Join(restartTogether(managers, (*world.Machine).SaveImage), s.awaitStart())

	s.drain(t.first) // the images end it
	moved := await(3*time.Minute, func() error { return s.checkDrained(t.first) })
	if err = errors.Join(err, moved); err == nil {
		err = s.backUpNewData(r, t.source)
	}

	defer s.goBack()

	return fault{}, errors.Join(err, restartTogether(nodes, func(m *world.Machine) error {
		if m.Role == world.Manager {
			return m.PutBack(m.DataDir)
		}
		return nil
	}), s.awaitStart())
}

// restartTogether changes some machines while all of them are off.
func restartTogether(all []*world.Machine, change func(*world.Machine) error) (err error) {
	for _, m := range all {
		m.Kill()
	}
	for _, m := range all {
		err = errors.Join(err, change(m))
	}
	for _, m := range all {
		m.Start()
	}

	return err
}
