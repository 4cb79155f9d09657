package cluster

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// A manager must stop, even if raft has dropped one of its calls.
func TestWaitForRaftEndsWithShutdown(t *testing.T) {
	n, _ := newTestCluster(t).startSingle(t)
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	// Raft's queue has room, so about half of these calls get in and are never answered.
	for range 20 {
		if err := n.await(n.raft.VerifyLeader()); !errors.Is(err, raft.ErrRaftShutdown) {
			t.Fatalf("a call after the shutdown returned %v, want %v", err, raft.ErrRaftShutdown)
		}
	}
}
