package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"bcm/cluster"
	"bcm/cmd/bcm/cli/usage"
)

// systemd must not restart a manager that was removed or has an invalid configuration.
func TestUnitExitCodes(t *testing.T) {
	unit, err := os.ReadFile("../../deploy/systemd/bcm-manager.service")
	if err != nil {
		t.Fatal(err)
	}

	removed := exitCode(fmt.Errorf("%w; remove /var/lib/bcm to join again", cluster.ErrRemoved))
	wrong := exitCode(usage.Errorf("unknown key"))
	if removed != 4 || wrong != 2 {
		t.Errorf("removed ends with %d, wrong usage with %d", removed, wrong)
	}

	want := fmt.Sprintf("\nRestartPreventExitStatus=%d %d\n", wrong, removed)
	if !strings.Contains(string(unit), want) {
		t.Errorf("the unit lacks %q", want)
	}
}
