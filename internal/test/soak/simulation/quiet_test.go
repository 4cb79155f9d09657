package simulation

import (
	"testing"

	"bcm/internal/test/soak/world"
)

func TestFaultsExplainOnlyTheirOwnAlerts(t *testing.T) {
	killed := &fault{step: "kill", machine: &world.Machine{Name: "disk1"}}
	deaf := &fault{step: "no-gossip", machine: &world.Machine{Name: "disk2"}}
	s := &Simulation{
		sources: map[string]*source{"task1": {client: "client1", task: "task1"}},
		faults:  []*fault{killed, deaf},
		damage:  []*damage{{client: "client2"}},
		healed:  1,
		past: []*fault{
			{step: "quota", client: "client1"},
			{step: "kill", machine: &world.Machine{Name: "disk3"}},
			{step: "unreadable", client: "client1"},
		},
	}

	for _, c := range []struct {
		kind, object string
		want         bool
	}{
		{"node_offline", "disk1", true},
		{"node_offline", "disk2", false},
		{"node_offline", "disk3", false},
		{"certificate_ended", "disk1", false},
		{"no_failure_tolerance", "", false},
		{"files_unread", "task1-7", true},
		{"files_unread", "task2", false},
		{"quota_full", "client1", false},
		{"backups_damaged", "client2", true},
		{"backups_damaged", "client1", false},
		{"state_differs", "disk1", false},
	} {
		if got := s.explains(shownAlert{Kind: c.kind, Object: named{Name: c.object}}); got != c.want {
			t.Errorf("%s of %s: got %v, want %v", c.kind, c.object, got, c.want)
		}
	}
}
