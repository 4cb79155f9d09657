package bucket_test

import (
	"testing"
	"time"

	"bcm/agent/storage/bucket"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/test/testenv/s3server"
)

func TestUseIsCountedByRepositoryAndKept(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	n.put("p1", []byte("12345"))
	n.wantBlob("p1", []byte("12345"))

	o, body := upload("copy", randomBytes(1, 100_000))
	o.Namespace = fsm.StateNamespace
	_, err := n.Put(o, body)
	wantError(t, "storing a copy of the state", err, nil)

	want := fsm.BucketUse{
		Writes:     1,
		Reads:      1,
		Uploaded:   5,
		Downloaded: 5,
	}

	reports := n.start().Reports(func(fsm.UsageReport) bool { return true })
	if len(reports) != 1 || reports[0].Bucket.Current.BucketUse != want {
		t.Errorf("got %+v after a restart, want one report with %+v", reports, want)
	}

	overhead := n.Report().Overhead.Current
	if overhead.Uploaded < 100_000 || overhead.Lists == 0 {
		t.Errorf("got the overhead %+v, want the state's copy and the listings", overhead)
	}
}

func TestMeterTurnsMonths(t *testing.T) {
	day := func(month time.Month, day int) time.Time { return time.Date(2026, month, day, 0, 0, 0, 0, time.UTC) }
	month := func(number time.Month, reads, stored int64) fsm.BucketMonth {
		return fsm.BucketMonth{
			Start:         table.At(day(number, 1)),
			BucketUse:     fsm.BucketUse{Reads: reads},
			AverageStored: stored,
		}
	}

	m := new(bucket.CostMeter)
	for _, step := range []struct {
		what              string
		at                time.Time
		stored            int64
		current, previous fsm.BucketMonth
	}{
		{"data that a new node finds", day(4, 11), 300, month(4, 1, 300), fsm.BucketMonth{}},
		{"growth", day(4, 21), 600, month(4, 2, 300), fsm.BucketMonth{}},
		{"the next month", day(5, 2), 0, month(5, 1, 600), month(4, 2, 400)},
		{"no data", day(5, 4), 0, month(5, 2, 200), month(4, 2, 400)},
		{"a clock that goes back", day(4, 30), 0, month(5, 3, 200), month(4, 2, 400)},
		{"a long pause", day(8, 2), 0, month(8, 1, 0), fsm.BucketMonth{}},
	} {
		m.Count(step.at, ns, fsm.BucketUse{Reads: 1})
		m.Sample(step.at, map[string]int64{ns: step.stored})

		saved, err := m.MarshalJSON()
		m = new(bucket.CostMeter)
		wantError(t, "saving", err, nil)
		wantError(t, "loading", m.UnmarshalJSON(saved), nil)

		want := fsm.BucketMonths{Current: step.current, Previous: step.previous}
		if got := m.Months(ns); got != want {
			t.Errorf("%s: got %+v, want %+v", step.what, got, want)
		}
	}
}
