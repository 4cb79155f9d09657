package loginlimit

import (
	"fmt"
	"testing"
	"time"
)

// Each failed login increases the delay, and only for the same network.
func TestFailedLoginsAreDelayed(t *testing.T) {
	l, now := New(), time.Unix(0, 0)
	try := func(account, from string) time.Duration {
		who := Login{account, from}
		wait := l.Try(who, now)
		if wait == 0 {
			l.Record(who, false, now)
		}

		return wait
	}

	for i := range failuresBeforeDelay {
		if try("ada", "10.0.0.1") != 0 {
			t.Fatalf("attempt %d is delayed", i+1)
		}
	}

	for _, want := range []time.Duration{time.Second, 2 * time.Second, 4 * time.Second} {
		if wait := try("ada", "10.0.0.1"); wait != want {
			t.Fatalf("wait %v, want %v", wait, want)
		}

		now = now.Add(want)
		if try("ada", "10.0.0.1") != 0 {
			t.Fatalf("still delayed after %v", want)
		}
	}

	if try("ada", "10.0.0.2") != 0 {
		t.Error("failures in one network delay the user in another")
	}

	now = now.Add(time.Hour)
	l.Record(Login{"ada", "10.0.0.9"}, true, now)

	for i := range 200 {
		try("ada", fmt.Sprint("192.0.2.", i%10))
	}

	if l.Try(Login{"ada", "10.0.0.9"}, now) != 0 {
		t.Error("failures elsewhere delay the user in a known network")
	}

	limited := 0
	for range 100 {
		if try("someone", "10.0.0.3") > 0 {
			limited++
		}
	}

	if limited < 60 {
		t.Errorf("of 100 simultaneous logins from one network, only %d were delayed", limited)
	}
}

// The memory of the limiter is bounded.
func TestLoginLimiterIsBounded(t *testing.T) {
	l, now := New(), time.Unix(0, 0)
	for i := range maxTracked + 10 {
		who := Login{fmt.Sprint("user", i), fmt.Sprint("net", i)}
		l.Try(who, now)
		l.Record(who, false, now)
	}

	if len(l.histories) > maxTracked ||
		len(l.networks) > maxTracked ||
		len(l.accounts) > maxTracked ||
		len(l.refused) > maxReportRows {
		t.Errorf("%d tries, %d networks, %d accounts, %d refused",
			len(l.histories), len(l.networks), len(l.accounts), len(l.refused))
	}

	all, more := l.takeRefused()
	if len(all) != maxReportRows || more != maxTracked+10-maxReportRows {
		t.Errorf("reported: %d and %d more", len(all), more)
	}
	all, more = l.takeRefused()
	if len(all) != 0 || more != 0 {
		t.Error("reported twice")
	}
}

// Unlock ends the delays of one account in all networks, and those of no other account.
func TestUnlock(t *testing.T) {
	l, now := New(), time.Unix(0, 0)
	delays := map[Login]time.Duration{
		{"ada", "10.0.0.1"}: 0,
		{"ada", "10.0.0.2"}: 0,
		{"bob", "10.0.0.1"}: maxDelay,
	}

	for who := range delays {
		for range 20 {
			l.Record(who, false, now)
		}
	}

	l.Unlock("ada")

	for who, want := range delays {
		if got := l.Try(who, now); got != want {
			t.Errorf("%v: got a delay of %v, want %v", who, got, want)
		}
	}
}
