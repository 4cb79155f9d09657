package backend

import (
	"path/filepath"
	"testing"
	"time"
)

func TestShrinkRate(t *testing.T) {
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	series := func(hours int, free func(hour int) int64) (all []sample) {
		for h := range hours {
			all = append(all, sample{begin.Add(time.Duration(h) * time.Hour), free(h)})
		}
		return all
	}

	for _, c := range []struct {
		name    string
		samples []sample
		want    int64
	}{
		{"none", nil, 0},
		{"too short", series(20, func(h int) int64 { return int64(1000_000 - h*100) }), 0},
		{"even", series(72, func(h int) int64 { return int64(1000_000 - h*100) }), 2400},
		{"by night only", series(240, func(h int) int64 { return int64(1000_000 - h/24*2400) }), 2399},
		{"emptied", series(72, func(h int) int64 { return int64(h * 100) }), 0},
		{"all at once", []sample{{begin, 5}, {begin, 4}, {begin, 3}}, 0},
	} {
		got := shrinkRate(c.samples)
		if got < c.want-25 || got > c.want+25 {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestSamplesSurviveRestart(t *testing.T) {
	path, now := filepath.Join(t.TempDir(), "samples"), time.Now()
	s, err := OpenSpaceTrend(path, now)
	if err != nil {
		t.Fatal(err)
	}

	for daysAgo := 9; daysAgo > 0; daysAgo-- {
		for range 2 {
			if err := s.Add(now.Add(-time.Duration(daysAgo)*24*time.Hour), int64(daysAgo)<<30); err != nil {
				t.Fatal(err)
			}
		}
	}

	if s, err = OpenSpaceTrend(path, now); err != nil {
		t.Fatal(err)
	}

	got := s.GrowthPerDay() >> 20
	if got != 1024 || len(s.samples) != 8 {
		t.Errorf("got %d MiB a day from %d samples, want 1024 from 8", got, len(s.samples))
	}
}

func TestOneBurstIsNoTrend(t *testing.T) {
	for nights, wantGrowth := range map[int]bool{1: false, 2: true} {
		var samples []sample
		free := int64(1 << 30)
		for hour := range 48 {
			if hour/24 < nights && hour%24 > 2 && hour%24 < 9 {
				free -= 50 << 20
			}

			samples = append(samples, sample{time.Unix(int64(hour)*3600, 0), free})
		}

		if got := shrinkRate(samples); got > 0 != wantGrowth {
			t.Errorf("backups in %d nights: %d bytes a day", nights, got)
		}
	}
}
