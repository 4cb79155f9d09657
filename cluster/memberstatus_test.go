package cluster

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

func TestObservedStatus(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	ago := func(s int) time.Time { return now.Add(-time.Duration(s) * time.Second) }
	long := ago(3600)
	tests := []struct {
		name        string
		status      fsm.NodeStatus
		seen, began time.Time
		changed     time.Time
		want        fsm.NodeStatus
	}{
		{"joining, no contact", fsm.Joining, time.Time{}, long, ago(149), fsm.Joining},
		{"joining for too long", fsm.Joining, time.Time{}, long, ago(150), fsm.Offline},
		{"joining, contact", fsm.Joining, ago(1), long, long, fsm.Online},
		{"online, contact", fsm.Online, ago(8), long, long, fsm.Online},
		{"online, silent", fsm.Online, ago(9), long, long, fsm.Offline},
		{"online, silent, but the term has just begun", fsm.Online, ago(60), ago(8), long, fsm.Online},
		{"online, no contact in this term", fsm.Online, time.Time{}, ago(9), long, fsm.Offline},
		{"degraded, contact", fsm.Degraded, ago(1), long, long, fsm.Degraded},
		{"degraded, silent", fsm.Degraded, ago(20), long, long, fsm.Offline},
		{"offline, silent", fsm.Offline, ago(20), long, long, fsm.Offline},
		{"offline, contact", fsm.Offline, ago(1), long, long, fsm.Online},
		{"left, delayed contact", fsm.Left, ago(1), long, ago(2), fsm.Left},
		{"left, back again", fsm.Left, ago(1), long, ago(60), fsm.Online},
		{"left, silent", fsm.Left, ago(30), long, ago(60), fsm.Left},
		{"left, slow reboot", fsm.Left, ago(149), long, ago(149), fsm.Left},
		{"left for too long", fsm.Left, ago(150), long, ago(150), fsm.Offline},
		{"left for too long, edited since", fsm.Left, ago(150), long, ago(5), fsm.Offline},
		{"left for too long, no contact in this term", fsm.Left, time.Time{}, ago(9), ago(150), fsm.Offline},
		{"left for too long, but the term has just begun", fsm.Left, time.Time{}, ago(8), long, fsm.Left},
	}

	for _, tt := range tests {
		n := &fsm.Node{
			Meta:   table.Meta{CreatedAt: table.At(tt.changed), UpdatedAt: table.At(tt.changed)},
			Status: tt.status,
		}
		if got := observedStatus(n, tt.seen, tt.began, now, 9*time.Second); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestNodeInMaintenanceStaysLeft(t *testing.T) {
	then := time.Unix(1_000_000, 0)
	n := &fsm.Node{Meta: table.Meta{UpdatedAt: table.At(then)}, Status: fsm.Left, Mode: fsm.Maintenance}

	if got := observedStatus(n, then, then, then.Add(time.Hour), 9*time.Second); got != fsm.Left {
		t.Errorf("got %s, want %s", got, fsm.Left)
	}
}

// A node comes back and leaves again between two looks of the leader. Its last contact is then no sign of life.
func TestNodeThatLeavesTwiceStaysLeft(t *testing.T) {
	first := time.Unix(1_000_000, 0)
	second := first.Add(5 * time.Second)
	r := newMemberReconciler(ReconcilerConfig{}, first)

	for i, at := range []time.Time{first, second} {
		n := &fsm.Node{Meta: table.Meta{UpdatedAt: table.At(at), Index: uint64(i + 1)}, Status: fsm.Left}
		if got := observedStatus(r.byLocalClock(n, at), at, first, at, 9*time.Second); got != fsm.Left {
			t.Errorf("departure %d: got %s, want %s", i+1, got, fsm.Left)
		}
	}
}

func TestOfflineAfter(t *testing.T) {
	for _, tt := range []struct {
		role          string
		isCrowded     bool
		timeout, want time.Duration
	}{
		{fsm.RoleStorage, true, 9 * time.Second, 9 * time.Second},
		{fsm.RoleClient, false, 9 * time.Second, 30 * time.Second},
		{fsm.RoleClient, true, 9 * time.Second, 5 * time.Minute},
		{fsm.RoleClient, false, 2 * time.Minute, 2 * time.Minute},
	} {
		r := newMemberReconciler(ReconcilerConfig{NodeTimeout: tt.timeout}, time.Time{})
		if got := r.offlineAfter(&fsm.Node{Roles: []string{tt.role}}, tt.isCrowded); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
