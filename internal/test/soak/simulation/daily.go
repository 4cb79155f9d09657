package simulation

import (
	"errors"
	"fmt"
	"time"

	"bcm/internal/test/soak/choice"
)

// changeAllTasks changes a label of all tasks in one request.
func changeAllTasks(s *Simulation, r *choice.Source) error {
	tasks, err := list[named](s, "tasks")

	var items []object
	for _, t := range tasks {
		labels := object{"team": choice.Of(r, "team", "a", "b")}
		items = append(items, object{"task": t.ID, "change": object{"labels": labels}})
	}

	return errors.Join(err, s.patch("tasks", object{"items": items}))
}

// reportedBackups is the part of a history or a report that counts the backups with data.
type reportedBackups struct {
	Name    string
	Total   struct{ Good, Incomplete, Suspicious int }
	Clients []reportedBackups
}

func (r reportedBackups) count() int { return r.Total.Good + r.Total.Incomplete + r.Total.Suspicious }

// judgeHistory checks that the history and the monthly reports have counted each good backup once, and for
// its client. It stays silent after an older state, which has forgotten some.
func (s *Simulation) judgeHistory() error {
	if s.wentBack {
		return nil
	}

	return awaitPromise(True, func() error {
		var history reportedBackups
		const path = "history?days=400&origin=cluster&consistent=true"
		if err := errors.Join(s.observe(), s.get(path, &history)); err != nil {
			return err
		}

		byClient, err := s.sumReports()
		if err != nil {
			return err
		}

		errs := []error{s.checkCount("the history", history.count(), func(*backup) bool { return true })}
		for _, source := range s.sources {
			ofClient := func(b *backup) bool { return firstName(b.Client) == source.client }
			errs = append(errs, s.checkCount("the reports of "+source.client, byClient[source.client], ofClient))
		}

		return errors.Join(errs...)
	})
}

// sumReports adds up the backups with data in the reports of all months, by the first names of the clients.
func (s *Simulation) sumReports() (map[string]int, error) {
	sums := map[string]int{}
	first := s.began.UTC()
	for month := first.AddDate(0, 0, 1-first.Day()).Truncate(day); month.Before(time.Now()); {
		var report reportedBackups
		if err := s.get("report?consistent=true&month="+month.Format("2006-01"), &report); err != nil {
			return nil, err
		}

		for _, c := range report.Clients {
			sums[firstName(c.Name)] += c.count()
		}

		month = month.AddDate(0, 1, 0)
	}

	return sums, nil
}

// checkCount compares a number of backups with data with those of the model that match.
func (s *Simulation) checkCount(where string, got int, matches func(*backup) bool) error {
	// Between two looks, a backup may have ended and expired. It may also have failed and been deleted.
	least, most := 0, 0
	for _, b := range s.backups {
		isCounted := !b.goodAt.IsZero() && !b.isAdopted() // the history counts runs, and an adopted backup had none
		if matches(b) && isCounted && time.Since(b.seenAt) < 390*day {
			least++
		}
		if matches(b) && (!b.goodAt.IsZero() || b.Status == "deleted") {
			most++
		}
	}

	if got < least || got > most {
		return fmt.Errorf("%s: %d backups with data, but the model has %d to %d", where, got, least, most)
	}

	return nil
}
