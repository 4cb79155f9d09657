package heartbeat

import (
	"testing"
	"time"

	"bcm/api/apitest"
)

func TestCrowdAtAnotherManagerCounts(t *testing.T) {
	s := New(Config{ID: "m1", CurrentView: apitest.NewCluster().State.Now, NodeAppeared: func() {}})
	for _, tt := range []struct {
		crowded bool
		silence time.Duration
		want    bool
	}{
		{true, 0, true},
		{true, time.Minute, false},
		{false, 0, false},
	} {
		if err := s.Receive("m2", Message{Crowded: tt.crowded}); err != nil {
			t.Fatal(err)
		}
		if got := s.IsCrowded(time.Now().Add(tt.silence)); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
