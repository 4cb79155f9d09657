package simulation

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"bcm/internal/test/soak/choice"
)

// mount begins a mount whose command is then killed. It protects its backup like a hold of two hours.
var mount = withBackup(func(s *Simulation, r *choice.Source, b *backup) error {
	until := time.Now().Add(2 * time.Hour)
	id := r.Noise.Uint64()
	if _, err := s.change(http.MethodPut, fmt.Sprint("backups/", b.ID, "/mounts/", id), nil); err != nil {
		return err
	}
	if until.After(b.heldUntil) {
		b.heldUntil = until
	}

	_ = s.deleteBackup(b) // the model checks that it stays
	return s.observe()
})

// importTwice imports a source, and deletes the import again. The model ignores it, as the retention and the
// reports must.
var importTwice = withItem("tasks", func(s *Simulation, _ *choice.Source, t named) error {
	if len(s.faults)+len(s.damage) > 0 {
		return errUnhealthy
	}

	request := object{
		"client":   t.Client,
		"source":   object{"paths": s.sources[firstName(t.Name)].taskPaths()},
		"taken_at": time.Now().Add(-400 * day),
	}

	first, err := s.run("backups", "backups", request)
	if first.Status == "succeeded" {
		second, failure := s.run("backups", "backups", request)
		if failure == nil && second.ID != first.ID {
			return True.broken("%s was imported twice: %s and %s", t.Name, first.ID, second.ID)
		}
	}

	return errors.Join(err, s.observe(), s.remove("backups/"+first.ID))
})
