package agent

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
)

// fakeCluster is a fake cluster.
type fakeCluster struct {
	mu        sync.Mutex
	epoch     uint64
	index     uint64
	version   uint64
	formats   int
	items     []fsm.Order
	reports   []fsm.Command
	progress  []fsm.Progress
	folders   []fsm.FolderRequest // sent with the orders
	answers   []fsm.FolderAnswer
	reportErr error // returned by Report
	ordersErr error // returned by Orders
	changed   chan struct{}
}

func newFakeCluster() *fakeCluster {
	return &fakeCluster{
		changed: make(chan struct{}),
		index:   10,
		version: 1,
		formats: fsm.Version,
	}
}

// order sets the node's orders.
func (c *fakeCluster) order(items ...fsm.Order) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.items = items
	c.version++
	c.index++
	close(c.changed)
	c.changed = make(chan struct{})
}

func (c *fakeCluster) set(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

func (c *fakeCluster) Orders(ctx context.Context, _ string, after uint64) (fsm.Orders, error) {
	c.mu.Lock()
	changed, same := c.changed, after == c.version
	c.mu.Unlock()

	if same {
		t := time.NewTimer(3 * time.Second)
		defer t.Stop()
		select {
		case <-changed:
		case <-t.C:
		case <-ctx.Done():
			return fsm.Orders{}, ctx.Err()
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	return fsm.Orders{
		Version: c.version,
		Epoch:   c.epoch,
		Index:   c.index,
		Items:   c.items,
		Folders: c.folders,
		Formats: c.formats,
	}, c.ordersErr
}

func (c *fakeCluster) Report(_ context.Context, _ string, cmd fsm.Command) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.reportErr != nil {
		return c.reportErr
	}

	c.reports = append(c.reports, cmd)
	return nil
}

func (c *fakeCluster) Progress(_ context.Context, _ string, p []fsm.Progress) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.progress = append(c.progress, p...)
	return nil
}

func (c *fakeCluster) AnswerFolder(_ context.Context, _ string, a fsm.FolderAnswer) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answers = append(c.answers, a)
	return nil
}

// reported returns the commands reported so far.
func (c *fakeCluster) reported() []fsm.Command {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]fsm.Command(nil), c.reports...)
}

// finishes returns the results reported for a run.
func (c *fakeCluster) finishes(id string) (list []*command.FinishBackup) {
	for _, cmd := range c.reported() {
		f, ok := cmd.(*command.FinishBackup)
		if ok && f.ID == id {
			list = append(list, f)
		}
	}

	return list
}

// fakeRole is a role whose behaviour is a function of the test.
type fakeRole struct {
	mu    sync.Mutex
	did   []fsm.Order
	alive int
	most  int // running at the same time
	do    func(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error)
}

func (s *fakeRole) Name() string { return fsm.RoleBackupManager }

func (s *fakeRole) Do(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	s.mu.Lock()
	s.did = append(s.did, o)
	s.alive++
	s.most = max(s.most, s.alive)
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		s.alive--
		s.mu.Unlock()
	}()

	if s.do == nil {
		return fsm.Outcome{Snapshot: "snap-" + o.ID}, nil
	}

	return s.do(ctx, o, progress)
}

func (s *fakeRole) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.did)
}

// until returns a role that works until its context ends or the channel is closed.
func until(free <-chan struct{}) *fakeRole {
	return &fakeRole{do: func(ctx context.Context, o fsm.Order, _ func(fsm.Progress)) (fsm.Outcome, error) {
		select {
		case <-ctx.Done():
			return fsm.Outcome{}, ctx.Err()
		case <-free:
			return fsm.Outcome{Snapshot: "snap-" + o.ID}, nil
		}
	}}
}

// launch runs an agent in dir until stop is called.
func launch(t *testing.T, dir string, cluster Cluster, roles ...Role) (a *Agent, stop func()) {
	t.Helper()
	a, err := New(Config{
		Node:    "n1",
		Dir:     dir,
		Cluster: cluster,
		Roles:   roles,
		Log:     hclog.NewNullLogger(),
	})
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()

	return a, sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

func backup(id string, attempt int32) fsm.Order {
	return fsm.Order{
		ID:      id,
		Kind:    fsm.BackupOrder,
		Role:    fsm.RoleBackupManager,
		Attempt: attempt,
		Fence:   fsm.Fence{Index: uint64(100 + attempt)},
	}
}

// advance advances the bubble's clock by d and waits until all goroutines are blocked.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
