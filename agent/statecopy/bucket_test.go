package statecopy

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/test/testenv"
	"bcm/pki/kit"
)

// reportBucket makes a storage report a bucket. The first one to report it becomes its owner.
func (w *testEnv) reportBucket(node, name string, outage fsm.BucketOutage) {
	w.t.Helper()

	w.do("node:"+node, &command.ReportBucket{Report: fsm.BucketReport{
		StoreID:  name,
		Location: fsm.BucketLocation{Endpoint: "https://s3.example.org", Name: name},
		Outage:   outage,
	}})

	if b, _ := w.state.Now().Buckets.Get(name); b.Owner == "" {
		w.do("plan:buckets", &command.ElectOwner{ID: name, Node: node})
	}
}

func TestCopyGoesToEveryBucket(t *testing.T) {
	down := fsm.BucketOutage{Since: table.At(time.Now()), Reason: "no answer"}

	for _, c := range []struct {
		name      string
		buckets   []string // of the storages s2, s3 and s4
		outage    fsm.BucketOutage
		want      []string
		wantError string
	}{
		{
			name:    "one bucket and a disk on another site",
			buckets: []string{"", "", "first"},
			want:    []string{"s3", "s4"},
		},
		{
			name:    "three buckets",
			buckets: []string{"first", "second", "third"},
			want:    []string{"s2", "s3", "s4"},
		},
		{
			name:    "two nodes on one bucket",
			buckets: []string{"first", "", "first"},
			want:    []string{"s2", "s3"},
		},
		{
			name:      "a bucket that is down",
			buckets:   []string{"", "", "first"},
			outage:    down,
			want:      []string{"s2", "s3"},
			wantError: "the copy did not reach the bucket of storage s4",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newTestEnv(t, "a", "a", "b", "a")
			for i, name := range c.buckets {
				if name != "" {
					w.reportBucket(w.storages[i+1].ID, name, c.outage)
				}
			}

			w.setPassphrase()
			s := w.step()

			if got := slices.Sorted(slices.Values(s.Copy.Storages)); !slices.Equal(got, c.want) {
				t.Errorf("got the copy on %v, want it on %v", got, c.want)
			}
			if s.Copying.Error != c.wantError {
				t.Errorf("got error %q, want %q", s.Copying.Error, c.wantError)
			}
		})
	}
}

// Every rehearsal reads from the bucket, and fails without it although a disk has the copy.
func TestRehearsalReadsFromTheBucket(t *testing.T) {
	w := newTestEnv(t, "", "")
	w.reportBucket("s2", "first", fsm.BucketOutage{})
	w.setPassphrase()
	w.recover = func(context.Context, string, *kit.Key, string) error { return nil }

	for week := range 2 {
		w.step() // makes a copy

		got := w.step().Rehearsal
		if got.Storage != "s2" || got.Error != "" {
			t.Errorf("week %d: got rehearsal %+v, want a success with s2", week, got)
		}

		w.advance(7 * 24 * time.Hour)
	}

	w.step()
	w.storages[1].Kill()

	const want = "no storage returned the copy"
	if got := w.step().Rehearsal.Error; !strings.Contains(got, want) {
		t.Errorf("without the bucket: got error %q, want %q", got, want)
	}
}

// A recovered state takes lost storages for online at first. The copy doesn't wait for them after
// the cluster knows better.
func TestCopyGivesUpOnALostStorage(t *testing.T) {
	w := newTestEnv(t, "", "")
	w.setPassphrase()
	recovered := w.state.Now()

	w.storages[1].Kill()
	w.do("plan:members", &command.MarkNode{
		ID:       "s2",
		From:     fsm.Online,
		To:       fsm.Offline,
		LastSeen: table.At(w.now),
	})

	w.keeper.cfg.StorageTimeout = time.Hour
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	_, err := w.keeper.copyState(ctx, recovered, recovered.StateCopies())
	if !errors.Is(err, errNotServing) || ctx.Err() != nil {
		t.Errorf("got error %v and the context's %v, want only %q", err, ctx.Err(), errNotServing)
	}
}

func TestReturningStorageSoonGetsTheCopyThatItHasMissed(t *testing.T) {
	w := newTestEnv(t, "", "")
	w.setPassphrase()
	w.do("user:root", &command.ChangeStateCopies{RehearseEvery: new(time.Duration)})
	markAndStep := func(from, to fsm.NodeStatus) fsm.StateCopies {
		w.do("plan:members", &command.MarkNode{ID: "s2", From: from, To: to})
		w.advance(time.Minute)
		return w.step()
	}

	if s := markAndStep(fsm.Online, fsm.Offline); s.Copying.Error == "" {
		t.Fatalf("without the storage: got %+v, want an error", s)
	}

	whole := markAndStep(fsm.Offline, fsm.Online)
	if len(whole.Copy.Storages) != 2 || whole.Copying.Error != "" {
		t.Errorf("after its return: got %+v, want the copy on both storages", whole)
	}

	markAndStep(fsm.Online, fsm.Offline)
	if s := markAndStep(fsm.Offline, fsm.Online); s.Copy.Name != whole.Copy.Name {
		t.Error("a storage that has missed nothing has caused a copy")
	}
}

func TestCopiesFromTheFutureDisplaceNone(t *testing.T) {
	now := time.Date(2026, 3, 31, 12, 0, 0, 0, time.UTC)
	names := []string{Name(now, 2), Name(now.AddDate(1, 0, 0), 1), Name(now.AddDate(2, 0, 0), 1)}

	if got := expiredCopies(names, fsm.StateCopies{KeepLast: 1, KeepDaily: 1}, true, now); len(got) > 0 {
		t.Errorf("got the expired copies %v, want none", got)
	}
}

func TestCopyFollowsAStorageToItsNewAddress(t *testing.T) {
	w := newTestEnv(t, "")
	w.setPassphrase()
	v := w.state.Now()

	n, _ := v.Nodes.Get(w.storages[0].ID)
	former := *n
	former.Addresses.Storage = testenv.ReserveAddress(t)

	err := w.keeper.onStorage(t.Context(), v, &former, func(ctx context.Context, c *blob.Client) error {
		_, err := c.ListAll(ctx)
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
