package machine_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// A record that cannot be decoded stops the member. Nothing of it and nothing after it is
// applied, and no snapshot is taken, because the state would differ from that of the
// others.
func TestUnreadableRecordStopsTheMember(t *testing.T) {
	good, err := machine.NewEntry(context.Background(), "user:op", &command.CreateSchedule{
		ID:   "s9",
		Name: "new",
		Cron: "@daily",
	})
	if err != nil {
		t.Fatal(err)
	}

	extra, _ := table.Encode(map[string]any{"id": "s9", "colour": "red"})
	for name, bad := range map[string]any{
		"a kind of a newer version":  []fsm.Entry{good, {Kind: "node.teleport", Body: good.Body}},
		"a field of a newer version": []fsm.Entry{good, {Kind: good.Kind, Body: extra}},
		"another type":               []fsm.Entry{good, {Kind: good.Kind, Body: []byte{0x01}}},
		"no batch":                   "hello",
		"a batch of something else":  []int{1},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.Populated(t)
			before := env.View()
			data, err := table.Encode(bad)
			if err != nil {
				t.Fatal(err)
			}

			next, _ := fsm.EncodeBatch([]fsm.Entry{good})
			index := before.Index
			answers := env.State.ApplyBatch([]*raft.Log{{Index: index + 1, Data: data}, {Index: index + 2, Data: next}})
			for i, answer := range answers {
				if _, ok := answer.(error); !ok {
					t.Errorf("record %d was answered with %v", i, answer)
				}
			}

			if env.View() != before {
				t.Error("a state was published")
			}
			if _, ok := env.State.Begin(0, 0, 0, "").Schedules.Get("s9"); ok {
				t.Error("a part of an unreadable record was applied")
			}

			select {
			case err := <-env.State.Failed():
				if !strings.Contains(err.Error(), "log index") {
					t.Error(err)
				}
			default:
				t.Error("Failed reported no error")
			}

			if _, err := env.State.Snapshot(); err == nil {
				t.Error("a snapshot was taken")
			}
		})
	}
}

// A batch publishes one view for all of its records. Records without commands only change
// the index.
func TestBatches(t *testing.T) {
	env := fsmtest.Populated(t)
	before := env.View()
	batch := func(names ...string) []byte {
		var entries []fsm.Entry
		for _, n := range names {
			e, err := machine.NewEntry(context.Background(), "user:op", &command.CreateSchedule{
				ID:   n,
				Name: n,
				Cron: "@daily",
			})
			if err != nil {
				t.Fatal(err)
			}

			e.At = env.Now
			entries = append(entries, e)
		}

		data, err := fsm.EncodeBatch(entries)
		if err != nil {
			t.Fatal(err)
		}

		return data
	}

	index := before.Index
	answers := env.State.ApplyBatch([]*raft.Log{{Index: index + 1, Data: batch("a", "b")},
		{Index: index + 2, Type: raft.LogConfiguration}, {Index: index + 3, Data: batch("c", "a")}})
	r, err := answers[0].(machine.Outcomes).At(1)
	if err != nil || r != (fsm.Result{Index: index + 1, ID: "b"}) {
		t.Errorf("got %v, %v, want no error and r %+v", r, err, (fsm.Result{Index: index + 1, ID: "b"}))
	}
	if _, err := answers[2].(machine.Outcomes).At(1); fsm.CodeOf(err) != fsm.Conflict {
		t.Error(err)
	}

	v := env.View()
	if v.Index != index+3 || v.Schedules.Len() != before.Schedules.Len()+3 {
		t.Errorf("at %d with %d schedules", v.Index, v.Schedules.Len())
	}

	select {
	case <-before.Stale():
	default:
		t.Error("the view before is not stale")
	}

	n, broken := v.VerifyChain()
	if broken != "" || n != v.Events.Len() {
		t.Errorf("chain broken at %s", broken)
	}
}

func TestViewWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := fsmtest.Populated(t)
		want := env.View().Index + 2
		got := make(chan *fsm.View)
		go func() {
			v, err := env.State.View(context.Background(), want)
			if err != nil {
				t.Error(err)
			}
			got <- v
		}()

		for _, name := range []string{"a", "b"} {
			synctest.Wait()
			select {
			case <-got:
				t.Fatal("did not wait")
			default:
			}

			env.MustApply("user:op", &command.CreateSchedule{ID: name, Name: name, Cron: "@daily"})
		}

		if v := <-got; v.Index != want {
			t.Errorf("at %d", v.Index)
		}

		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()

		if _, err := env.State.View(ctx, want+1); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}

// Time never runs backwards, even if the clock of a leader does.
func TestTimeIsMonotonic(t *testing.T) {
	env := fsmtest.Populated(t)
	at := env.View().At
	env.Now = fsmtest.StartTime.Add(-time.Hour)
	env.MustApply("user:op", &command.CreateSchedule{ID: "a", Name: "a", Cron: "@daily"})

	s, _ := env.View().Schedules.Get("a")
	want := at + 1
	if env.View().At != want || s.CreatedAt != want { // the next tick, which shows the order
		t.Errorf("got the time %d and a row of %d, want %d", env.View().At, s.CreatedAt, want)
	}
}

// faulty is a command that panics after a change.
type faulty struct{}

func (faulty) Apply(tx *fsm.Tx) (string, error) {
	fsm.Put(tx, tx.Schedules, &fsm.Schedule{ID: "half", Name: "half"})
	panic("a fault")
}

func TestPanicIsARefusal(t *testing.T) {
	env := fsmtest.Populated(t)
	before := env.View()
	tx := env.State.Begin(before.Index+1, 0, before.At, "system:x")
	_, err := machine.ApplyEntry(tx, fsm.Entry{Kind: "schedule.create", By: "system:x"}, faulty{})
	env.State.Publish(before.Index+1, 0, before.At)

	switch {
	case fsm.CodeOf(err) != fsm.Internal:
		t.Errorf("got %v, want the code %q", err, fsm.Internal)
	case env.View().Digest() != before.Digest():
		t.Errorf("Digest() = %q, want %q", env.View().Digest(), before.Digest())
	case len(fsmtest.Difference(fsmtest.Rows(before), fsmtest.Rows(env.View()))) != 0:
		t.Errorf("changes = %q, want none", fsmtest.Difference(fsmtest.Rows(before), fsmtest.Rows(env.View())))
	}
}

// A view never changes, and can be read in every way while entries are applied.
func TestViewsWhileApplying(t *testing.T) {
	env := fsmtest.Populated(t)
	stop := make(chan struct{})
	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}

				v := env.State.Now()
				digest, backups := v.Digest(), v.Backups.Len()
				readAll(v)

				if v.Digest() != digest || v.Backups.Len() != backups {
					t.Error("a view changed")
				}
			}
		})
	}

	for i := range 100 {
		id := "w" + strings.Repeat("x", i%7) + time.Duration(i).String()
		env.MustApply("user:op", &command.CreateBackup{
			ID:     id,
			Client: "web",
			Source: &fsm.Source{Paths: []string{"/x"}},
		})

		env.MustApply("plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     "b1",
			Storages: []string{"s1"},
		})

		env.MustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id},
		})

		if i%10 == 0 {
			env.MustApply("user:adm", &command.DeleteBackup{ID: id, Job: "job-" + id})
		}
	}

	close(stop)
	readers.Wait()
	fsmtest.CheckInvariants(env)
}

// readAll reads a view in every way.
func readAll(v *fsm.View) {
	for b := range v.Backups.All() {
		v.Backups.Get(b.ID)
	}

	for range v.Backups.Walk(table.CreatedIndex, true, &table.Position{Key: table.TimeKey(v.At)}) {
	}

	for range v.Backups.Search("snap") {
	}

	for range v.Backups.Since(v.Index / 2) {
	}

	v.Backups.Count("status", string(fsm.Succeeded))
	dispatch.Orders(v, "b1")
	dispatch.Orders(v, "s1")
	_ = v.WriteSnapshot(new(counter))
}

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		err  error
		want fsm.Code
	}{
		{err: nil, want: ""},
		{err: errors.New("x"), want: fsm.Internal},
		{err: errors.Join(errors.New("x"), fsm.MissingObject("a", "b")), want: fsm.NotFound},
	} {
		if got := fsm.CodeOf(c.err); got != c.want {
			t.Errorf("CodeOf(%v) = %q, want %q", c.err, got, c.want)
		}
	}

	if _, err := machine.NewEntry(context.Background(), "user:x", nil); fsm.CodeOf(err) != fsm.Internal {
		t.Error(err)
	}
	n, broken := machine.New(hclog.NewNullLogger()).Now().VerifyChain()
	if n != 0 || broken != "" {
		t.Error("the chain of an empty state")
	}
}
