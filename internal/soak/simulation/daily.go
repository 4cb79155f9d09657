package simulation

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// changeAllTasks changes a label of all tasks in one request.
func changeAllTasks(s *Simulation, r *rand.Rand) error {
	tasks, err := list[named](s, "tasks")

	var items []object
	for _, t := range tasks {
		labels := object{"team": pick(r, []string{"a", "b"})}
		items = append(items, object{"task": t.ID, "change": object{"labels": labels}})
	}

	return errors.Join(err, s.patch("tasks", object{"items": items}))
}

// judgeHistory checks that the history has counted each good backup once. It stays silent after an older state,
// which has forgotten some.
func (s *Simulation) judgeHistory() error {
	if s.wentBack {
		return nil
	}

	return awaitPromise(True, func() error {
		var history struct {
			Total struct{ Good, Suspicious int }
		}
		if err := errors.Join(s.observe(), s.get("history?days=400&consistent=true", &history)); err != nil {
			return err
		}

		// Between two looks, a backup may have ended and expired. It may also have failed and been deleted.
		least, most := 0, 0
		for _, b := range s.backups {
			if !b.goodAt.IsZero() && time.Since(b.seenAt) < 390*day {
				least++
			}
			if !b.goodAt.IsZero() || b.Status == "deleted" {
				most++
			}
		}

		got := history.Total.Good + history.Total.Suspicious
		if got < least || got > most {
			return fmt.Errorf("the history has %d backups with data, and the model %d to %d", got, least, most)
		}

		return nil
	})
}
