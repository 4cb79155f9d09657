package heartbeat

import (
	"testing"

	"bcm/api/apitest"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// Digests of different programs are never compared. After an upgrade, the state lists a manager
// with its old program until the manager's first report.
func TestDigestsOfTwoProgramsAreNotCompared(t *testing.T) {
	c := apitest.NewCluster()
	c.Init(t, pki.NewSecret())
	const self, other = "m1", "m2"
	c.Admit(t, other, "manager-2", fsm.RoleManager)
	n := New(Config{ID: self})

	report := func(id, version string, understands int) (*fsm.View, *fsm.Node) {
		t.Helper()
		c.Must(t, "node:"+id, &command.ReportNode{ID: id, Version: version, Understands: understands})
		v := c.State.Now()
		m, _ := v.Nodes.Get(other)
		return v, m
	}

	report(other, "old", 1)
	v, m := report(self, "old", 1) // as before the upgrade of this manager
	sent := (Message{Applied: v.Index}).forPeer(v, self, m, raftstore.DiskState{})
	if sent.Applied != 0 || sent.Disk != nil {
		t.Errorf("before the first report of the new program, the old one gets %+v", sent)
	}

	v, m = report(self, "new", 2)
	sent = (Message{Applied: v.Index}).forPeer(v, self, m, raftstore.DiskState{})
	if sent.Applied != v.Index || sent.Disk != nil {
		t.Errorf("the old program gets %+v", sent)
	}

	v, m = report(other, "new", 2)
	sent = Message{Applied: v.Index, Digest: "another"}
	if n.compareState(v, other, sent) {
		t.Error("a manager that was downgraded counts as diverged")
	}
	if sent = sent.forPeer(v, self, m, raftstore.DiskState{}); !n.compareState(v, other, sent) {
		t.Error("a different state of the same program is not detected")
	}
}
