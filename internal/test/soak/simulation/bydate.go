package simulation

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
)

// restoreByDate asks the command line for the files as they were just after a backup had begun.
var restoreByDate = withBackup(func(s *Simulation, _ *choice.Source, b *backup) error {
	if len(s.faults)+len(s.damage) > 0 {
		return errUnhealthy
	}

	target, err := os.MkdirTemp(s.world.Root, "by-date")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(target) }() // the world ends soon anyway

	at := b.StartedAt.Truncate(time.Second).Add(time.Second)
	out, err := s.output("restore", b.Task, "/", "--at", at.Format(time.RFC3339),
		"--node", s.judge.Name, "--target", target, "--json")
	s.note("restore up to %v: %v\n%s", at, err, out)

	var job struct{ Backup string }
	_, fields, _ := strings.Cut(out, "{") // the progress comes first
	if err := errors.Join(err, json.NewDecoder(strings.NewReader("{"+fields)).Decode(&job), s.observe()); err != nil {
		return err // the retention may have deleted the backup, or a person its task
	}

	return s.judgeChoice(job.Backup, b, at, target)
})

// judgeChoice checks the backup that a restore has taken for a time at which wanted had begun.
func (s *Simulation) judgeChoice(id string, wanted *backup, at time.Time, target string) error {
	chosen, ok := s.backups[id]
	switch {
	case !ok:
		return errors.New("the model doesn't know the backup " + id)
	case chosen.StartedAt.After(at.Add(time.Second)):
		return True.broken("a restore up to %v has taken the later backup %s", at, id)
	case chosen.StartedAt.Before(wanted.StartedAt) && wanted.now.Usable:
		return True.broken("a restore up to %v has passed over the backup %s, and taken %s", at, wanted.ID, id)
	}

	restored, err := readTree(target)
	if err != nil {
		return err
	}

	return s.judgeFiles(chosen, restored)
}
