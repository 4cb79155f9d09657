package simulation

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
)

const (
	frequentInterval = 5 * time.Minute
	slotsPerDay      = int(day / frequentInterval)
)

// weekOf returns a step that logs what a run costs while frequent tasks grow older, and how many rows they leave.
func weekOf(count int) action {
	return func(s *Simulation, _ *choice.Source) error {
		var tasks []string
		err := s.post("schedules", object{"name": "often", "cron": "*/5 * * * *", "missed": "run_once"})
		for i := range count {
			name := fmt.Sprint(ownJudge, i)
			tasks = append(tasks, name)
			err = errors.Join(err,
				s.post("clients", object{"name": name, "copies": 2, "placement": placement(object{"bucket": "false"})}),
				s.post("tasks", object{
					"name": name, "client": name, "schedule": "often", "retention": object{"daily": 7},
					"source": object{"command": []string{"head", "-c", "2000", "/dev/urandom"}, "name": "log"},
				}))
		}

		for slot := 1; err == nil && slot <= 7*slotsPerDay; slot++ {
			s.world.Clock.Skip(time.Until(time.Now().Truncate(frequentInterval).Add(frequentInterval)))
			time.Sleep(time.Second)
			s.settle()

			if slot == 7 || slot%slotsPerDay == 0 {
				err = errors.Join(s.countRows(), s.measureRuns(slot, tasks))
			}
		}

		return err
	}
}

// measureRuns logs the CPU time of all nodes for a backup and its copy, as the median of five.
func (s *Simulation) measureRuns(slot int, tasks []string) (err error) {
	time.Sleep(time.Minute)
	s.settle()
	defer s.world.Clock.Hold()() // or the heartbeats of the skipped time would count

	var costs []time.Duration
	for range 5 {
		before := s.world.Clock.CPUTime()
		for _, name := range tasks {
			err = errors.Join(err, s.post("backups", object{"task": name}))
		}

		s.settle()
		costs = append(costs, (s.world.Clock.CPUTime()-before)/time.Duration(len(tasks)))
	}

	slices.Sort(costs)
	s.note("after %d slots, a run costs %v", slot, costs[len(costs)/2])

	return err
}

func (s *Simulation) countRows() (err error) {
	for _, query := range []string{"backups?", "backups?routine=false", "jobs?", "jobs?kind=forget",
		"events?routine=false"} {
		var page struct {
			Total int
			Items []struct{ Action string }
		}

		err = errors.Join(err, s.get(query+"&limit=8", &page))
		s.note("  %s has %d rows %v", query, page.Total, slices.Compact(page.Items))
	}

	return err
}
