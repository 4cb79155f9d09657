package cluster

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/cluster/heartbeat"
	"bcm/cluster/raftstore"
	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/grid"
	"bcm/fsm/machine"
)

func TestObserved(t *testing.T) {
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
		{"joining, no contact", grid.Joining, time.Time{}, long, long, grid.Joining},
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
		n := &grid.Node{Meta: fsm.Meta{UpdatedAt: fsm.At(tt.changed)}, Status: tt.status}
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

func TestSilence(t *testing.T) {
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

func TestPromote(t *testing.T) {
	tests := []struct {
		voters int
		ready  []string
		want   string
	}{
		{1, nil, ""}, {1, []string{"b"}, ""}, {1, []string{"c", "b"}, "b"},
		{2, []string{"c"}, "c"}, {2, nil, ""},
		{3, []string{"d"}, ""}, {3, []string{"d", "e"}, "d"}, {4, []string{"e"}, "e"},
	}

	for _, tt := range tests {
		got := promote(tt.voters, tt.ready)
		if tt.want == "" && got != nil || tt.want != "" && (got == nil || got.id != tt.want || got.action != addVoter) {
			t.Errorf("%d voters and %v ready: %+v, want %q", tt.voters, tt.ready, got, tt.want)
		}
	}
}

func TestApplyError(t *testing.T) {
	const notDone, unknown = fsm.Unavailable, fsm.OutcomeUnknown
	tests := []struct {
		err   error
		moved bool // is retried with another leader
		want  fsm.Code
	}{
		{raft.ErrNotLeader, true, notDone},
		{raft.ErrEnqueueTimeout, true, notDone},
		{raft.ErrLeadershipTransferInProgress, true, notDone},
		{raft.ErrLeadershipLost, true, unknown},
		{raft.ErrRaftShutdown, true, unknown},
		{fmt.Errorf("%w: write log", raftstore.ErrStorage), true, unknown},
		{errors.New("something new"), true, unknown},
		{raft.ErrAbortedByRestore, false, notDone},
		{fsm.Errorf(fsm.NoRoom, "no room"), false, fsm.NoRoom},
	}

	for _, tt := range tests {
		err := applyError(tt.err)
		var m *rpc.LeaderError
		isMoved := errors.As(err, &m)
		if isMoved {
			err = m.Final()
		}
		if isMoved != tt.moved || fsm.CodeOf(err) != tt.want {
			t.Errorf("%v: moved %v, %s", tt.err, isMoved, fsm.CodeOf(err))
		}
	}
}

// A removed manager stays in the group until it has applied its removal. Without heartbeats
// from it, the leader waits for a limited time, since the manager may still be running.
func TestRemovedMemberLearnsOfItsRemoval(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	cfg, _ := newTestCluster(t).config(t)
	store, err := raftstore.Open(raftstore.Config{
		Dir:     cfg.DataDir,
		Cluster: cfg.Cluster,
		ID:      cfg.ID,
		Log:     cfg.LogStore,
		Free:    func(string) (raftstore.Space, error) { return raftstore.Space{Free: 1 << 40}, nil },
	}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()

	k := &reconciler{
		Node:     &Node{cfg: Config{ID: "m1"}, heartbeats: heartbeat.New(heartbeat.Config{ID: "m1"}), store: store},
		removals: map[string]removal{},
	}

	v := machine.New(hclog.NewNullLogger()).Now() // without nodes: all others were removed
	v.Index = 14
	heard := func(id string, applied uint64) { k.heartbeats.SetPeer(id, heartbeat.Peer{At: now, Applied: applied}) }
	expect := func(what, want string, ids ...string) {
		t.Helper()
		var servers []raft.Server
		for _, id := range ids {
			servers = append(servers, raft.Server{ID: raft.ServerID(id), Suffrage: raft.Voter})
		}

		got := ""
		if c := k.nextChange(v, servers, now); c != nil {
			got = c.action + " " + c.id
		}
		if got != want {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}

	heard("m2", 13)
	expect("the removal is not applied yet", "", "m2")
	now = now.Add(removalGrace)
	heard("m2", 13)
	expect("it still sends heartbeats", "", "m2")
	heard("m2", 14)
	expect("the removal is applied", removeServer+" m2", "m2")
	expect("one at a time", removeServer+" m2", "m2", "m3")
	expect("no heartbeat yet", "", "m3")
	now = now.Add(removalGrace - time.Millisecond)
	expect("just before the end of its time", "", "m3")
	now = now.Add(time.Millisecond)
	expect("no heartbeat in time", removeServer+" m3", "m3")
	heard("m4", 13)
	expect("another member has its own time", "", "m4")
	now = now.Add(removalLimit)
	heard("m4", 13)
	expect("it never applies its removal", removeServer+" m4", "m4")
	expect("the leader itself hands over first", handOver+" m1", "m1", "m4")
}

// The first change of a new cluster must be its identity, so the leader proposes no new version
// before that.
func TestEmptyClusterKeepsVersion(t *testing.T) {
	if do := raiseVersion(machine.New(hclog.NewNullLogger()).Now()); len(do) > 0 {
		t.Errorf("the leader of an empty cluster proposes %+v", do[0])
	}
}
