package backup_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/parts"
	"bcm/fsm"
	"bcm/fsm/command"
)

// readingTime returns the time from the first part of a run to the end of its last one.
func (g *dividedGrid) readingTime(run string) time.Duration {
	d := g.division(run)
	return d.LastEndedAt.Sub(d.FirstAddedAt)
}

func TestReadersDoNotWaitBetweenParts(t *testing.T) {
	runDivided(t, 3, 9, fsm.TaskOptions{Readers: 8}, func(g *dividedGrid) {
		g.parts = 64
		g.startBackup(1)
		g.awaitEnd("big", fsm.Succeeded)
		g.checkResults()

		got, want := g.readingTime("big"), 8*g.partTime+250*time.Millisecond
		t.Logf("64 parts of %s on 8 readers took %s", g.partTime, got)

		if got > want || g.peak != 8 {
			t.Errorf("got %s with %d parts at once, want at most %s with 8", got, g.peak, want)
		}
		if got := g.division("big").Explanation; got != "it is large" {
			t.Errorf("got the explanation %q, want that of the engine", got)
		}
	})
}

func TestDividedRestoreAndVerification(t *testing.T) {
	runDivided(t, 1, 3, fsm.TaskOptions{}, func(g *dividedGrid) {
		g.parts = 9
		g.startBackup(0)
		node := g.awaitEnd("big", fsm.Succeeded).Node

		for _, kind := range []fsm.JobKind{fsm.RestoreJob, fsm.VerifyJob} {
			g.apply("user:admin", &command.CreateJob{
				ID:      string(kind),
				Kind:    kind,
				Backup:  "big",
				Node:    node,
				Restore: fsm.Restore{Target: "/mnt/target"},
				Readers: 3,
			})

			g.awaitEnd(string(kind), fsm.Succeeded)
			g.checkResults()

			if got := len(g.division(string(kind)).Readers); got != 3 {
				t.Errorf("%s: got %d readers, want 3", kind, got)
			}
		}
	})
}

func TestDividedBackupSurvivesFaults(t *testing.T) {
	fail := func(err error) func(*dividedGrid) {
		return func(g *dividedGrid) { g.helper().failure.Store(&err) }
	}

	type outcome struct {
		attempt int32
		repeats bool
		refused bool // the first helper
	}

	for name, c := range map[string]struct {
		fault func(*dividedGrid)
		want  outcome
	}{
		"reader cut off": {func(g *dividedGrid) { g.helper().cutOff.Store(true) }, outcome{1, true, false}},
		"reader stopped": {func(g *dividedGrid) { g.helper().stop() }, outcome{1, true, false}},
		"reader slow":    {func(g *dividedGrid) { g.helper().slowness.Store(20) }, outcome{1, false, false}},
		"reader broken":  {fail(errors.New("input/output error")), outcome{1, true, true}},
		"other files":    {fail(backup.ErrOtherFiles), outcome{1, false, true}},
		"leader lost":    {func(g *dividedGrid) { g.Leader().Kill() }, outcome{1, false, false}},
		"coordinator cut off": {
			func(g *dividedGrid) { g.nodes[g.division("big").Node].cutOff.Store(true) },
			outcome{2, false, false},
		},
		"answers lost": {func(g *dividedGrid) {
			for _, n := range g.nodes {
				n.losesAnswers.Store(true)
			}
		}, outcome{1, false, false}},
	} {
		t.Run(name, func(t *testing.T) {
			managers := 1
			if name == "leader lost" {
				managers = 3
			}

			runDivided(t, managers, 4, fsm.TaskOptions{Readers: 3}, func(g *dividedGrid) {
				g.startBackup(4)
				c.fault(g)

				run := g.awaitEnd("big", fsm.Succeeded)
				g.checkResults()

				d := g.division("big")
				if got := (outcome{run.Attempt, d.RepeatCount > 0, d.Readers[1].Refused}); got != c.want {
					g.t.Errorf("got %+v, want %+v", got, c.want)
				}
			})
		})
	}
}

func TestCancelledBackupWaitsForItsReaders(t *testing.T) {
	runDivided(t, 1, 3, fsm.TaskOptions{Readers: 3}, func(g *dividedGrid) {
		g.partTime = time.Hour
		g.startBackup(0)

		g.Await("the progress includes all readers", func() bool {
			p, _ := g.AnyRunning().Progress("big")
			return p.Files == 3 && p.TotalFiles == 400
		})

		g.apply("user:admin", &command.CancelBackup{ID: "big"})
		g.awaitEnd("big", fsm.Cancelled)

		// Only a reader that has reported before the end of the run counts as done.
		d := g.division("big")
		if d.Done != 3 || d.Pending() != 0 {
			t.Errorf("got %+v, want 3 stopped parts and none pending", d.DivisionSummary)
		}
	})
}

func TestReadersShareLimitsAndRunNoCommands(t *testing.T) {
	calls := filepath.Join(t.TempDir(), "calls")
	options := fsm.TaskOptions{
		Readers:   4,
		MaxReads:  12,
		Bandwidth: []fsm.Bandwidth{{Rate: 4000}},
		Pre:       []string{"sh", "-c", "echo pre >> " + calls},
		Post:      []string{"sh", "-c", "echo post >> " + calls},
	}

	runDivided(t, 1, 4, options, func(g *dividedGrid) {
		g.partTime = time.Millisecond
		g.startBackup(1)
		g.awaitEnd("big", fsm.Succeeded)
		g.checkResults()

		// Each of the 40 parts sends 250 bytes, and each reader may send its first 250 at once.
		got, want := g.readingTime("big"), 9*time.Second/4
		if got < want || got > 2*want {
			t.Errorf("got a time of %s, want a little more than %s", got, want)
		}
		if g.maxReads != 3 {
			t.Errorf("got %d reads at once for a part, want 3", g.maxReads)
		}
		if d := g.division("big"); d.Reader(d.Node).Parts == 0 {
			t.Error("got no parts on the coordinator, want some")
		}
	})

	text, err := os.ReadFile(calls)
	if got := strings.Join(strings.Fields(string(text)), " "); got != "pre post" {
		t.Errorf("got the commands %q (%v), want pre and post once", got, err)
	}
}

func TestCoordinatorLearnsThatTheStateWasRestored(t *testing.T) {
	runDivided(t, 1, 2, fsm.TaskOptions{Readers: 2}, func(g *dividedGrid) {
		g.startBackup(2)
		g.apply("user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})

		if got, want := g.awaitEnd("big", fsm.Failed).Error, parts.ErrLost.Error(); got != want {
			t.Errorf("got the error %q, want %q", got, want)
		}
	})
}
