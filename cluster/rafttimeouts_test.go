package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestLeaderOfALargeGridWaitsLonger(t *testing.T) {
	for nodes, want := range map[int]time.Duration{
		3:       300 * time.Millisecond,
		6000:    900 * time.Millisecond,
		100_000: 1500 * time.Millisecond,
	} {
		synctest.Test(t, func(t *testing.T) {
			c, store := raft.DefaultConfig(), raft.NewInmemStore()
			c.LocalID, c.Logger = "m1", hclog.NewNullLogger()
			_, network := raft.NewInmemTransport("m1")

			r, err := raft.NewRaft(c, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), network)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = r.Shutdown().Error() }()

			scaleTimeouts(r, new(DefaultConfig()), nodes)
			r.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "m1", Address: "m1"}}})
			<-r.LeaderCh()

			begin := time.Now()
			r.AddVoter("silent", "silent", 0, 0)
			<-r.LeaderCh()

			if got := time.Since(begin).Truncate(100 * time.Millisecond); got != want {
				t.Errorf("%d nodes: it has led without a majority for %v, want %v", nodes, got, want)
			}
		})
	}
}
