package simulation

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// pick is for a choice that tells no story; see [choice.Source.Noise].
func pick[T any](r *rand.Rand, all []T) T { return all[r.IntN(len(all))] }

// listed is an item of one of the grid's lists.
type listed interface{ firstName() string }

func (n named) firstName() string           { return firstName(n.Name) }
func (r shownRepository) firstName() string { return firstName(r.Name) }

// pickFrom returns an item of one of the grid's lists.
func pickFrom[T listed](s *Simulation, r *choice.Source, noun string) (T, error) {
	singular := strings.TrimSuffix(strings.Replace(noun, "ies", "y", 1), "s")
	return pickAs[T](s, r, singular, noun)
}

func pickAs[T listed](s *Simulation, r *choice.Source, question, noun string) (item T, err error) {
	all, err := list[T](s, noun, "sort=name")
	if len(all) == 0 {
		return item, errors.Join(err, errNothing)
	}

	return choice.By(r, question, all, T.firstName), nil
}

func (s *Simulation) pickSource(r *choice.Source) *source {
	return s.sources[choice.Of(r, "source", slices.Sorted(maps.Keys(s.sources))...)]
}

func pickOne(r *choice.Source, question string, all []*world.Machine) *world.Machine {
	return choice.By(r, question, all, func(m *world.Machine) string { return m.Name })
}

func pickServer(r *choice.Source, all []*server) *server {
	return choice.By(r, "server", all, func(one *server) string { return one.Name })
}

// pickOffset returns the error of a clock.
func pickOffset(r *choice.Source, all ...time.Duration) time.Duration {
	return choice.By(r, "by", all, func(offset time.Duration) string {
		switch {
		case offset%day == 0:
			return fmt.Sprintf("%dd", offset/day)
		case offset%time.Hour == 0:
			return fmt.Sprintf("%dh", offset/time.Hour)
		}

		return fmt.Sprintf("%dm", offset/time.Minute)
	})
}

// busyMachines returns the jobs of the leader and of the storages that backups are written to, by their names.
// Which machine has such a job differs from run to run.
func (s *Simulation) busyMachines() map[string]string {
	var cluster struct{ Leader string }
	if s.get("cluster", &cluster) != nil || cluster.Leader == "" {
		return nil
	}

	jobs := map[string]string{cluster.Leader: "leader"}
	repositories, _ := list[shownRepository](s, "repositories") // any machine will do then
	for _, r := range repositories {
		if len(r.Storages) > 0 {
			jobs[r.Storages[0]] = "primary"
		}
	}

	return jobs
}

// pickMachine returns a machine without a fault if there is one. Half of the time, it prefers a busy one.
func (s *Simulation) pickMachine(r *choice.Source, roles ...world.Role) *world.Machine {
	type option = choice.Option[*world.Machine]

	var plain, busy []option
	jobs := s.busyMachines()
	for _, m := range s.machines(roles...) {
		plain = append(plain, option{Name: m.Name, Value: m})
	}

	shuffled := slices.Clone(plain)
	r.Noise.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	for _, o := range shuffled {
		if job := jobs[o.Name]; job != "" {
			busy = append(busy, option{Name: job, Value: o.Value})
		}
	}

	preferred := shuffled
	if r.Noise.IntN(2) == 0 {
		preferred = slices.Concat(busy, shuffled)
	}

	isWell := func(o option) bool { return !s.hasFault(func(m *world.Machine) bool { return m == o.Value }) }
	drawn := preferred[max(0, slices.IndexFunc(preferred, isWell))]

	m := choice.Drawn(r, "machine", slices.Concat(plain, busy), drawn)
	s.note("on %s", m.Name)

	return m
}
