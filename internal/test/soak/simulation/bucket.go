package simulation

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/memorys3"
	"bcm/internal/test/soak/world"
)

func disturbBucket(s *Simulation, r *choice.Source) (fault, error) {
	f := choice.Of(r, "answer",
		memorys3.Denied, memorys3.NotFound, memorys3.Unavailable, memorys3.ShortLists,
		memorys3.Throttled, memorys3.OverQuota, memorys3.Capped,
	)
	s.note("with %s", f)
	s.world.Bucket.SetFault(f)

	return fault{repair: func() error {
		s.world.Bucket.SetFault(memorys3.Healthy)
		return nil
	}}, nil
}

// smallestBucket is the lowest capacity that a storage accepts.
const smallestBucket = 1 << 20

// fillBucket lets the bucket run out of space while a client has its backups there. The next ones may fail,
// but they must not leave the protection of the lock.
func fillBucket(s *Simulation, r *choice.Source) (f fault, err error) {
	m := s.world.Machines[slices.IndexFunc(s.world.Machines, func(m *world.Machine) bool { return m.InBucket })]
	task, err := pickFrom[named](s, r, "tasks")
	if s.isDamaged(firstName(task.Client)) {
		return f, errDamaged
	}
	if err == nil {
		err = s.bringTo(m, task.Client)
	}
	if err == nil {
		err = s.sources[firstName(task.Name)].write(r.Noise, "large", smallestBucket)
	}
	if err != nil {
		return f, err
	}

	limit := func(bytes int) error { return m.RestartAfter(func() error { return m.SetCapacity(bytes) }) }
	f.repair = func() error { return limit(0) }
	if err := limit(smallestBucket); err != nil {
		return f, err
	}

	_, err = s.run("backups", "backups", object{"task": task.ID})
	s.note("the backup that doesn't fit: %v", err)
	if m.Exits() > 0 {
		return f, Healed.broken("%s ends when its bucket is full", m.Name)
	}

	return f, awaitPromise(Kept, func() error {
		storages, err := s.storagesOfNewData(task.Client)
		if err == nil && !slices.Contains(storages, m.Name) {
			return fmt.Errorf("the backups of %s were locked in %s, and now go to %v", task.Client, m.Name, storages)
		}
		return err
	})
}

// bringTo moves a client to a storage, and then allows it all others again.
func (s *Simulation) bringTo(m *world.Machine, client string) error {
	for _, labels := range []object{{"machine": m.Name}, {}} {
		if err := s.patch("clients/"+client, object{"copies": 1, "placement": placement(labels)}); err != nil {
			return err
		}

		err := await(2*time.Minute, func() error {
			s.settle()
			if storages, err := s.storagesOfNewData(client); !slices.Equal(storages, []string{m.Name}) {
				return errors.Join(err, fmt.Errorf("%s is on %v", client, storages))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	return nil
}

func (s *Simulation) repositoryOf(client string) (r shownRepository, err error) {
	var c struct{ Repository string }
	if err = s.get("clients/"+client+"?consistent=true", &c); err == nil {
		err = s.get("repositories/"+c.Repository+"?consistent=true", &r)
	}

	return r, err
}

// storagesOfNewData returns the storages of a client's newest open volume.
func (s *Simulation) storagesOfNewData(client string) ([]string, error) {
	r, err := s.repositoryOf(client)
	for _, volume := range slices.Backward(r.Volumes) {
		if volume.Open {
			return volume.Storages, err
		}
	}

	return r.Storages, err
}
