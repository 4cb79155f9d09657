package chaos

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/cmd/bcmbench/benchgrid"
	"bcm/cmd/bcmbench/process"
	"bcm/cmd/bcmbench/report"
	"bcm/testenv"
)

// TestChaos is a short version of `bcmbench -only chaos`: members are killed at random while
// backups run, and all guarantees must hold.
func TestChaos(t *testing.T) {
	t.Setenv("BCM_RETRY_WITHIN", "10s")

	o := Options{
		Bcm:   testenv.Program(t, "bcm"),
		Slots: testenv.Size(12, 15),
		Kills: testenv.Size(8, 20),
		Seed:  2,
	}

	r := new(report.Report)
	if err := Run(t.Context(), o, r); err != nil {
		t.Fatalf("seed %d: %v", o.Seed, err)
	}

	var table strings.Builder
	r.Print(&table)
	t.Logf("seed %d\n%s", o.Seed, &table)
}

func TestLostWriteIsFound(t *testing.T) {
	v := new(verdict)
	v.compareWrites([]string{"kept", "missing"}, map[string]bool{"kept": true, "unacknowledged": true})

	if len(v.problems) != 1 || !strings.Contains(v.problems[0].Error(), "missing") {
		t.Errorf("got %v, want one problem about the write missing", v.problems)
	}
}

func TestCrashedMemberIsNamed(t *testing.T) {
	crash := exec.CommandContext(t.Context(), "sh", "-c", "(seq 100; echo 'panic: boom'; seq 100) >log")
	crash.Dir = t.TempDir()
	if err := crash.Run(); err != nil {
		t.Fatal(err)
	}

	node := &benchgrid.Node{Name: "storage-1", Process: &process.Process{PID: crash.Process.Pid, Dir: crash.Dir}}
	k := newKiller(&benchgrid.Grid{Nodes: []*benchgrid.Node{node}}, 1)
	ctx, cancel := context.WithTimeout(t.Context(), process.StartTimeout)
	defer cancel()

	for want, err := range map[string]error{
		"storage-1 ended unexpectedly:\npanic: boom":            k.monitor(ctx),
		"storage-1 logged a panic or a data race:\npanic: boom": k.checkLogs(),
	} {
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func attemptsOf(t *testing.T, marks string, deaths map[int]time.Time) []*observedAttempt {
	t.Helper()
	path := filepath.Join(t.TempDir(), "marks")
	if err := os.WriteFile(path, []byte(marks), 0o600); err != nil {
		t.Fatal(err)
	}

	attempts, err := readMarks(path)
	if err != nil {
		t.Fatal(err)
	}

	markDeaths(attempts, deaths)
	return attempts
}

// The chaos test relies on overlaps to detect concurrent attempts.
func TestOverlaps(t *testing.T) {
	for name, c := range map[string]struct {
		marks  string
		deaths map[int]time.Time
		runs   int // overlaps within a run
		tasks  int // overlaps within a task
	}{
		"one after the other": {
			marks: "begin t r 1 7 10 running\nend t r 1 7 20 interrupted\n" +
				"begin t r 2 8 20 running\nend t r 2 8 30 succeeded\n",
		},
		"two at once": {
			marks: "begin t r 1 7 10 running\nbegin t r 2 8 15 running\n" +
				"end t r 1 7 20 succeeded\nend t r 2 8 30 succeeded\n",
			deaths: nil,
			runs:   1,
			tasks:  1,
		},
		"within a long one": {
			marks: "begin t r 1 7 10 running\nbegin t r 2 8 15 running\nend t r 2 8 20 failed\n" +
				"begin t r 3 8 25 running\nend t r 3 8 28 failed\nend t r 1 7 30 succeeded\n",
			deaths: nil,
			runs:   2,
			tasks:  2,
		},
		"after a death": {
			marks:  "begin t r 1 7 10 running\nbegin t r 2 8 20 running\nend t r 2 8 30 succeeded\n",
			deaths: map[int]time.Time{7: time.Unix(0, 19)},
			runs:   0,
			tasks:  0,
		},
		"before a death": {
			marks:  "begin t r 1 7 10 running\nbegin t r 2 8 20 running\nend t r 2 8 30 succeeded\n",
			deaths: map[int]time.Time{7: time.Unix(0, 21)},
			runs:   1,
			tasks:  1,
		},
		"never ended": {
			marks:  "begin t r 1 7 10 running\nbegin t r 2 8 20 running\nend t r 2 8 30 succeeded\n",
			deaths: nil,
			runs:   1,
			tasks:  1,
		},
		"begun twice": {
			marks: "begin t r 1 7 10 running\nend t r 1 7 20 failed\nbegin t r 1 8 30 running\n" +
				"end t r 1 8 40 succeeded\n",
			deaths: nil,
			runs:   1,
			tasks:  1,
		},
		"two runs of a task": {
			marks: "begin t r 1 7 10 running\nbegin t s 1 8 15 running\n" +
				"end t r 1 7 20 succeeded\nend t s 1 8 30 succeeded\n",
			deaths: nil,
			runs:   0,
			tasks:  1,
		},
		"two tasks": {
			marks: "begin t r 1 7 10 running\nbegin u s 1 8 15 running\n" +
				"end t r 1 7 20 succeeded\nend u s 1 8 30 succeeded\n",
			deaths: nil,
			runs:   0,
			tasks:  0,
		},
	} {
		t.Run(name, func(t *testing.T) {
			attempts := attemptsOf(t, c.marks, c.deaths)
			if found := overlaps(attempts, func(l *observedAttempt) string { return l.run }); len(found) != c.runs {
				t.Errorf("within a run: %q", found)
			}
			if found := overlaps(attempts, func(l *observedAttempt) string { return l.task }); len(found) != c.tasks {
				t.Errorf("within a task: %q", found)
			}
		})
	}
}

func TestInvalidMarks(t *testing.T) {
	for _, marks := range []string{"begin t r one 7 10 running\n", "end t r 1 7 20 succeeded\n", "begin t r 1\n"} {
		path := filepath.Join(t.TempDir(), "marks")
		if err := os.WriteFile(path, []byte(marks), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := readMarks(path)
		if err == nil || !strings.Contains(err.Error(), "mark") {
			t.Errorf("%q: %v", marks, err)
		}
	}
}

// The chaos test relies on checkSlots to detect wrong slots.
func TestCheckSlots(t *testing.T) {
	at, later := "2026-11-27T10:00:00Z", "2026-11-27T10:00:04Z"
	good := func(id string, slotAt *string) *slot {
		return &slot{
			ID:       id,
			Task:     "t",
			Status:   "succeeded",
			Snapshot: "s",
			Slot:     slotAt,
		}
	}

	for name, c := range map[string]struct {
		slots              []*slot
		twice, stuck, lost int
	}{
		"all is well":     {slots: []*slot{good("a", &at), good("b", &later)}},
		"a slot twice":    {slots: []*slot{good("a", &at), good("b", &at)}, twice: 1},
		"without a slot":  {slots: []*slot{good("a", nil)}, twice: 1},
		"running":         {slots: []*slot{{ID: "a", Status: "running", Slot: &at}}, stuck: 1},
		"interrupted":     {slots: []*slot{{ID: "a", Status: "interrupted", Slot: &at}}, stuck: 1},
		"failed":          {slots: []*slot{{ID: "a", Status: "failed", Slot: &at}}, lost: 1},
		"without content": {slots: []*slot{{ID: "a", Status: "succeeded", Slot: &at}}, lost: 1},
	} {
		t.Run(name, func(t *testing.T) {
			v := &verdict{slots: c.slots}
			v.checkSlots()
			if v.duplicates != c.twice ||
				v.stuck != c.stuck ||
				v.lostResults != c.lost ||
				len(v.problems) != c.twice+c.stuck+c.lost {
				t.Errorf("%d twice, %d stuck, %d lost: %v", v.duplicates, v.stuck, v.lostResults, v.problems)
			}
		})
	}
}
