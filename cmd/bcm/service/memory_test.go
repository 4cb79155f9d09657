package service

import "testing"

func TestAllowedGarbage(t *testing.T) {
	for _, c := range []struct{ inUseMiB, wantAgentMiB, wantManagerPercent int }{
		{0, 160, 400},
		{20, 160, 320},
		{150, 224, 50},
		{1000, 1216, 30},
		{8000, 9616, 30},
	} {
		inUse := uint64(c.inUseMiB) << 20
		if got := int(agentLimit(inUse) >> 20); got != c.wantAgentMiB {
			t.Errorf("agent with %d MiB: got a limit of %d MiB, want %d", c.inUseMiB, got, c.wantAgentMiB)
		}
		if got := managerPercent(inUse); got != c.wantManagerPercent {
			t.Errorf("manager with %d MiB: got %d %%, want %d", c.inUseMiB, got, c.wantManagerPercent)
		}
	}
}
