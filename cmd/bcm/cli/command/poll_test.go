package command

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"bcm/fsm"
)

// Waiting ends when no manager has answered for a long time.
func TestPollTimeout(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	a := &App{
		PollInterval: time.Microsecond,
		Now: func() time.Time {
			now = now.Add(30 * time.Second)
			return now
		},
	}

	gone := fsm.Errorf(fsm.Unavailable, "gone")
	looks := 0
	err := a.Poll(t.Context(), io.Discard, func() (bool, error) {
		looks++
		return false, gone
	})
	if !errors.Is(err, gone) {
		t.Errorf("got %v, want %v", err, gone)
	}
	if looks < 3 || looks > 10 {
		t.Errorf("got %d checks, want 3 to 10", looks)
	}

	ctx, cancel := context.WithCancel(t.Context())
	err = a.Poll(ctx, io.Discard, func() (bool, error) {
		cancel()
		return false, nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
}
