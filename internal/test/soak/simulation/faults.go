package simulation

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"bcm/api/client"
	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// fault is a fault that is in effect.
type fault struct {
	machine  *world.Machine // nil if it concerns no single one
	harmless bool           // no alert has to name the machine
	splits   bool           // two managers can't reach each other
	inState  bool           // it is a setting, which comes back with an older state
	repair   func() error   // nil if only the grid can repair it
	renew    func() error   // nil unless the machine can end the fault by itself
	since    time.Time

	step       string           // name of the step that has caused it
	client     string           // if it concerns a single one
	connection []*world.Machine // the ends of a connection that is cut

	server *server // if it concerns a SEP sesam server
	alerts string  // the kinds that it may raise about that server
	blinds bool    // the grid can't know the state of that server's backups
}

// cause causes a fault.
type cause func(*Simulation, *choice.Source) (fault, error)

var faults = map[string]cause{
	"kill":        onMachine(stopWith((*world.Machine).Kill)),
	"shut-down":   onMachine(stopWith((*world.Machine).ShutDown)),
	"freeze":      onMachine((*world.Machine).Freeze),
	"unplug":      onMachine((*world.Machine).Unplug),
	"cut":         cutConnection,
	"no-gossip":   blockGossip,
	"time-server": disturbTimeServer,
	"clock":       setClock,
	"disk-full":   keepDiskFull,
	"read-only":   onDisk(world.MakeReadOnly),
	"disk-hangs":  onDisk(world.Hang),
	"not-mounted": unmountStorage,
	"drain":       drain,
	"quota":       fillQuota,
	"bucket":      disturbBucket,
	"bucket-full": alone(fillBucket),
	"server":      disturbServer,
	"server-dies": alone(killServer),
	"share-hangs": onShare(world.Hang),
	"share-gone":  onShare(world.Unmount),
	"share-fails": onShare(world.FailNowAndThen),
	"unreadable":  onShare(forbidFolder),
	"path-gone":   removeSecondPath,
	"mount-hangs": alone(hangOneMount),
	"never-joins": alone(missEnrolment),
	"host-away":   alone(stopHost),
	"cloned-host": alone(cloneHost),

	"blob-missing":    damageBlob(missing),
	"blob-changed":    damageBlob(changed),
	"read-error":      damageBlob(unreadable, unreadableHeader),
	"bad-sector":      onRepository(breakSector),
	"pack-changed":    onRepository(changePack),
	"index-changed":   onRepository(changeIndex),
	"stray-files":     onRepository(leaveStrayFiles),
	"damaged-drain":   onRepository(drainDamaged),
	"damaged-prune":   onRepository(pruneDamaged),
	"damaged-rewrite": onRepository(damageRewrite),
	"idle-rewrite":    onRepository(damageIdleRewrite),
	"stored-again":    onRepository(storeAgain),
	"older-managers":  onRepository(putBackManagers),
	"no-healing":      onRepository(hinderHealing),
	"new-disk":        onRepository(stallRefill),
	"retire":          retireSecondary,
	"image-twice":     onRepository(startImageTwice),
	"clone":           onRepository(startClone),
	"older-image":     saveOrPutBackImage,
	"replace":         alone(replaceMachine),
	"kill-restore":    alone(killRestore),
	"lose-managers":   alone(loseManagers),
	"lose-machine":    alone(loseBigServer),

	"other-program": runOtherProgram,
	"no-room":       fillLastCopy(1),
	"full-copy":     fillLastCopy(2),
	"small-branch":  offerSmallBranch,
	"primary-dies":  killPrimaryAhead,

	"pull-removable": pullRemovable,
}

const maxFaults = 3

// strike causes a fault, often in the middle of a backup. Each third one passes within two minutes.
func (c cause) strike(s *Simulation, r *choice.Source) error {
	if len(s.faults) >= maxFaults {
		if err := repairOneFault(s, r); err != nil {
			return err
		}
	}

	if r.OneIn(2, "during-backup") {
		if task, err := pickAs[named](s, r, "of", "tasks"); err == nil {
			_ = s.post("backups", object{"task": task.ID}) // other faults may prevent it
		}

		time.Sleep(time.Duration(r.Noise.IntN(300)) * time.Millisecond)
	}

	f, err := c(s, r)
	f.step = s.step
	*s.past[len(s.past)-1] = f
	if err != nil || f.repair == nil {
		return err
	}

	f.since = time.Now()
	s.faults = append(s.faults, &f)
	if !r.OneIn(3, "passes") {
		return nil
	}

	time.Sleep(time.Duration(r.Number("seconds", 1, 120)) * time.Second)
	return s.repair(&f)
}

func repairOneFault(s *Simulation, r *choice.Source) error {
	if len(s.faults) == 0 {
		return errNothing
	}

	return s.repair(choice.By(r, "fault", s.faults, func(f *fault) string { return cmp.Or(f.step, "slow-backup") }))
}

func (s *Simulation) repair(f *fault) error {
	err := f.repair()
	refusal, refused := errors.AsType[*client.Refusal](err)
	if refused && refusal.Status == http.StatusNotFound && f.inState {
		err = nil // the object with the setting is gone
	}

	s.note("repaired the fault of %v: %v", f.since.UTC().Format(time.DateTime), err)
	if err == nil {
		s.faults = slices.DeleteFunc(s.faults, func(other *fault) bool { return other == f })
	}

	return err
}

// repairAll ends all faults, and waits until all nodes work.
func (s *Simulation) repairAll() error {
	err := await(10*time.Minute, func() (err error) {
		for _, f := range slices.Clone(s.faults) {
			err = errors.Join(err, s.repair(f))
		}
		return errors.Join(err, s.checkNodes())
	})
	if err != nil {
		return Healed.broken("after the end of all faults, %v", err)
	}

	return nil
}

// alone returns a cause that first ends all other faults.
func alone(c cause) cause {
	return func(s *Simulation, r *choice.Source) (fault, error) {
		if err := s.repairAll(); err != nil {
			return fault{}, err
		}

		return c(s, r)
	}
}

func onMachine(do func(*world.Machine) (func() error, error)) cause {
	return func(s *Simulation, r *choice.Source) (f fault, err error) {
		f.machine = s.pickMachine(r)
		f.repair, err = do(f.machine)

		return f, err
	}
}

func onDisk(do func(dir string) (func() error, error)) cause {
	return func(s *Simulation, r *choice.Source) (f fault, err error) {
		f.machine = s.pickMachine(r)

		dir := f.machine.DataDir
		if f.machine.Role == world.Storage && !r.OneIn(3, "system-disk") {
			dir = f.machine.StorageDir
		}

		s.note("at %s", dir)
		f.repair, err = do(dir)

		return f, err
	}
}

// keepDiskFull fills a disk, and later also the space that its node frees, as by removing old caches.
func keepDiskFull(s *Simulation, r *choice.Source) (fault, error) {
	var full string
	f, err := onDisk(func(dir string) (func() error, error) {
		full = dir
		return world.Fill(dir)
	})(s, r)

	f.renew = func() error {
		_, err := world.Fill(full) // the first repair restores the size
		return err
	}

	return f, err
}

func onShare(do func(dir string) (func() error, error)) cause {
	return func(s *Simulation, r *choice.Source) (f fault, err error) {
		src := s.pickSource(r)
		s.note("of %s", src.task)
		f.client = src.client
		f.repair, err = do(src.shared)

		return f, err
	}
}

// hangOneMount lets a share hang on one backup manager. If nothing else is wrong, the other one must finish a
// divided backup.
func hangOneMount(s *Simulation, r *choice.Source) (f fault, err error) {
	task, err := pickFrom[named](s, r, "tasks")
	if err != nil {
		return f, err
	}

	backUp := func() error {
		_, err := s.run("backups", "backups", object{"task": task.ID})
		return err
	}

	s.settle()
	err = s.patch("tasks/"+task.ID, object{"readers": 2, "level": "full"})
	works := err == nil && !s.isDamaged(firstName(task.Client)) && backUp() == nil

	m := s.pickMachine(r, world.BackupManager)
	f.client = firstName(task.Client)
	f.repair, err = m.HangMount(s.sources[firstName(task.Name)].shared)
	if err != nil || !works || s.sources[firstName(task.Name)].host == m {
		return f, err
	}
	if err := backUp(); err != nil {
		return f, Spoken.broken("only the mount of %s hangs, but the backup%v", m.Name, err)
	}

	return f, nil
}

func stopWith(stop func(*world.Machine)) func(*world.Machine) (func() error, error) {
	return func(m *world.Machine) (func() error, error) {
		stop(m)

		return func() error {
			m.Start()
			return nil
		}, nil
	}
}

// unmountStorage restarts a storage without its disk.
func unmountStorage(s *Simulation, r *choice.Source) (fault, error) {
	m := s.pickMachine(r, world.Storage)

	var mount func() error
	err := m.RestartAfter(func() (err error) {
		mount, err = world.Unmount(m.StorageDir)
		return err
	})

	return fault{
		machine:  m,
		harmless: m.InBucket, // it reads its index from the bucket again
		repair:   func() error { return m.RestartAfter(mount) },
	}, err
}

func blockGossip(s *Simulation, r *choice.Source) (fault, error) {
	f, err := onMachine((*world.Machine).BlockGossip)(s, r)
	f.harmless = true

	return f, err
}

// setClock makes one clock wrong. With several, the grid could not know the right time.
func setClock(s *Simulation, r *choice.Source) (fault, error) {
	if slices.ContainsFunc(s.world.Machines, (*world.Machine).HasWrongClock) {
		return fault{}, errors.New("a clock is wrong already")
	}

	m := s.pickMachine(r)
	offset := pickOffset(r, 20*time.Minute, 10*time.Hour, 30*day, 400*day)
	if r.OneIn(3, "behind") {
		offset = -offset
	}

	s.note("by %v", offset)

	return fault{machine: m, repair: m.SetClock(offset)}, nil
}

// disturbTimeServer makes all clocks wrong, for less time than the grid needs to confirm a jump.
// Meanwhile, a user tries to delete the backups that are on hold.
func disturbTimeServer(s *Simulation, r *choice.Source) (_ fault, err error) {
	if slices.ContainsFunc(s.world.Machines, (*world.Machine).HasWrongClock) {
		return fault{}, errUnhealthy
	}

	// Only the time protects this backup. Other faults may prevent the hold.
	_ = withBackup(func(s *Simulation, _ *choice.Source, b *backup) error { return s.hold(b, time.Hour) })(s, r)

	offset := pickOffset(r, -day, 2*time.Hour, 10*time.Hour, 30*day, 400*day)
	s.note("by %v", offset)
	defer time.Sleep(5 * time.Second) // or two such faults would be one long one

	for _, m := range s.world.Machines {
		repair := m.SetClock(offset)
		defer func() { err = errors.Join(err, repair()) }()
	}

	ctx, cancel := context.WithTimeout(context.Background(), 12*time.Second)
	defer cancel()

	for _, b := range s.kept() {
		if time.Until(b.heldUntil) > time.Minute {
			refusal := s.api.Ask(ctx, http.MethodDelete, "/v1/backups/"+b.ID, nil, nil)
			s.note("deleting the held backup %s: %v", b.ID, refusal)
		}
	}

	<-ctx.Done()
	return fault{}, nil
}

// drain is among the faults, because it lasts until it is taken back.
func drain(s *Simulation, r *choice.Source) (fault, error) {
	return s.drain(s.pickMachine(r, world.Storage)), nil
}

func (s *Simulation) drain(m *world.Machine) fault {
	node := "nodes/" + m.Name
	_ = s.post(node+"/drain", nil) // a request that failed may have arrived

	return fault{inState: true, repair: func() error { return s.patch(node, object{"mode": "active"}) }}
}

func fillQuota(s *Simulation, r *choice.Source) (fault, error) {
	repository, err := pickFrom[shownRepository](s, r, "repositories")
	if err != nil {
		return fault{}, err
	}

	set := func(id string, bytes int) error { return s.patch("repositories/"+id, object{"quota": bytes}) }
	_ = set(repository.ID, 300_000) // a request that failed may have arrived

	owner := firstName(repository.Name)
	lift := func() error { // a failover gives the quota to the client's next repository too
		all, err := list[shownRepository](s, "repositories")
		for _, other := range all {
			if firstName(other.Name) == owner {
				err = errors.Join(err, set(other.ID, 0))
			}
		}

		return err
	}

	return fault{client: owner, inState: true, repair: lift}, nil
}
