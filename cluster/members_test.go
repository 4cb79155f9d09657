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
)

func TestObserved(t *testing.T) {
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
		{"joining, no contact", fsm.Joining, time.Time{}, long, long, fsm.Joining},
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
		n := &fsm.Node{Meta: fsm.Meta{UpdatedAt: fsm.At(tt.changed)}, Status: tt.status}
		if got := observed(n, tt.seen, tt.began, now, 9*time.Second); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestNodeInMaintenanceStaysLeft(t *testing.T) {
	then := time.Unix(1_000_000, 0)
	n := &fsm.Node{Meta: fsm.Meta{UpdatedAt: fsm.At(then)}, Status: fsm.Left, Mode: fsm.Maintenance}

	if got := observed(n, then, then, then.Add(time.Hour), 9*time.Second); got != fsm.Left {
		t.Errorf("got %s, want %s", got, fsm.Left)
	}
}

func TestSilence(t *testing.T) {
	for _, tt := range []struct {
		role          string
		timeout, want time.Duration
	}{
		{fsm.RoleStorage, 9 * time.Second, 9 * time.Second},
		{fsm.RoleClient, 9 * time.Second, 30 * time.Second},
		{fsm.RoleClient, 2 * time.Minute, 2 * time.Minute},
	} {
		if got := silence(&fsm.Node{Roles: []string{tt.role}}, tt.timeout); got != tt.want {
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
		if tt.want == "" && got != nil || tt.want != "" && (got == nil || got.id != tt.want || got.what != addVoter) {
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
	store, err := raftstore.Open(raftstore.Config{Dir: cfg.DataDir, Cluster: cfg.Cluster, ID: cfg.ID, Log: cfg.LogStore,
		Free: func(string) (raftstore.Space, error) { return raftstore.Space{Free: 1 << 40}, nil }}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	k := &reconciler{Node: &Node{cfg: Config{ID: "m1"}, soft: heartbeat.New(heartbeat.Config{ID: "m1"}), store: store}, removals: map[string]removal{}}
	v := fsm.New(hclog.NewNullLogger()).Now() // without nodes: all others were removed
	v.Index = 14
	heard := func(id string, applied uint64) { k.soft.SetPeer(id, heartbeat.Peer{At: now, Applied: applied}) }
	expect := func(what, want string, ids ...string) {
		t.Helper()
		var servers []raft.Server
		for _, id := range ids {
			servers = append(servers, raft.Server{ID: raft.ServerID(id), Suffrage: raft.Voter})
		}
		got := ""
		if c := k.next(v, servers, now); c != nil {
			got = c.what + " " + c.id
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
	if do := raiseVersion(fsm.New(hclog.NewNullLogger()).Now()); len(do) > 0 {
		t.Errorf("the leader of an empty cluster proposes %+v", do[0])
	}
}
