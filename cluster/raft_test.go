package cluster

import (
	"errors"
	"fmt"
	"testing"

	"github.com/hashicorp/raft"

	"bcm/cluster/raftstore"
	"bcm/cluster/rpc"
	"bcm/fsm"
)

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
			err = m.AsFSMError()
		}
		if isMoved != tt.moved || fsm.CodeOf(err) != tt.want {
			t.Errorf("%v: moved %v, %s", tt.err, isMoved, fsm.CodeOf(err))
		}
	}
}
