package health_test

import (
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestNodeThatKeepsDroppingOut(t *testing.T) {
	for name, c := range map[string]struct {
		node  string
		to    fsm.NodeStatus
		times int
		pause time.Duration
		want  bool
	}{
		"often":       {"n2", fsm.Offline, 5, 20 * time.Second, true},
		"a few times": {"n2", fsm.Offline, 4, 20 * time.Second, false},
		"seldom":      {"n2", fsm.Offline, 6, fsm.DropOutPause, false},
		"restarts":    {"n2", fsm.Left, 6, time.Minute, false},
		"a laptop":    {"h-agent", fsm.Offline, 6, time.Minute, false},
	} {
		t.Run(name, func(t *testing.T) {
			env, _ := resttest.WithNotifications(t)
			if c.node != "n2" {
				env = resttest.WithHiddenObjects(t).Env // it has the agent of a client
			}

			mark := func(to fsm.NodeStatus) {
				n, _ := env.Current().Nodes.Get(c.node)
				env.Must(t, "plan:members", &command.MarkNode{ID: n.ID, From: n.Status, To: to})
			}

			for range c.times {
				env.Tick(c.pause)
				mark(fsm.Online)
				mark(c.to)
			}

			// The alert outlasts each change of the status, or no message would be sent.
			env.Mentions(t, "/v1/alerts", "keeps dropping out", c.want)
			mark(fsm.Online)
			env.Mentions(t, "/v1/alerts", "keeps dropping out", c.want)

			env.Tick(fsm.DropOutPause)
			env.Mentions(t, "/v1/alerts", "keeps dropping out", false)
		})
	}
}

func TestEqualAddresses(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.Admit(t, "twin", "twin", fsm.RoleStorage)

	for _, c := range []struct {
		first, second string
		status        fsm.NodeStatus
		want          bool
	}{
		{"10.0.2.15:7446", "10.0.2.15:7446", fsm.Online, true},
		{"10.0.2.15:7446", "10.0.2.15:7446", fsm.Offline, false}, // its successor has the address
		{"10.0.2.15:7446", "10.0.2.15:7447", fsm.Online, false},
		{"simulated.invalid:7446", "simulated.invalid:7446", fsm.Online, false},
	} {
		for id, address := range map[string]string{"n2": c.first, "twin": c.second} {
			env.Must(t, "node:"+id, &command.ReportNode{
				ID:          id,
				Understands: fsm.Version,
				Addresses:   fsm.Addresses{Storage: address},
			})
		}

		twin, _ := env.Current().Nodes.Get("twin")
		env.Must(t, "plan:members", &command.MarkNode{ID: twin.ID, From: twin.Status, To: c.status})
		env.Mentions(t, "/v1/alerts", "advertise the same address", c.want)
	}
}

func TestFailingDiskExplainsABrokenConnection(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.ThreeManagers(1)

	members := env.ClusterStatus.Members
	members[1].CutFrom, members[2].CutFrom = []string{members[2].Name}, []string{members[1].Name}
	env.Admit(t, members[1].ID, members[1].Name, fsm.RoleManager)
	env.Mentions(t, "/v1/alerts", "link_broken", true)

	n, _ := env.Current().Nodes.Get(members[1].ID)
	env.Must(t, "plan:members", &command.MarkNode{
		ID:     n.ID,
		From:   n.Status,
		To:     fsm.Degraded,
		Reason: "the disk of /var/lib/bcm hangs",
		Sick:   true,
	})
	env.Mentions(t, "/v1/alerts", "link_broken", false)
}
