package stall

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

var (
	source  = Cause{Text: "the source does not respond", Local: true}
	silent  = Cause{Text: "the storage does not answer"}
	refused = Cause{Text: "the storage is unavailable", Known: true}
)

// newMonitor returns a monitor in a process with these blocked system calls.
func newMonitor(t *testing.T, calls ...string) *Monitor {
	m := Of(NewContext(t.Context()))
	m.blockedCalls = func() []string { return calls }

	return m
}

// causeAfter asks a monitor every second, and returns its last answer.
func causeAfter(m *Monitor, quiet time.Duration) Cause {
	for range quiet / time.Second {
		m.Wait()
		time.Sleep(time.Second)
	}

	return m.Wait().Cause
}

func TestRunThatComputesBlamesNoMount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		index := Cause{Text: "it works on the index"}
		m := newMonitor(t)
		m.blockedCalls = func() []string { return []string{time.Now().String()} } // other runs use the disk
		m.Await(index)
		m.Await(source)

		if got := causeAfter(m, time.Hour); got != index {
			t.Errorf("got %+v, want %+v", got, index)
		}
	})
}

func TestBlockedCallIsSeen(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := unix.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}

	open := func(flag int) {
		f, err := os.OpenFile(fifo, flag, 0)
		if err != nil || f.Close() != nil {
			t.Errorf("got %v, want the pipe opened and closed", err)
		}
	}

	var reader sync.WaitGroup
	defer reader.Wait()
	reader.Go(func() { open(os.O_RDONLY) })
	defer open(os.O_WRONLY)

	isOpen := func(call string) bool { return strings.Fields(call)[1] == strconv.Itoa(unix.SYS_OPENAT) }
	for began := time.Now(); !slices.ContainsFunc(blockedCalls(), isOpen); runtime.Gosched() {
		if time.Since(began) > time.Minute {
			t.Fatalf("got the calls %q, want one that opens the pipe", blockedCalls())
		}
	}
}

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
				m := newMonitor(t, "open")
				for _, cause := range c.causes {
					m.Await(cause)
				}

				m.Await(refused)() // has ended
				if got := causeAfter(m, c.quiet); got != c.want {
					t.Errorf("got %+v, want %+v", got, c.want)
				}
			})
		})
	}
}

func TestLocalStallBeginsAndEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMonitor(t, "open")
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
