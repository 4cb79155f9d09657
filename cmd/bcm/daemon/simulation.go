//go:build simulation

package daemon

import (
	"log"
	"os"

	"bcm/agent"
	"bcm/cluster/clock"
	"bcm/internal/test/testenv/shiftclock"
)

// In the simulation, each process stands for a machine, and the simulation sets its clock.
func init() {
	if err := shiftclock.Follow(); err != nil {
		log.Fatal(err)
	}

	if name := os.Getenv("BCM_SIMULATED_MACHINE"); name != "" {
		clock.Machine = func() string { return name }
		agent.BootID = clock.Machine
		agent.MachineIDFile = "machine-id"
	}
}
