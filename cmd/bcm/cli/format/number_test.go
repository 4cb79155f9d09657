package format

import (
	"testing"
	"time"
)

func TestSize(t *testing.T) {
	for n, want := range map[int64]string{
		0: "0 B", 1023: "1023 B", 1024: "1.00 KiB", 1536: "1.50 KiB", 10240: "10.0 KiB", 102400: "100 KiB",
		1023 * 1024: "1.00 MiB", 5 << 30: "5.00 GiB", -2048: "-2.00 KiB", 1<<63 - 1: "8.00 EiB",
	} {
		if got := Size(n); got != want {
			t.Errorf("%d: %q, wanted %q", n, got, want)
		}
	}
}

func TestAgo(t *testing.T) {
	clock := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for d, want := range map[time.Duration]string{
		0:                      "now",
		500 * time.Millisecond: "now",
		time.Second:            "1s ago",
		59 * time.Second:       "59s ago",
		time.Minute:            "1m ago",
		47 * time.Hour:         "47h ago",
		48 * time.Hour:         "2d ago",
		800 * 24 * time.Hour:   "2y ago",
		-90 * time.Second:      "in 1m",
	} {
		if got := Ago(clock.Add(-d), clock); got != want {
			t.Errorf("%v: %q, wanted %q", d, got, want)
		}
	}

	if got := Ago(time.Time{}, clock); got != "never" {
		t.Errorf("zero: %q", got)
	}
}

func TestCount(t *testing.T) {
	for n, want := range map[int64]string{
		0:       "0",
		999:     "999",
		1000:    "1,000",
		1234567: "1,234,567",
		-1000:   "-1,000",
		-100:    "-100",
	} {
		if got := Count(n); got != want {
			t.Errorf("%d: %q, wanted %q", n, got, want)
		}
	}
}
