package cluster

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/cluster/heartbeat"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// emptyDisk is a disk with enough room.
type emptyDisk struct{}

func (emptyDisk) CheckSpace() error              { return nil }
func (emptyDisk) DiskState() raftstore.DiskState { return raftstore.DiskState{} }

func TestVotes(t *testing.T) {
	// Each letter is a manager, and a leads. sites has the sites of a, b, c and so on.
	for _, c := range []struct {
		voters             string
		working            int
		lost, ready, sites string
		want               groupChange
	}{
		{"a", 1, "", "", "", groupChange{}},
		{"a", 1, "", "b", "12", groupChange{}},
		{"a", 1, "", "cb", "", groupChange{addVoter, "b"}},
		{"ab", 2, "", "c", "", groupChange{addVoter, "c"}},
		{"ab", 2, "", "cd", "1213", groupChange{addVoter, "d"}},
		{"abc", 3, "", "d", "", groupChange{}},
		{"abc", 3, "", "de", "", groupChange{addVoter, "d"}},
		{"abc", 2, "", "d", "", groupChange{}},
		{"abc", 2, "c", "", "", groupChange{}},
		{"abc", 2, "c", "d", "", groupChange{demoteVoter, "c"}},
		{"abc", 1, "c", "d", "", groupChange{}},
		{"abcd", 3, "d", "e", "", groupChange{addVoter, "e"}},
		{"abcde", 3, "de", "f", "", groupChange{demoteVoter, "d"}},
		{"abc", 3, "", "d", "1213", groupChange{demoteVoter, "c"}},
		{"abc", 2, "", "d", "1213", groupChange{}},
		{"abc", 3, "", "d", "1212", groupChange{}},
		{"abc", 3, "", "d", "1112", groupChange{}},
		{"abc", 3, "", "d", "121", groupChange{}},
		{"abcde", 5, "", "f", "111233", groupChange{demoteVoter, "b"}},
	} {
		b := ballot{leader: "a", working: c.working, sites: map[string]string{}}
		b.voters = strings.Split(c.voters, "")
		b.lost, b.ready = strings.Split(c.lost, ""), strings.Split(c.ready, "")
		for i, site := range c.sites {
			b.sites[string(rune('a'+i))] = string(site)
		}

		if got := cmp.Or(b.nextChange(), &groupChange{}); *got != c.want {
			t.Errorf("%+v: got %+v", c, *got)
		}
	}
}

// A removed manager stays in the group until it has applied its removal. Without heartbeats
// from it, the leader waits for a limited time, since the manager may still be running.
func TestRemovedMemberLearnsOfItsRemoval(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	r := newMemberReconciler(ReconcilerConfig{
		ID:         "m1",
		Heartbeats: heartbeat.New(heartbeat.Config{ID: "m1"}),
		Disk:       emptyDisk{},
	}, now)

	v := machine.New(hclog.NewNullLogger()).Now() // without nodes: all others were removed
	v.Index = 14
	heard := func(id string, applied uint64) {
		r.Heartbeats.SetPeer(id, heartbeat.Peer{ReceivedAt: now, Applied: applied})
	}

	expect := func(what, want string, ids ...string) {
		t.Helper()
		var servers []raft.Server
		for _, id := range ids {
			servers = append(servers, raft.Server{ID: raft.ServerID(id), Suffrage: raft.Voter})
		}

		got := ""
		if c := r.NextChange(v, servers, now); c != nil {
			got = c.Action + " " + c.ID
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
	expect("the removal is applied", removeManager+" m2", "m2")
	expect("one at a time", removeManager+" m2", "m2", "m3")
	expect("no heartbeat yet", "", "m3")
	now = now.Add(removalGrace - time.Millisecond)
	expect("just before the end of its time", "", "m3")
	now = now.Add(time.Millisecond)
	expect("no heartbeat in time", removeManager+" m3", "m3")
	heard("m4", 13)
	expect("another member has its own time", "", "m4")
	now = now.Add(removalLimit)
	heard("m4", 13)
	expect("it never applies its removal", removeManager+" m4", "m4")
	expect("the leader itself hands over first", handOverLeadership+" m1", "m1", "m4")
}

func TestOfflineManagerIsAddedOnlyIfItIsNew(t *testing.T) {
	for lastSeen, want := range map[table.Time]bool{0: true, fsmtest.StartTime: false} {
		env := fsmtest.Populated(t)
		env.MustApply("system:test", &command.CreateToken{
			ID:    "late",
			Kind:  fsm.JoinToken,
			Hash:  []byte("secret"),
			Roles: []string{fsm.RoleManager},
			Uses:  1,
			TTL:   time.Hour,
		})

		join := env.Joining("late", "late", "secret", fsm.RoleManager)
		join.Node.Addresses = fsm.Addresses{Member: "late:7444"}
		env.MustApply("system:join", join)
		env.MustApply(membersActor, &command.MarkNode{
			ID:       "late",
			From:     fsm.Joining,
			To:       fsm.Offline,
			LastSeen: lastSeen,
		})

		cfg := ReconcilerConfig{ID: "m1", Heartbeats: heartbeat.New(heartbeat.Config{ID: "m1"}), Disk: emptyDisk{}}
		now := env.Now.Time()
		change := newMemberReconciler(cfg, now).NextChange(env.View(), []raft.Server{{ID: "m1"}}, now)

		added := change != nil && *change == groupChange{addNonvoter, "late"}
		if added != want {
			t.Errorf("last seen at %v: got the change %v, want an addition: %t", lastSeen, change, want)
		}
	}
}
