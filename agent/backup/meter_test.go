package backup

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
)

func TestMeterReportsRegularly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var events []Event
		m := NewMeter("upload", func(e Event) { events = append(events, e) })
		m.SetTotal(100, 10_000)

		for range 50 { // every 200 ms two files of 200 bytes in many calls: ten files per second
			var all sync.WaitGroup
			for range 2 {
				all.Go(func() {
					m.SetItem("a")
					m.AddDone(0, 100)
					m.AddDone(0, 100)
					m.AddDone(1, 0)
				})
			}

			all.Wait()
			time.Sleep(200 * time.Millisecond)
			if m.files.Load() == 50 {
				break
			}
		}

		m.CountError()
		m.Stop()
		m.AddDone(1, 1)
		synctest.Wait()

		if len(events) != 10 && len(events) != 11 { // 5 s with two events per second, and the last one
			t.Fatalf("%d events", len(events))
		}

		last := events[len(events)-1]
		want := last // the other fields don't matter
		want.Phase, want.Item = "upload", "a"
		want.Files, want.TotalFiles = 50, 100
		want.Bytes, want.Errors = 10_000, 1
		if last != want {
			t.Errorf("got the last event %+v, want %+v", last, want)
		}
	})
}

func TestMeterWithoutListener(*testing.T) {
	m := NewMeter("upload", nil)
	m.AddDone(1, 1)
	m.Stop()
}

func TestMeterWithLowEstimate(t *testing.T) {
	m := &Meter{}
	m.SetPhase("x")
	m.SetItem("")
	m.SetTotal(10, 100)
	m.AddDone(12, 300)

	e := m.event()
	if e.TotalFiles != 12 || e.TotalBytes != 300 {
		t.Errorf("%+v", e)
	}
}

func TestMeterShowsALimitedUploadAsItGoes(t *testing.T) {
	throttle, err := NewThrottle([]fsm.Bandwidth{{Rate: 1 << 20}})
	if err != nil {
		t.Fatal(err)
	}

	m := NewMeter("upload", nil)
	defer m.Stop()

	m.AddUploaded(20 << 20) // kopia announces a whole pack
	if _, err := m.Pace(throttle)(t.Context(), 1000); err != nil {
		t.Fatal(err)
	}
	if got := m.event().Uploaded; got != 1000 {
		t.Errorf("got %d uploaded bytes, want 1000", got)
	}
}

func TestMeterMovesWhileAPackIsSentAgain(t *testing.T) {
	var last Event
	m := NewMeter("upload", func(e Event) { last = e })
	m.AddUploaded(100)
	m.paced.Add(150)
	m.Stop()

	if last.Uploaded != 150 {
		t.Errorf("got %d uploaded bytes, want 150", last.Uploaded)
	}
}
