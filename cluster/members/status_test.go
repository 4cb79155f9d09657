package members

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/grid"
)

func TestObservedStatus(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	ago := func(s int) time.Time { return now.Add(-time.Duration(s) * time.Second) }
	long := ago(3600)
	tests := []struct {
		name        string
		status      grid.NodeStatus
		seen, began time.Time
		changed     time.Time
		want        grid.NodeStatus
	}{
		{"joining, no contact", grid.Joining, time.Time{}, long, ago(149), grid.Joining},
		{"joining for too long", grid.Joining, time.Time{}, long, ago(150), grid.Offline},
		{"joining, contact", grid.Joining, ago(1), long, long, grid.Online},
		{"online, contact", grid.Online, ago(8), long, long, grid.Online},
		{"online, silent", grid.Online, ago(9), long, long, grid.Offline},
		{"online, silent, but the term has just begun", grid.Online, ago(60), ago(8), long, grid.Online},
		{"online, no contact in this term", grid.Online, time.Time{}, ago(9), long, grid.Offline},
		{"degraded, contact", grid.Degraded, ago(1), long, long, grid.Degraded},
		{"degraded, silent", grid.Degraded, ago(20), long, long, grid.Offline},
		{"offline, silent", grid.Offline, ago(20), long, long, grid.Offline},
		{"offline, contact", grid.Offline, ago(1), long, long, grid.Online},
		{"left, delayed contact", grid.Left, ago(1), long, ago(2), grid.Left},
		{"left, back again", grid.Left, ago(1), long, ago(60), grid.Online},
		{"left, silent", grid.Left, ago(30), long, ago(60), grid.Left},
		{"left, slow reboot", grid.Left, ago(149), long, ago(149), grid.Left},
		{"left for too long", grid.Left, ago(150), long, ago(150), grid.Offline},
		{"left for too long, edited since", grid.Left, ago(150), long, ago(5), grid.Offline},
		{"left for too long, no contact in this term", grid.Left, time.Time{}, ago(9), ago(150), grid.Offline},
		{"left for too long, but the term has just begun", grid.Left, time.Time{}, ago(8), long, grid.Left},
	}

	for _, tt := range tests {
		n := &grid.Node{Meta: fsm.Meta{CreatedAt: fsm.At(tt.changed), UpdatedAt: fsm.At(tt.changed)}, Status: tt.status}
		if got := observedStatus(n, tt.seen, tt.began, now, 9*time.Second); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestNodeInMaintenanceStaysLeft(t *testing.T) {
	then := time.Unix(1_000_000, 0)
	n := &grid.Node{Meta: fsm.Meta{UpdatedAt: fsm.At(then)}, Status: grid.Left, Mode: grid.Maintenance}

	if got := observedStatus(n, then, then, then.Add(time.Hour), 9*time.Second); got != grid.Left {
		t.Errorf("got %s, want %s", got, grid.Left)
	}
}

// A node comes back and leaves again between two looks of the leader. Its last contact is then no sign of life.
func TestNodeThatLeavesTwiceStaysLeft(t *testing.T) {
	first := time.Unix(1_000_000, 0)
	second := first.Add(5 * time.Second)
	r := NewReconciler(Config{}, first)

	for i, at := range []time.Time{first, second} {
		n := &grid.Node{Meta: fsm.Meta{UpdatedAt: fsm.At(at), Index: uint64(i + 1)}, Status: grid.Left}
		if got := observedStatus(r.byLocalClock(n, at), at, first, at, 9*time.Second); got != grid.Left {
			t.Errorf("departure %d: got %s, want %s", i+1, got, grid.Left)
		}
	}
}

func TestOfflineAfter(t *testing.T) {
	for _, tt := range []struct {
		role          string
		timeout, want time.Duration
	}{
		{grid.RoleStorage, 9 * time.Second, 9 * time.Second},
		{grid.RoleClient, 9 * time.Second, 30 * time.Second},
		{grid.RoleClient, 2 * time.Minute, 2 * time.Minute},
	} {
		if got := offlineAfter(&grid.Node{Roles: []string{tt.role}}, tt.timeout); got != tt.want {
			t.Errorf("%s with a timeout of %v: %v, want %v", tt.role, tt.timeout, got, tt.want)
		}
	}
}
