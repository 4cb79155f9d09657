package command_test

import (
	"fmt"
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// A reader's current rate falls at the end of each part. The estimated time must not follow it.
func TestRemainingTimeOfADividedRunIsSteady(t *testing.T) {
	env := newDividedEnv(t, threeReaders)
	env.Assign(1, "d2")
	env.Assign(2, "d2")
	env.Finish(1, fsm.EndComplete) // 100 bytes in one second

	reported := map[string]fsm.Progress{
		env.Run:                       {Attempt: 1, Phase: fsm.PhaseParts, TotalBytes: 1100},
		env.Division().ReaderID("d2"): {Attempt: 1, Bytes: 100, Rate: 1},
	}

	got, _ := fsm.DividedProgress(env.View(), env.Run, func(id string) (fsm.Progress, bool) {
		p, ok := reported[id]
		return p, ok
	})
	if got.ETA != 11 {
		t.Errorf("got %d seconds for 1000 bytes at 100 bytes a second, want 11", got.ETA)
	}
}

// Idle readers make the coordinator stop the part of a dead reader before that counts as lost.
func TestLossOfAReaderIsRecordedAfterAStop(t *testing.T) {
	env := newDividedEnv(t, threeReaders)
	env.Assign(1, "d2")
	env.MustApply("node:d1", &command.StopParts{Coordinator: env.Coordinator(), Numbers: []int{1}})
	env.MustApply("plan:divide", &command.EndReader{ReaderOrder: env.ReaderOrder("d2"), Fault: "offline"})

	if got := env.Part(1).Status; got != fsm.PartEnded {
		t.Errorf("got the status %s, want %s", got, fsm.PartEnded)
	}

	want := []fsm.RepeatedPart{{
		Number: 1,
		Name:   env.Part(1).Name,
		Node:   "d2",
		Reason: "offline",
	}}
	if got := env.Division().Repeats; !slices.Equal(got, want) {
		t.Errorf("got the repeats %+v, want %+v", got, want)
	}
}

func TestOnlyTheReaderReportsItsPart(t *testing.T) {
	env := newDividedEnv(t, threeReaders)
	env.Assign(1, "d2")
	env.Assign(2, "d3")

	foreign := &command.FinishPart{
		ReaderOrder: env.ReaderOrder("d2"),
		Number:      1,
		Try:         1,
		Result:      fsm.PartResult{End: fsm.EndComplete},
	}
	if _, err := env.Try("node:d3", foreign); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a report of another node: got %v, want a conflict", err)
	}

	env.MustApply("plan:divide", &command.EndReader{ReaderOrder: env.ReaderOrder("d2"), Fault: "offline"})
	env.Assign(1, "d2")

	if _, err := env.Try("node:d2", foreign); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a report of an earlier order: got %v, want a conflict", err)
	}
	if got := env.Part(1).Status; got != fsm.PartHeld {
		t.Errorf("got a part that is %s, want it held", got)
	}
}

func TestOrderOfAReader(t *testing.T) {
	env := newDividedEnv(t, fsm.TaskOptions{
		Readers:  8,
		MaxReads: 12,
		Pre:      []string{"freeze"},
		Post:     []string{"thaw"},
	})

	other := &fsm.Source{Paths: []string{"/other"}}
	env.MustApply("user:root", &command.UpdateTask{ID: "nas", Name: new("renamed"), Source: other})

	before := env.View()
	env.Assign(1, "d2")

	woken, _ := dispatch.NodesWithChangedOrders(before, env.View())
	if !woken["d2"] || !woken["ds"] {
		t.Errorf("got new orders for %v, want them for the reader and the storage", woken)
	}

	o := env.Order("d2", fsm.PartsOrder)
	got := fmt.Sprint(o.Task, o.Source.Paths, o.Options.Pre, o.Options.Post, o.Reading.Shares, env.Permissions("d2"))
	if want := "nas[/mnt/nas] [] [] 3[read write]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	env.Assign(2, "d3")
	env.Finish(2, fsm.EndSourceMismatch)
	if got := env.Order("d2", fsm.PartsOrder).Reading.Shares; got != 2 {
		t.Errorf("after a reader was refused: got %d shares, want 2", got)
	}

	env.MustApply("user:root", &command.UpdateNode{ID: "d2", Mode: new(fsm.Draining)})
	if n, _ := env.View().Nodes.Get("d2"); env.View().IsDrained(n, env.View().At) {
		t.Error("got a drained node, want it to finish its part first")
	}

	env.FinishBackup()
	env.StartVerification()
	env.MustApply("node:d1", env.Add(1))
	env.Assign(1, "d3")

	if got := env.Permissions("d3"); got != "[read]" {
		t.Errorf("got the permissions %s for a part of a verification, want [read]", got)
	}
}

func TestProgressOfADividedRun(t *testing.T) {
	env := newDividedEnv(t, threeReaders)
	env.Assign(1, "d2")
	env.Assign(2, "d3")
	env.Assign(3, "d2")
	env.Finish(1, fsm.EndComplete)

	d := env.Division()
	waiting := fsm.Progress{Attempt: 1, Phase: fsm.PhaseParts, Files: 1}
	for name, c := range map[string]struct {
		reported map[string]fsm.Progress
		want     int64 // files
	}{
		"nothing reported": {nil, 10},
		"own files":        {map[string]fsm.Progress{env.Run: waiting}, 11},
		"joining":          {map[string]fsm.Progress{env.Run: {Attempt: 1, Phase: "join", Files: 4}}, 4},
		"result is ahead":  {map[string]fsm.Progress{d.ReaderID("d2"): {Attempt: 1, Files: 8}}, 10},
		"earlier order":    {map[string]fsm.Progress{d.ReaderID("d2"): {Files: 99}}, 10},
		"two readers": {
			map[string]fsm.Progress{
				d.ReaderID("d2"): {Attempt: 1, Files: 13},
				d.ReaderID("d3"): {Attempt: 1, Files: 5},
			},
			18,
		},
	} {
		got, ok := fsm.DividedProgress(env.View(), env.Run, func(id string) (fsm.Progress, bool) {
			p, ok := c.reported[id]
			return p, ok
		})
		if !ok || got.Files != c.want {
			t.Errorf("%s: got %+v, want %d files", name, got, c.want)
		}
	}
}
