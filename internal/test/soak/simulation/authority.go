package simulation

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"bcm/api/client"
	"bcm/internal/test/soak/choice"
)

// rotateCA takes up to three steps of a rotation of the CA, now and then backwards.
func rotateCA(s *Simulation, r *choice.Source) error {
	for range r.Number("steps", 1, 3) {
		var ca client.CA
		var rotation client.CARotation
		if err := errors.Join(s.get("ca/rotation?consistent=true", &rotation), s.get("ca", &ca)); err != nil {
			return err
		}

		step := rotation.NextStep
		if rotation.Stage != "none" && r.OneIn(6, "abort") {
			step = "abort"
		}
		if step != "switch" && len(s.faults) > 0 {
			return errUnhealthy // the step may revoke the join token of a machine that can't use it yet
		}

		// The manual asks for a new kit after each step. Images of machines are as outdated.
		clear(s.images)
		if s.state != nil && s.state.kit {
			s.state = nil
		}

		if err := s.trust(ca.Pem); err != nil {
			return err
		}
		if err := s.command("operator", "ca", step, "--yes", "--timeout", "2m"); err != nil {
			return err
		}
	}

	return nil
}

// trust lets the API client and the command line trust the roots, and those that they trusted before.
func (s *Simulation) trust(roots string) (err error) {
	s.roots += roots
	caFile := filepath.Join(s.world.Root, "ca.pem")
	s.env = []string{"BCM_ADDR=" + strings.Join(s.managers(), ","), "BCM_CACERT=" + caFile, "BCM_TOKEN=" + s.token}
	s.api, err = client.New(client.Config{Addresses: s.managers(), Token: s.token, CA: []byte(s.roots)})

	return errors.Join(err, os.WriteFile(caFile, []byte(s.roots), 0o600))
}
