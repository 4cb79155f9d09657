package rpc

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/fsm"
)

// Errors have the same meaning after they were sent to another member.
func TestReplyRoundTrip(t *testing.T) {
	tests := []struct {
		name  string
		err   error
		moved bool
		code  fsm.Code
	}{
		{"done", nil, false, ""},
		{"a refusal", fsm.Errorf(fsm.Conflict, "no"), false, fsm.Conflict},
		{"not the leader", &LeaderError{Cause: raft.ErrNotLeader}, true, fsm.Unavailable},
		{"no answer", &LeaderError{Cause: raft.ErrLeadershipLost, OutcomeUnknown: true}, true, fsm.OutcomeUnknown},
		{"a fault", errors.New("oh"), false, fsm.Internal},
	}

	for _, tt := range tests {
		w := httptest.NewRecorder()
		Reply(w, hclog.NewNullLogger(), fsm.Result{Index: 7, ID: "x"}, tt.err)
		var out fsm.Result
		err := decodeResponse("m", w.Code, w.Body.Bytes(), &out)
		var m *LeaderError

		isMoved := errors.As(err, &m)
		if isMoved {
			err = m.AsFSMError()
		}
		if isMoved != tt.moved || fsm.CodeOf(err) != tt.code {
			t.Errorf("%s: moved %v, %v", tt.name, isMoved, err)
		}
		if tt.err == nil && out != (fsm.Result{Index: 7, ID: "x"}) {
			t.Errorf("the result became %+v", out)
		}
	}

	for _, status := range []int{http.StatusOK, StatusRefused, StatusNotLeader, http.StatusInternalServerError} {
		var m *LeaderError
		err := decodeResponse("m", status, []byte("\xff"), new(fsm.Result))
		if !errors.As(err, &m) || !m.OutcomeUnknown {
			t.Errorf("garbage with status %d: %v", status, err)
		}
	}

	var m *LeaderError
	err := decodeResponse("m", http.StatusNotFound, []byte("404 page not found"), nil)
	if !errors.As(err, &m) || m.OutcomeUnknown {
		t.Errorf("a call that an older manager does not know: %v", err)
	}
}
