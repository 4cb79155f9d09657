package clustertest

import (
	"crypto/tls"
	"testing"
	"time"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/pki"
)

func TestCallsOfAnotherCluster(t *testing.T) {
	for name, prepare := range map[string]func(*Cluster){
		"new":              func(*Cluster) {},
		"own node is away": func(c *Cluster) { c.AddNode("storage", fsm.RoleStorage) },
		"in use": func(c *Cluster) {
			admin := c.Leader().State.Now().Users.First()
			_, err := c.Leader().Apply(c.t.Context(), "user:"+admin.Name, &command.AddServer{
				ID:          "s",
				Name:        "sesam",
				Address:     "https://sesam:11401",
				Account:     "bcm",
				Password:    []byte("sealed"),
				Fingerprint: fsmtest.Fingerprint,
			})
			if err != nil {
				c.t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			Run(t, 1, func(t *testing.T, c *Cluster) {
				prepare(c)
				m := c.Leader()
				stranger, _ := New(t).certify(pki.Agent, pki.NewID(), fsm.RoleStorage)

				for call := range 3 {
					raw, err := c.Net.ForHost("10.0.0.99").Dial(t.Context(), m.Address())
					if err != nil {
						t.Fatal(err)
					}

					_ = tls.Client(raw, stranger.ClientTLS(transport.ALPNAgent, "")).HandshakeContext(t.Context())
					time.Sleep(10 * time.Second)
					raw.Close()

					got := c.notice(m, fsm.NoticeEarlierCluster)
					if (got == "10.0.0.99") != (name == "new" && call > 0) {
						t.Errorf("after call %d, the notice is %q", call, got)
					}
				}

				c.Await("the notice ends", func() bool { return c.notice(m, fsm.NoticeEarlierCluster) == "" })
			})
		})
	}
}
