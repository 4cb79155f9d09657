package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

var threeReaders = fsm.TaskOptions{Readers: 3}

// order returns the order of a kind that a node has, nil if it has none.
func (e *dividedEnv) order(node string, kind fsm.OrderKind) *fsm.Order {
	all := dispatch.Orders(e.view(), node).Items
	if i := slices.IndexFunc(all, func(o fsm.Order) bool { return o.Kind == kind }); i >= 0 {
		return &all[i]
	}

	return nil
}

// permissions returns what a node may do in the repository on its storage.
func (e *dividedEnv) permissions(node string) string {
	for _, g := range e.order("ds", fsm.StoreOrder).Grants {
		if g.Peer == node {
			return fmt.Sprint(g.May)
		}
	}

	return "[]"
}

func TestReaderOptionsAreValidated(t *testing.T) {
	update := func(readers fsm.Readers, maxReads int) fsm.Command {
		change := fsm.TaskOptionsChange{Readers: &readers, MaxReads: &maxReads}
		return &command.UpdateTask{ID: "t1", TaskOptionsChange: change}
	}

	job := func(kind fsm.JobKind, readers fsm.Readers) fsm.Command {
		return &command.CreateJob{
			ID:      "new",
			Kind:    kind,
			Backup:  "done",
			Readers: readers,
		}
	}

	for _, c := range []struct {
		cmd  fsm.Command
		want string // in the error
	}{
		{update(64, 4096), "<nil>"},
		{update(fsm.AutoReaders, 0), "<nil>"},
		{update(65, 0), "between 1 and 64, or be auto"},
		{update(-2, 0), "between 1 and 64, or be auto"},
		{update(2, -1), "between 1 and 4096"},
		{update(2, 4097), "between 1 and 4096"},
		{job(fsm.VerifyJob, 8), "<nil>"},
		{job(fsm.VerifyJob, 65), "between 1 and 64"},
		{job(fsm.DrillJob, 2), "only restores and verifications"},
	} {
		l := populatedEnv(t)
		if err := CheckVersion(l.view(), c.cmd); fsm.CodeOf(err) != fsm.Unavailable {
			t.Errorf("%+v before the upgrade: got %v, want unavailable", c.cmd, err)
		}

		l.upgrade()
		if _, err := l.try("user:root", c.cmd); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v, want %s", c.cmd, err, c.want)
		}
	}
}

func TestClusterExplainsUndividedBackups(t *testing.T) {
	update := func(c command.UpdateTask) func(*dividedEnv) {
		c.ID = "nas"
		return func(e *dividedEnv) { e.mustApply("user:root", &c) }
	}

	downgrade := func(ids ...string) func(*dividedEnv) {
		return func(e *dividedEnv) {
			for _, id := range ids {
				e.mustApply("node:"+id, &command.ReportNode{ID: id, Version: "0.2", Understands: 6})
			}
		}
	}

	dump := &fsm.Source{Command: []string{"dump"}, Name: "dump"}
	oneReader := fsm.TaskOptionsChange{Readers: ptr(fsm.Readers(1))}
	oneRead := fsm.TaskOptionsChange{MaxReads: ptr(1)}

	for _, c := range []struct {
		change func(*dividedEnv)
		want   string
	}{
		{update(command.UpdateTask{TaskOptionsChange: oneReader}), fsm.UndividedOneReader},
		{update(command.UpdateTask{TaskOptionsChange: oneRead}), fsm.UndividedOneRead},
		{update(command.UpdateTask{Source: dump}), fsm.UndividedCommand},
		{update(command.UpdateTask{Nodes: &[]string{"d1"}}), fsm.UndividedNoOtherNode},
		{downgrade("d2", "d3"), fsm.UndividedNoOtherNode},
		{downgrade("d1"), "node name-d1 runs version 0.2, which can't divide runs; update it"},
	} {
		l := populatedEnv(t)
		l.upgrade()

		e := addNAS(l, threeReaders)
		c.change(e)
		e.startBackup()

		got := fsm.WhyNoDivision(e.view().Tables, e.run)
		if d, ok := e.view().Divisions.Get(e.run); ok {
			got = d.Explanation
		}

		if got != c.want {
			t.Errorf("got the reason %q, want %q", got, c.want)
		}
		if o := e.order("d1", fsm.BackupOrder); o.Division != nil {
			t.Errorf("%s: got the division %+v in the order, want none", c.want, o.Division)
		}
		if _, err := e.try("node:d1", e.add(1)); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: adding a part: got %v, want a conflict", c.want, err)
		}
	}
}

func TestCommandsOfParts(t *testing.T) {
	for name, c := range map[string]struct {
		by     string
		change func(*command.AddParts)
		want   fsm.Code
	}{
		"repeated":        {"d1", func(c *command.AddParts) { c.Parts = c.Parts[:1] }, ""},
		"another node":    {"d2", func(*command.AddParts) {}, fsm.Conflict},
		"another attempt": {"d1", func(c *command.AddParts) { c.Attempt = 2 }, fsm.Conflict},
		"another session": {"d1", func(c *command.AddParts) { c.Session = "other" }, fsm.Conflict},
		"another epoch":   {"d1", func(c *command.AddParts) { c.Epoch++ }, fsm.Conflict},
		"number 0":        {"d1", func(c *command.AddParts) { c.Parts[2].Number = 0 }, fsm.Invalid},
		"number 513":      {"d1", func(c *command.AddParts) { c.Parts[2].Number = 513 }, fsm.Invalid},
		"large":           {"d1", func(c *command.AddParts) { c.Parts[2].Spec = make([]byte, 16<<10+1) }, fsm.Invalid},
	} {
		e := newDividedEnv(t, threeReaders)
		cmd := e.add(3, 4, 5)
		c.change(cmd)

		if _, err := e.try("node:"+c.by, cmd); fsm.CodeOf(err) != c.want {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
		rows, count := e.view().Parts.Len(), e.division().Parts
		if rows != 3 || count != 3 {
			t.Errorf("%s: got %d rows and a count of %d, want 3 parts", name, rows, count)
		}
	}
}

func TestEndsOfAPart(t *testing.T) {
	for _, c := range []struct {
		ends []fsm.PartEnd
		want string
	}{
		{[]fsm.PartEnd{fsm.EndComplete}, "ended, 1 done, 0 failed, 0 repeats, refused false"},
		{[]fsm.PartEnd{fsm.EndStopped}, "ended, 1 done, 0 failed, 0 repeats, refused false"},
		{[]fsm.PartEnd{fsm.EndHopeless}, "ended, 0 done, 1 failed, 0 repeats, refused false"},
		{[]fsm.PartEnd{fsm.EndReturned}, "queued, 0 done, 0 failed, 0 repeats, refused false"},
		{[]fsm.PartEnd{fsm.EndOtherFiles}, "queued, 0 done, 0 failed, 0 repeats, refused true"},
		{[]fsm.PartEnd{fsm.EndFailed, fsm.EndComplete}, "ended, 1 done, 0 failed, 1 repeats, refused false"},
		{slices.Repeat([]fsm.PartEnd{fsm.EndFailed}, 3), "ended, 0 done, 1 failed, 2 repeats, refused true"},
	} {
		e := newDividedEnv(t, threeReaders)
		for _, end := range c.ends {
			e.assign(1, "d2")
			_, _ = e.try("node:d2", e.finish(1, end)) // a repeated report must change nothing
		}

		d := e.division()
		got := fmt.Sprintf("%s, %d done, %d failed, %d repeats, refused %t",
			e.part(1).Status, d.Done, d.Failed, d.RepeatCount, d.IsRefused("d2"))
		if got != c.want {
			t.Errorf("after %v: got %s, want %s", c.ends, got, c.want)
		}
	}
}

// Idle readers make the coordinator stop the part of a dead reader before that counts as lost.
func TestLossOfAReaderIsRecordedAfterAStop(t *testing.T) {
	e := newDividedEnv(t, threeReaders)
	e.assign(1, "d2")
	e.mustApply("node:d1", &command.StopParts{Coordinator: e.coordinator(), Numbers: []int{1}})
	e.mustApply("plan:divide", &command.EndReader{ReaderOrder: e.readerOrder("d2"), Fault: "offline"})

	if got := e.part(1).Status; got != fsm.PartEnded {
		t.Errorf("got the status %s, want %s", got, fsm.PartEnded)
	}

	want := []fsm.RepeatedPart{{
		Number: 1,
		Name:   e.part(1).Name,
		Node:   "d2",
		Reason: "offline",
	}}
	if got := e.division().Repeats; !slices.Equal(got, want) {
		t.Errorf("got the repeats %+v, want %+v", got, want)
	}
}

func TestOnlyTheReaderReportsItsPart(t *testing.T) {
	e := newDividedEnv(t, threeReaders)
	e.assign(1, "d2")
	e.assign(2, "d3")

	foreign := &command.FinishPart{
		ReaderOrder: e.readerOrder("d2"),
		Number:      1,
		Try:         1,
		Result:      fsm.PartResult{End: fsm.EndComplete},
	}
	if _, err := e.try("node:d3", foreign); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a report of another node: got %v, want a conflict", err)
	}

	e.mustApply("plan:divide", &command.EndReader{ReaderOrder: e.readerOrder("d2"), Fault: "offline"})
	e.assign(1, "d2")

	if _, err := e.try("node:d2", foreign); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a report of an earlier order: got %v, want a conflict", err)
	}
	if got := e.part(1).Status; got != fsm.PartHeld {
		t.Errorf("got a part that is %s, want it held", got)
	}
}

func TestPartsEndWithTheirAttempt(t *testing.T) {
	finish := func(status fsm.Status) fsm.Command {
		return &command.FinishBackup{ID: "divided", Attempt: 1, Outcome: fsm.Outcome{Status: status}}
	}

	for _, end := range []fsm.Command{
		finish(fsm.Succeeded),
		finish(fsm.Failed),
		finish(fsm.Cancelled),
		&command.InterruptBackup{ID: "divided", Attempt: 1, Reason: "lost"},
	} {
		e := newDividedEnv(t, threeReaders)
		events := e.view().Events.Len()
		e.assign(1, "d2")
		e.assign(2, "d2")
		e.finish(1, fsm.EndComplete)

		if got := e.view().Events.Len(); got != events {
			t.Errorf("got %d audit rows after the commands of parts, want %d", got, events)
		}

		before := e.view()
		e.mustApply("node:d1", end)

		rows, o := e.view().Parts.Len(), e.order("d2", fsm.PartsOrder)
		if rows != 0 || o != nil {
			t.Errorf("%+v: got %d parts and the order %+v, want neither", end, rows, o)
		}
		if got := e.permissions("d2"); got != "[]" {
			t.Errorf("%+v: got the permissions %s for the reader, want none", end, got)
		}
		if woken, _ := dispatch.NodesWithChangedOrders(before, e.view()); !woken["d2"] {
			t.Errorf("%+v: got new orders for %v, want them for d2", end, woken)
		}

		d := e.division()
		if d.Open || d.Done != 1 || d.Reader("d2").Done.Files != 10 || d.LongestPart != "folder-1" {
			t.Errorf("%+v: got the summary %+v, want a closed one with the first part", end, d)
		}

		checkInvariants(e.testEnv)
	}
}

func TestNewSessionStartsWithoutOldParts(t *testing.T) {
	e := newDividedEnv(t, threeReaders)
	e.assign(1, "d2")
	e.finish(1, fsm.EndComplete)

	second := e.add(1)
	second.Session, second.Replaces = "second", "first"
	e.mustApply("node:d1", second)

	if _, err := e.try("node:d1", e.add(4)); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a late report of the first session: got %v, want a conflict", err)
	}
	d := e.division()
	if d.Parts != 1 || d.Done != 0 || e.part(1).Status != fsm.PartQueued {
		t.Errorf("got %+v, want one queued part", d.DivisionSummary)
	}

	e.assign(1, "d2")
	if got := e.order("d2", fsm.PartsOrder).Attempt; got != 2 {
		t.Errorf("got attempt %d in the reader's order, want 2", got)
	}
}

func TestOrderOfAReader(t *testing.T) {
	e := newDividedEnv(t, fsm.TaskOptions{
		Readers:  8,
		MaxReads: 12,
		Pre:      []string{"freeze"},
		Post:     []string{"thaw"},
	})

	other := &fsm.Source{Paths: []string{"/other"}}
	e.mustApply("user:root", &command.UpdateTask{ID: "nas", Name: ptr("renamed"), Source: other})

	before := e.view()
	e.assign(1, "d2")

	woken, _ := dispatch.NodesWithChangedOrders(before, e.view())
	if !woken["d2"] || !woken["ds"] {
		t.Errorf("got new orders for %v, want them for the reader and the storage", woken)
	}

	o := e.order("d2", fsm.PartsOrder)
	got := fmt.Sprint(o.Task, o.Source.Paths, o.Conduct.Pre, o.Conduct.Post, o.Reading.Shares, e.permissions("d2"))
	if want := "nas[/mnt/nas] [] [] 3[read write]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	e.assign(2, "d3")
	e.finish(2, fsm.EndOtherFiles)
	if got := e.order("d2", fsm.PartsOrder).Reading.Shares; got != 2 {
		t.Errorf("after a reader was refused: got %d shares, want 2", got)
	}

	e.mustApply("user:root", &command.UpdateNode{ID: "d2", Mode: ptr(fsm.Draining)})
	if n, _ := e.view().Nodes.Get("d2"); e.view().Drained(n) {
		t.Error("got a drained node, want it to finish its part first")
	}

	e.finishBackup()
	e.startVerification()
	e.mustApply("node:d1", e.add(1))
	e.assign(1, "d3")

	if got := e.permissions("d3"); got != "[read]" {
		t.Errorf("got the permissions %s for a part of a verification, want [read]", got)
	}
}

func TestProgressOfADividedRun(t *testing.T) {
	e := newDividedEnv(t, threeReaders)
	e.assign(1, "d2")
	e.assign(2, "d3")
	e.assign(3, "d2")
	e.finish(1, fsm.EndComplete)

	d := e.division()
	waiting := fsm.Progress{Attempt: 1, Phase: fsm.PhaseParts, Files: 1}
	for name, c := range map[string]struct {
		reported map[string]fsm.Progress
		want     int64 // files
	}{
		"nothing reported": {nil, 10},
		"own files":        {map[string]fsm.Progress{e.run: waiting}, 11},
		"joining":          {map[string]fsm.Progress{e.run: {Attempt: 1, Phase: "join", Files: 4}}, 4},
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
		got, ok := fsm.DividedProgress(e.view(), e.run, func(id string) (fsm.Progress, bool) {
			p, ok := c.reported[id]
			return p, ok
		})
		if !ok || got.Files != c.want {
			t.Errorf("%s: got %+v, want %d files", name, got, c.want)
		}
	}
}
