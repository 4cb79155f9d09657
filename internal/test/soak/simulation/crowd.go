package simulation

import (
	"context"
	"crypto/tls"
	"errors"
	"sync"
	"time"

	"bcm/internal/dial"
	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// sendCrowd lets more slow agents call the managers than they admit, while other nodes reboot.
func sendCrowd(s *Simulation, r *choice.Source) error {
	const agentsPerManager, calls = 200, 3

	slow := &tls.Config{
		NextProtos:         []string{"bcm-agent/1"},
		InsecureSkipVerify: true, // it sends nothing
		VerifyConnection: func(tls.ConnectionState) error {
			time.Sleep(4 * time.Second)
			return errors.New("the agent gives up")
		},
	}

	var crowd sync.WaitGroup
	defer crowd.Wait()

	for _, m := range s.machines(world.Manager) {
		for range agentsPerManager {
			crowd.Go(func() {
				for range calls {
					ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
					_, _ = dial.TLS(ctx, m.Address+":7444", slow) // it never succeeds
					<-ctx.Done()
					cancel()
				}
			})
		}
	}

	for _, role := range []world.Role{world.Manager, world.BackupManager, world.Storage} {
		restart(s.pickMachine(r, role))
	}

	return s.awaitStart()
}
