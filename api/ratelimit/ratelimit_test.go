package ratelimit

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
)

func TestHashesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(time.Now)
		release := make(chan struct{})
		var running atomic.Int32
		var wg sync.WaitGroup

		parallel := cap(l.hashes)
		for range parallel + queuedHashes {
			wg.Go(func() {
				if err := l.RunHash(t.Context(), func() {
					running.Add(1)
					<-release
				}); err != nil {
					t.Error(err)
				}
			})
		}

		synctest.Wait()
		if n := running.Load(); int(n) != parallel {
			t.Errorf("%d hashes run at the same time, want %d", n, parallel)
		}
		if err := l.RunHash(t.Context(), func() {}); fsm.CodeOf(err) != fsm.Exhausted {
			t.Errorf("with a full queue: got %v, want the code %q", err, fsm.Exhausted)
		}

		close(release)
		wg.Wait()
		ctx, cancel := context.WithCancel(t.Context())

		for range parallel {
			l.hashes <- struct{}{}
		}

		cancel()
		if err := l.RunHash(ctx, func() { t.Error("the password was hashed") }); err == nil {
			t.Error("no error for a client that has disconnected")
		}
	})
}

func TestNetworksAreLimitedSeparately(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	l := New(func() time.Time { return now })
	for name, try := range map[string]func(string) bool{"lookup": l.AllowLookup, "join": l.AllowJoin} {
		allowed := 0
		for i := range 1000 {
			if try(fmt.Sprintf("2001:db8::%x", i)) { // all of one client
				allowed++
			}
		}

		if allowed == 0 || allowed == 1000 {
			t.Errorf("%s: %d of 1000 are allowed", name, allowed)
		}
		if !try("192.0.2.1") {
			t.Errorf("%s: one client uses up the limit of others", name)
		}
	}

	now = now.Add(time.Minute)
	if !l.AllowLookup("2001:db8::1") || !l.AllowJoin("2001:db8::1") {
		t.Error("a limit does not end")
	}
}

func TestOnlyFailedJoinsCount(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	l := New(func() time.Time { return now })
	for i := range 10_000 {
		if !l.AllowJoin("192.0.2.1") {
			t.Fatalf("join %d was refused", i+1)
		}
		l.JoinSucceeded("192.0.2.1")
	}
}

func TestManyNetworksDoNotResetALimit(t *testing.T) {
	const busy = "192.0.2.1"
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	l := New(func() time.Time { return now })

	for name, allow := range map[string]func(string) bool{"lookup": l.AllowLookup, "join": l.AllowJoin} {
		for range 1000 {
			allow(busy)
		}

		for i := range 2 * maxNetworks {
			allow(fmt.Sprintf("2001:db8:%x::1", i))
			if i%1000 == 0 && allow(busy) {
				t.Fatalf("%s after %d other networks: got allowed, want refused", name, i+1)
			}
		}
	}

	if got := l.lookups.buckets.Len(); got != maxNetworks {
		t.Errorf("got %d buckets, want %d", got, maxNetworks)
	}
}

func TestNetwork(t *testing.T) {
	for address, want := range map[string]string{
		"192.0.2.7":            "192.0.2.7",
		"::ffff:192.0.2.7":     "192.0.2.7",
		"2001:db8:1:2:3:4:5:6": "2001:db8:1:2::/64",
		"2001:db8:1:2::9":      "2001:db8:1:2::/64",
		"fe80::1%eth0":         "fe80::/64",
		"pipe":                 "pipe",
		"":                     "",
	} {
		if got := Network(address); got != want {
			t.Errorf("Network(%q) = %q, want %q", address, got, want)
		}
	}
}
