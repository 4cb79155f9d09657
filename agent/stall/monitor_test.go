package stall

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

var (
	source  = Cause{Text: "the source does not respond", Local: true}
	silent  = Cause{Text: "the storage does not answer"}
	refused = Cause{Text: "the storage is unavailable", Known: true}
)

func TestCauseOfAStall(t *testing.T) {
	for name, c := range map[string]struct {
		causes []Cause
		quiet  time.Duration
		want   Cause
	}{
		"a short pause":                  {[]Cause{source}, After - time.Second, Cause{}},
		"a minute":                       {[]Cause{source}, After, source},
		"no cause":                       {nil, time.Hour, Cause{}},
		"the newest cause counts":        {[]Cause{source, silent}, After, silent},
		"a wait that is no stall":        {[]Cause{source, {}}, time.Hour, Cause{}},
		"a known cause counts at once":   {[]Cause{source, refused}, 0, refused},
		"a known cause hides newer ones": {[]Cause{refused, silent}, After, refused},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := Of(NewContext(t.Context()))
				for _, cause := range c.causes {
					m.Await(cause)
				}

				m.Await(refused)() // has ended
				time.Sleep(c.quiet)
				if got := m.Wait().Cause; got != c.want {
					t.Errorf("got %+v, want %+v", got, c.want)
				}
			})
		})
	}
}

func TestLocalStallBeginsAndEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := Of(NewContext(t.Context()))
		m.Await(source)

		changes := make(chan string, 10)
		go m.WatchLocal(t.Context(), func(cause string) { changes <- cause })

		for range 10 { // slow, but not stalled
			time.Sleep(After / 2)
			m.Moved()
		}

		time.Sleep(time.Hour)
		m.Moved()
		m.Await(silent)
		time.Sleep(time.Hour)

		var got []string
		for len(changes) > 0 {
			got = append(got, <-changes)
		}
		if want := []string{source.Text, ""}; !slices.Equal(got, want) {
			t.Errorf("got the changes %q, want %q", got, want)
		}
	})
}
