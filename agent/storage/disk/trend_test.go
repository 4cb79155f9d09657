package disk

import (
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
	dir := t.TempDir()
	s := openStore(t, dir, Options{})
	now := s.now()
	for day := range 9 {
		s.now = func() time.Time { return now.Add(time.Duration(day) * 24 * time.Hour) }
		for range 2 {
			if err := s.takeSample(); err != nil {
				t.Fatal(err)
			}
		}
	}

	if len(s.freeSpaceSamples) != 8 {
		t.Errorf("%d samples", len(s.freeSpaceSamples))
	}

	for i := range s.freeSpaceSamples { // backdate the samples
		s.freeSpaceSamples[i].At = s.freeSpaceSamples[i].At.Add(-9 * 24 * time.Hour)
		s.freeSpaceSamples[i].Free = int64(8-i) << 30
	}

	if err := s.writeSamples(s.freeSpaceSamples); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	s = openStore(t, dir, Options{})
	u, err := s.Usage()
	if err != nil || u.GrowthPerDay>>20 != 1024 {
		t.Errorf("the free space shrinks by %d MiB a day: %v", u.GrowthPerDay>>20, err)
	}
}
