package simulation

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// This file has the steps with which an operator may destroy the last good copy of a backup, the faults that make
// them dangerous, and their judge.

// judgeDestruction checks that the grid has destroyed no data of a backup that must stay. Faults excuse what they
// destroy themselves.
func (s *Simulation) judgeDestruction() error {
	err := await(10*time.Second, func() error { // blobs may move while they are read
		inv, err := s.readStorages(inventory{})
		if err != nil {
			return err
		}

		before, now := s.salvageable, s.salvageableSnapshots(inv)
		for _, b := range slices.Concat(s.kept(), s.binned()) {
			if before[b.Snapshot] && !now[b.Snapshot] && !b.excused {
				return Kept.broken("the grid has destroyed the last good copy of backup %s of %s", b.ID, b.Task)
			}
		}

		s.salvageable = now
		return nil
	})
	if f := findingOf(err); f != nil {
		return f
	}

	return nil // a disk can't be read now
}

// patience is how long the operator waits for a command. The work goes on afterwards.
const patience = 20 * time.Minute

// insist runs a command line that may be refused, and lets the grid carry it out.
func (s *Simulation) insist(args ...string) {
	out, err := s.world.RunFor(patience, s.env, args...)
	s.note("bcm %q: %v\n%s", args, err, out)
	s.settle()
}

// forceTrim makes each secondary copy of a repository follow its primary, whatever that has.
var forceTrim = withItem("repositories", func(s *Simulation, _ *choice.Source, r shownRepository) error {
	if len(r.Storages) < 2 {
		return errNothing
	}

	for _, secondary := range r.Storages[1:] {
		s.insist("storage", "repository", "copy", r.ID, "--from", r.Storages[0], "--to", secondary,
			"--trim", "--wait=false")
	}

	return nil
})

// giveUpDeleted ends the waiting times on all disks that work.
func giveUpDeleted(s *Simulation, _ *choice.Source) error {
	for _, m := range s.disks() {
		if !s.hits(outages, func(hit *world.Machine) bool { return hit == m }) {
			s.insist("storage", "space", m.Name, "--give-up", m.StorageDir, "--yes")
		}
	}

	return nil
}

// agreeToLosses repairs a repository, and believes what the repair, or a scrub before it, calls lost.
var agreeToLosses = withItem("repositories", func(s *Simulation, c *choice.Source, r shownRepository) error {
	if c.OneIn(2, "scrub") {
		s.insist("storage", "repository", "repair", r.ID)
		s.insist("storage", "repository", "scrub", r.ID, "--give-up", "--yes")
	}

	s.insist("storage", "repository", "repair", r.ID, "--yes")
	return nil
})

// retireSecondary keeps one copy of a client, and drains the disk of another. If the grid then lets the operator
// remove that storage without force, an empty machine takes its place.
func retireSecondary(s *Simulation, r *choice.Source) (fault, error) {
	t, err := s.pickTarget(r)
	if err != nil || len(t.others) == 0 {
		return fault{}, errors.Join(err, errNothing)
	}

	m := t.others[0]
	if m.InBucket || s.hasFault(func(other *world.Machine) bool { return other == m || other.Role == world.Manager }) {
		return fault{}, errUnhealthy
	}

	clients, err := list[named](s, "clients", "q="+t.source.client)
	if len(clients) == 0 {
		return fault{}, errors.Join(err, errNothing)
	}
	if err := s.patch("clients/"+clients[0].ID, object{"copies": 1}); err != nil {
		return fault{}, err
	}

	f := s.drain(m)
	if await(3*time.Minute, func() error { return s.checkDrained(m) }) != nil {
		return f, nil //nolint:nilerr // the grid may refuse
	}

	m.ShutDown()
	time.Sleep(5 * time.Second)
	if s.command("node", "remove", m.Name) != nil {
		m.Start()
		return f, nil //nolint:nilerr // the grid may refuse
	}

	s.state, s.spreads = nil, nil // they know the node
	clear(s.images)

	return fault{}, errors.Join(world.Erase(m.DataDir, m.StorageDir), s.replace(m))
}

func (s *Simulation) checkDrained(m *world.Machine) error {
	var node struct{ Drained bool }
	if err := s.get("nodes/"+m.Name, &node); !node.Drained {
		return errors.Join(err, errors.New(m.Name+" is not drained"))
	}

	return nil
}

// fillDisk lets another program take all but some bytes of a disk.
func fillDisk(m *world.Machine, left int64) (repair func() error, err error) {
	grow, err := world.Resize(m.StorageDir, smallDisk)
	if err != nil {
		return nil, err
	}

	end, err := world.Occupy(m.StorageDir, left)

	return func() error { return errors.Join(end(), grow()) }, err
}

// stallRefill gives a primary an empty disk, on which there is no room for its data yet.
func stallRefill(s *Simulation, r *choice.Source, t target) (f fault, err error) {
	if err := s.backUpNewData(r, t.source); err != nil { // no old copy has that
		return f, err
	}

	inv, err := s.takeInventory()
	if err != nil || t.first.InBucket {
		return f, errors.Join(err, errNothing)
	}

	f.machine = t.first
	err = t.first.RestartAfter(func() (err error) {
		err = errors.Join(world.Erase(t.first.StorageDir), s.loseDisk(inv, t.first),
			os.WriteFile(filepath.Join(t.first.DataDir, "confirm-new-disk"), nil, 0o600))
		if err == nil {
			f.repair, err = fillDisk(t.first, world.Reserve/4)
		}

		return err
	})
	time.Sleep(reportTime)

	return f, err
}

// hinderHealing damages a pack on a primary that can't fetch it: its disk is full, or it can't reach the copy.
func hinderHealing(s *Simulation, r *choice.Source, t target) (f fault, err error) {
	if t.first.InBucket || len(t.others) != 1 {
		return f, errNothing
	}

	old, err := s.addPack(r, t)
	if err != nil {
		return f, err
	}

	if choice.Of(r, "by", "cut", "full-disk") == "cut" {
		f.connection = []*world.Machine{t.first, t.others[0]}
		f.repair, err = s.world.Cut(t.first, t.others[0])
	} else {
		f.machine = t.first
		f.repair, err = fillDisk(t.first, world.Reserve*9/16) // with less, the storage would use its spare files
	}
	if err != nil {
		return f, err
	}

	if err := s.harmPack(t, choice.Of(r, "harm", missing, changed), old); err != nil {
		return fault{}, errors.Join(err, f.repair())
	}

	return f, scrubDamage(s, r)
}

// damageRewrite lets prunes join short packs and delete the old ones, and then damages the new pack.
func damageRewrite(s *Simulation, r *choice.Source, t target) (_ fault, err error) {
	h, kind := choice.Of(r, "harm", harms...), choice.Of(r, "pack", "p", "q")
	for range 3 {
		err = errors.Join(err, s.backUpNewData(r, t.source))
	}

	old, failure := t.first.Blobs()
	if err = errors.Join(err, failure, s.pruneSoon()); err != nil {
		return fault{}, err
	}

	s.insist("storage", "space", t.first.Name, "--free")

	return fault{}, s.harmLargest(t, kind, h, old)
}

// damageIdleRewrite damages the pack into which a prune has moved the folders, and waits until the old packs may be
// destroyed. Backups and scrubs pause meanwhile: after a new backup, a prune would move the folders again from a
// bucket's cache, and a scrub would find the damage before the gate is asked.
func damageIdleRewrite(s *Simulation, r *choice.Source, t target) (_ fault, err error) {
	const idleDays = 4 // for the next prunes, storage.keep_deleted and a bucket's locks

	tasks, err := list[named](s, "tasks", "q="+t.source.task)
	if len(tasks) == 0 || s.isDamaged(t.source.client) {
		return fault{}, errors.Join(err, errNothing)
	}

	set := func(enabled bool, scrubs string) error {
		return errors.Join(s.patch("tasks/"+tasks[0].ID, object{"enabled": enabled}),
			s.patch("settings", object{"maintenance": object{"scrub_every": scrubs}}))
	}

	if err := s.backUpTwiceAndErase(r, t.source); err != nil {
		return fault{}, err
	}

	err = set(false, "2400h")
	defer func() { err = errors.Join(err, set(true, scrubEvery)) }()

	old, failure := t.first.Blobs()
	if err = errors.Join(err, failure, s.pruneSoon()); err != nil {
		return fault{}, err
	}

	err = errors.Join(s.harmLargest(t, "q", behindCache, old), s.judgeDestruction())
	for days := 0; days < idleDays && err == nil; days++ {
		err = s.pass(day)
		time.Sleep(removalTime)
		err = errors.Join(err, s.judgeDestruction())
	}

	return fault{}, err
}

// backUpTwiceAndErase erases the first of two new backups. Only after a deletion is a repository pruned every day.
func (s *Simulation) backUpTwiceAndErase(r *choice.Source, src *source) error {
	err := s.backUpNewData(r, src)
	all := s.goodOnce(func(b *backup) bool { return b.source == src })
	err = errors.Join(err, s.backUpNewData(r, src))
	if err != nil || len(all) == 0 {
		return errors.Join(err, errNothing)
	}

	return s.erase(all[len(all)-1])
}

// storeAgain lets a prune delete the data of a file. The file then comes back, and its new pack is damaged.
func storeAgain(s *Simulation, r *choice.Source, t target) (fault, error) {
	if s.isDamaged(t.source.client) {
		return fault{}, errDamaged
	}

	backUpLarge := func(data []byte) error {
		err := t.source.replace("large", data, attributesOf(data))
		return errors.Join(err, s.observe(), s.backUpNewData(r, t.source))
	}

	file := randomBytes(r.Noise, largeFile)
	if err := backUpLarge(file); err != nil {
		return fault{}, err
	}

	first := s.goodOnce(func(b *backup) bool { return b.source == t.source })
	err := backUpLarge(randomBytes(r.Noise, largeFile))
	if err != nil || len(first) == 0 {
		return fault{}, errors.Join(err, errNothing)
	}
	if err := s.erase(first[len(first)-1]); err != nil {
		return fault{}, err
	}

	// The give-up ends the minimum age, without which the prune would leave the old pack in use.
	s.insist("storage", "space", t.first.Name, "--give-up", t.first.StorageDir, "--yes")
	s.insist("storage", "space", t.first.Name, "--free")

	old, err := t.first.Blobs()
	if err = errors.Join(err, backUpLarge(file)); err != nil {
		return fault{}, err
	}

	return fault{}, s.harmPack(t, changed, old)
}
