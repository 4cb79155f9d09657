package simulation

import (
	"errors"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
)

// missEnrolment enrols a machine that never joins. Its alert must stay until the operator gives the machine up.
func missEnrolment(s *Simulation, _ *choice.Source) (fault, error) {
	if err := s.post("clients/absent/enroll", object{"no_task": true}); err != nil {
		return fault{}, err
	}

	passErr := s.pass(6 * time.Hour)
	err := await(5*time.Minute, func() error {
		alerts, err := s.alerts()
		i := slices.IndexFunc(alerts, func(a shownAlert) bool { return a.Kind == "client_not_joined" })
		if i < 0 {
			return errors.Join(err, errors.New("there is no alert"))
		}

		return s.remove("join-tokens/" + alerts[i].Object.ID)
	})
	if err != nil {
		return fault{}, Spoken.broken("a machine has not joined: %v", err)
	}

	return fault{}, passErr
}
