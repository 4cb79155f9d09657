package simulation

import (
	"io/fs"
	"maps"
	"testing"
	"time"
)

func TestRetentionRules(t *testing.T) {
	var starts []time.Time // newest first
	for _, text := range []string{
		"2027-01-04 02:30:00", "2027-01-04 02:00:00", "2027-01-04 00:00:00", // a Monday
		"2027-01-03 23:59:00", "2026-12-31 02:00:00", "2026-12-27 02:00:00", "2026-01-04 02:00:00",
	} {
		start, _ := time.Parse(time.DateTime, text)
		starts = append(starts, start)
	}

	for r, want := range map[retention]string{
		{}:                    "kkkkkkk",
		{Last: 2}:             "kk-----",
		{Daily: 1}:            "kkk----",
		{Last: 1, Hourly: 2}:  "k-k----",
		{Last: 1, Daily: 3}:   "k--kk--",
		{Last: 1, Weekly: 3}:  "k--k-k-",
		{Last: 1, Monthly: 3}: "k---k-k",
		{Last: 1, Yearly: 9}:  "k---k--",
	} {
		for i, start := range starts {
			if got := r.keeps(start, starts[:i]); got != (want[i] == 'k') {
				t.Errorf("%+v keeps the backup of %v: got %v, want %v", r, start, got, !got)
			}
		}
	}
}

func TestDifferencesAndTheirExcuses(t *testing.T) {
	source := tree{"a": {mode: fs.ModeDir}, "a/f": {mode: 0o600}, "ab": {mode: 0o600}}

	for _, c := range []struct {
		name    string
		changes tree // a zero entry removes one
		leftOut omissions
		want    int
	}{
		{"equal", nil, nil, 0},
		{"mode", tree{"ab": {mode: 0o644}}, nil, 1},
		{"owner", tree{"ab": {mode: 0o600, user: 1}}, nil, 1},
		{"date of a folder", tree{"a": {mode: fs.ModeDir, modified: 1}}, nil, 1},
		{"temporary file", tree{"a/.tmp": {mode: 0o600}}, nil, 1},
		{"missing folder", tree{"a": {}, "a/f": {}}, nil, 2},
		{"named folder", tree{"a": {}, "a/f": {}}, omissions{"a"}, 0},
		{"similar name", tree{"ab": {}}, omissions{"a"}, 1},
		{"warning without a path", tree{"ab": {}}, omissions{""}, 1},
		{"named but wrong", tree{"ab": {mode: 0o644}}, omissions{"ab"}, 1},
	} {
		restored := maps.Clone(source)
		maps.Copy(restored, c.changes)
		maps.DeleteFunc(restored, func(_ string, e entry) bool { return e == entry{} })

		if got := restored.differences([]tree{source}, c.leftOut); len(got) != c.want {
			t.Errorf("%s: got %q, want %d differences", c.name, got, c.want)
		}
	}
}
