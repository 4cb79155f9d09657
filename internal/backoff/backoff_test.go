package backoff

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestDelay(t *testing.T) {
	for _, c := range []struct {
		first, limit time.Duration
		failures     int
		want         time.Duration
	}{
		{time.Second, time.Minute, 0, time.Second},
		{time.Second, time.Minute, 1, time.Second},
		{time.Second, time.Minute, 6, 32 * time.Second},
		{time.Second, time.Minute, 7, time.Minute},
		{time.Hour, time.Minute, 1, time.Minute},
		{time.Second, math.MaxInt64, math.MaxInt, math.MaxInt64},
		{0, time.Minute, math.MaxInt, 0},
	} {
		if got := Delay(c.first, c.limit, c.failures); got != c.want {
			t.Errorf("Delay(%v, %v, %d) = %v, want %v", c.first, c.limit, c.failures, got, c.want)
		}
	}
}

func TestPausesGrowUntilReset(t *testing.T) {
	b := New(time.Second, 3*time.Second)
	got := []time.Duration{b.Next(), b.Next(), b.Next()}
	b.Reset()
	got = append(got, b.Next())

	want := []time.Duration{time.Second, 2 * time.Second, 3 * time.Second, time.Second}
	if !slices.Equal(got, want) {
		t.Errorf("got the pauses %v, want %v", got, want)
	}
}

func TestWaitEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()

		b := New(time.Minute, time.Hour)
		start := time.Now()
		if err := b.Wait(ctx); err != nil {
			t.Fatalf("the first pause ended with %v, want no error", err)
		}
		if err := b.Wait(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the second pause ended with %v, want the context's error", err)
		}
		if waited := time.Since(start); waited != 90*time.Second {
			t.Errorf("waited %v, want 90s", waited)
		}
	})
}
