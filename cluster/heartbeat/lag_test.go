package heartbeat

import (
	"testing"
	"time"
)

// A manager that keeps up may lag by the entries of one second, however many these are.
func TestKeepsUp(t *testing.T) {
	start := time.Unix(1_000_000, 0)
	at := func(ms int) time.Time { return start.Add(time.Duration(ms) * time.Millisecond) }
	var p lagTracker
	if !p.keepsUp(at(0), 0) {
		t.Error("a manager lags although nothing is known")
	}

	p.record(at(0), 5000)
	for _, c := range []struct {
		applied uint64
		kept    bool
	}{{4999, false}, {5000, true}} {
		if p.keepsUp(at(10), c.applied) != c.kept {
			t.Errorf("index %d with a single sample", c.applied)
		}
	}

	for ms := 250; ms <= 60_000; ms += 250 { // 4000 entries a second
		p.record(at(ms), 5000+uint64(ms)*4)
	}

	now := 5000 + uint64(60_000)*4
	for _, c := range []struct {
		what    string
		told    int
		applied uint64
		kept    bool
	}{
		{"up to date", 60_000, now, true},
		{"one second behind", 60_000, now - 4000, true},
		{"more than a second behind", 60_000, now - 4001, false},
		{"an old heartbeat", 58_500, now - 1500*4 - 4000, true},
		{"an old heartbeat that was more than a second behind", 58_500, now - 1500*4 - 4001, false},
	} {
		if p.keepsUp(at(c.told), c.applied) != c.kept {
			t.Error(c.what)
		}
	}

	if n := len(p.samples); n > 12 {
		t.Errorf("%d samples are kept", n)
	}

	p.record(at(60_250), 7)
	if p.keepsUp(at(70_000), 7) {
		t.Error("a lower index replaced a higher one")
	}
}
