package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// Entries that are proposed at the same time share log records.
func TestEntriesAreCoalesced(t *testing.T) {
	n, _ := newTestCluster(t).startSingle(t)
	before := n.raft.LastIndex()
	const writers, each = 64, 10
	var all sync.WaitGroup

	var failed atomic.Int64
	for i := range writers {
		all.Go(func() {
			for j := range each {
				_, err := n.Apply(context.Background(), "system:test", &command.PutSetting{
					Name:  fmt.Sprintf("k.%d.%d", i, j),
					Value: []byte("v"),
				})
				if err != nil {
					failed.Add(1)
				}
			}
		})
	}

	all.Wait()
	records := n.raft.LastIndex() - before
	t.Logf("%d entries in %d records", writers*each, records)

	if failed.Load() > 0 || records > writers*each/4 {
		t.Errorf("%d entries took %d records, %d failed", writers*each, records, failed.Load())
	}
	if got := n.state.Now().Settings.Len(); got < writers*each {
		t.Errorf("%d settings", got)
	}
}

// The time of entries never goes back, even if the clock does. Here, the last entry is from a
// clock that was an hour ahead.
func TestTimeNeverGoesBack(t *testing.T) {
	n, _ := newTestCluster(t).startSingle(t)
	put := &command.PutSetting{Name: "k", Value: []byte("v")}
	e, err := machine.NewEntry(context.Background(), "system:test", put)
	if err != nil {
		t.Fatal(err)
	}

	e.At = table.At(time.Now().Add(time.Hour))
	data, err := fsm.EncodeBatch([]fsm.Entry{e})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.raft.Apply(data, time.Second).Error(); err != nil {
		t.Fatal(err)
	}

	result, err := n.Apply(context.Background(), "system:test", put)
	if err != nil {
		t.Fatal(err)
	}

	row, _ := n.state.Now().Settings.Get(put.Name)
	if row.Index != result.Index || row.UpdatedAt < e.At {
		t.Errorf("the change has time %v after %v", row.UpdatedAt, e.At)
	}
}

func TestApplyRefusesInvalidEntries(t *testing.T) {
	n, _ := newTestCluster(t).startSingle(t)
	_, err := n.Apply(context.Background(), "system:test", &command.PutSetting{
		Name:  "large",
		Value: make([]byte, maxEntryBytes+1),
	})
	if fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("an entry that is too large: %v", err)
	}
	if err := n.checkEntry(fsm.Entry{Kind: "from.the.future"}); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("an unknown kind: %v", err)
	}
	if n.state.Now().Setting("large") != nil {
		t.Error("the entry that is too large was applied")
	}

	wrong := fsm.Entry{Kind: "setting.put", By: "system:test", Body: []byte{0xa1, 0x64, 'n', 'a', 'm', 'e', 0x07}}
	if err := n.checkEntry(wrong); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("a body of another kind: %v", err)
	}

	body := []byte{0xa0}
	for range 20 {
		body = append([]byte{0x81}, body...)
	}

	err = n.checkEntry(fsm.Entry{Kind: "setting.put", By: "system:test", Body: body})
	if fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("a body that is nested too deeply: %v", err)
	}

	_, err = n.Apply(context.Background(), "system:test", &command.CreateSchedule{
		ID:   "s1",
		Name: "nightly",
		Cron: "0 1 * * *",
	})
	if err != nil {
		t.Errorf("afterwards: %v", err)
	}

	_, err = n.Apply(context.Background(), "system:test", &command.CreateSchedule{
		ID:   "s2",
		Name: "Nightly",
		Cron: "0 1 * * *",
	})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a name that looks like another one: %v", err)
	}

	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := n.View(ctx, fsm.AtLeast(1<<40)); fsm.CodeOf(err) != fsm.Unavailable {
		t.Errorf("waiting for an index that is never reached: %v", err)
	}
}

func TestOrdersOpenPasswords(t *testing.T) {
	w := newTestCluster(t)
	n, _ := w.startSingle(t)
	sealed := pki.Seal(w.key, "repository/r1", []byte("open sesame"))
	o := fsm.Orders{
		Items: []fsm.Order{{ID: "a"}, {ID: "b", Repository: &fsm.RepositoryAccess{Namespace: "r1", Sealed: sealed}}},
	}
	if err := unsealOrders(n.cfg.Key, o); err != nil {
		t.Fatal(err)
	}

	r := o.Items[1].Repository
	if r.Password != "open sesame" || r.Sealed != nil {
		t.Errorf("%+v", r)
	}

	secret := fsm.OpenSecret{Name: "PGPASSWORD", ID: "s1", Sealed: pki.Seal(w.key, "command/s1", []byte("word"))}
	o.Items[0].Commands = &fsm.CommandAccess{Secrets: []fsm.OpenSecret{secret}}
	err := unsealOrders(n.cfg.Key, o)
	if err != nil || o.Items[0].Commands.Secrets[0].Value != "word" {
		t.Errorf("%+v, %v", o.Items[0].Commands, err)
	}

	o.Items[1].Repository = &fsm.RepositoryAccess{Namespace: "r2", Sealed: sealed}
	if err := unsealOrders(n.cfg.Key, o); !errors.Is(err, pki.ErrSealed) {
		t.Errorf("a password of another repository: %v", err)
	}
}

func TestAddRequestID(t *testing.T) {
	for by, want := range map[string]bool{
		"user:ada":    true,
		"system:join": true,
		"node:n1":     false,
		"plan:place":  false,
	} {
		e := fsm.Entry{Kind: "k", By: by}
		addRequestID(&e)
		if (e.ID != "") != want || (len(e.Sum) > 0) != want {
			t.Errorf("%s: id %q", by, e.ID)
		}
	}

	e := fsm.Entry{
		Kind: "k",
		By:   "user:ada",
		ID:   "mine",
		Sum:  []byte("s"),
	}

	addRequestID(&e)
	if e.ID != "mine" || string(e.Sum) != "s" {
		t.Errorf("the given id was replaced: %+v", e)
	}
}

// A leader that is still reading its log does not refuse a manager for good, since it may not
// know yet that the manager is a member.
func TestNewLeaderRefusesNobodyForGood(t *testing.T) {
	w := newTestCluster(t)
	n, _ := w.startSingle(t)
	h, _ := w.holder(t, pki.Manager, "m2", fsm.RoleManager) // has a certificate, but never joined
	stranger := rpc.Peer{Identity: h.Identity(), Certificate: h.Certificate()}
	eventually(t, "it has read its log", func() bool { return fsm.CodeOf(n.requireLeader(stranger)) == fsm.Denied })
	term := n.leader.ReadyTerm.Swap(0)
	defer n.leader.ReadyTerm.Store(term)

	if _, elsewhere := errors.AsType[*rpc.LeaderError](n.requireLeader(stranger)); !elsewhere {
		t.Errorf("refused for good: %v", n.requireLeader(stranger))
	}
}
