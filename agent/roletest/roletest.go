package roletest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"bcm/agent"
	"bcm/fsm"
)

// Subject is a role to test.
type Subject struct {
	Role agent.Role
	// Order returns an order with the given id that succeeds. Orders with different ids must
	// not affect one another.
	Order func(t *testing.T, id string) fsm.Order
	// LongOrder returns an order that runs for at least 10 seconds unless it is stopped.
	LongOrder func(t *testing.T, id string) fsm.Order
	// ReportsProgress requires the role to report progress for orders returned by Order.
	ReportsProgress bool
}

// stepTimeout is the limit for steps that should be short. It is generous because test machines
// may be slow.
const stepTimeout = 60 * time.Second

// Run tests the contract. Each subtest gets a new subject.
func Run(t *testing.T, subject func(t *testing.T) Subject) {
	for name, part := range map[string]func(*testing.T, Subject){
		"name":                       testName,
		"success":                    testSuccess,
		"two at once":                testTwoAtOnce,
		"cancelled before the start": testEndedBefore,
		"cancelled while running":    testEndedInTheMiddle,
		"unknown kind of order":      testUnknownKind,
		"incomplete order":           testIncompleteOrder,
	} {
		t.Run(name, func(t *testing.T) { part(t, subject(t)) })
	}
}

func testName(t *testing.T, s Subject) {
	if !slices.Contains(fsm.Roles(), s.Role.Name()) {
		t.Errorf("%q is not one of %v", s.Role.Name(), fsm.Roles())
	}
}

// progressRecorder collects progress and counts calls after the end.
type progressRecorder struct {
	mu        sync.Mutex
	all       []fsm.Progress
	ended     bool
	lateCalls int
}

func (l *progressRecorder) record(p fsm.Progress) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, p)
	if l.ended {
		l.lateCalls++
	}
}

func (l *progressRecorder) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
}

// runOrder carries out an order and checks what must hold for every order.
func runOrder(ctx context.Context, t *testing.T, r agent.Role, o fsm.Order) (fsm.Outcome, []fsm.Progress, error) {
	t.Helper()
	l := &progressRecorder{}
	out, err := r.Do(ctx, o, l.record)
	l.end()

	if !slices.Contains([]fsm.Status{"", fsm.Succeeded, fsm.Warning, fsm.Failed, fsm.Cancelled}, out.Status) {
		t.Errorf("status %q is not a final status", out.Status)
	}
	if err != nil && (out.Status == fsm.Succeeded || out.Status == fsm.Warning) {
		t.Errorf("status %q with the error %v", out.Status, err)
	}

	t.Cleanup(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.lateCalls > 0 {
			t.Errorf("order %s: %d progress calls after Do returned", o.ID, l.lateCalls)
		}
	})

	return out, l.all, err
}

func checkSucceeded(t *testing.T, out fsm.Outcome, err error) {
	t.Helper()
	if err != nil || !slices.Contains([]fsm.Status{"", fsm.Succeeded, fsm.Warning}, out.Status) {
		t.Errorf("%q %s, error %v", out.Status, out.Error, err)
	}
}

func testSuccess(t *testing.T, s Subject) {
	out, progress, err := runOrder(t.Context(), t, s.Role, s.Order(t, "roletest-1"))
	checkSucceeded(t, out, err)
	if s.ReportsProgress && len(progress) == 0 {
		t.Error("the role reported no progress")
	}

	var last fsm.Progress
	for _, p := range progress {
		if p.Files < 0 || p.Bytes < 0 || p.Bytes < last.Bytes && p.Phase == last.Phase {
			t.Errorf("progress %+v after %+v", p, last)
		}
		if p.TotalBytes > 0 && p.Bytes > p.TotalBytes {
			t.Errorf("more than the total: %+v", p)
		}

		last = p
	}
}

func testTwoAtOnce(t *testing.T, s Subject) {
	var group sync.WaitGroup
	for _, id := range []string{"roletest-1", "roletest-2"} {
		o := s.Order(t, id)
		group.Go(func() {
			out, _, err := runOrder(t.Context(), t, s.Role, o)
			checkSucceeded(t, out, err)
		})
	}

	group.Wait()
}

func testEndedBefore(t *testing.T, s Subject) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(agent.ErrCancelled)
	begin := time.Now()
	out, _, err := runOrder(ctx, t, s.Role, s.LongOrder(t, "roletest-1"))
	if err == nil && out.Status != fsm.Cancelled {
		t.Errorf("status %q without an error", out.Status)
	}
	if took := time.Since(begin); took > stepTimeout {
		t.Errorf("it took %v", took)
	}
}

// testEndedInTheMiddle checks that a role stops soon after its context ends, and can carry out the next order.
func testEndedInTheMiddle(t *testing.T, s Subject) {
	ctx, cancel := context.WithCancelCause(t.Context())
	o := s.LongOrder(t, "roletest-1")
	ended := make(chan error, 1)
	begun := make(chan struct{})
	signalStart := sync.OnceFunc(func() { close(begun) })

	go func() {
		out, err := s.Role.Do(ctx, o, func(fsm.Progress) { signalStart() })
		if err == nil && out.Status != fsm.Cancelled {
			err = errors.New("it ended without an error, status " + string(out.Status))
		} else {
			err = nil
		}

		ended <- err
	}()

	wait := time.NewTimer(3 * time.Second) // a role may report no progress
	defer wait.Stop()

	select {
	case <-begun:
	case <-wait.C:
	}

	cancel(agent.ErrCancelled)
	select {
	case err := <-ended:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(stepTimeout):
		t.Fatal("the role does not stop")
	}

	out, _, err := runOrder(t.Context(), t, s.Role, s.Order(t, "roletest-2"))
	checkSucceeded(t, out, err)
}

func testUnknownKind(t *testing.T, s Subject) {
	o := s.Order(t, "roletest-1")
	o.Kind = "make-coffee"
	out, _, err := runOrder(t.Context(), t, s.Role, o)
	if err == nil && out.Status != fsm.Failed {
		t.Errorf("the role accepted it: %+v", out)
	}
}

// testIncompleteOrder checks that an incomplete order causes an error, not a panic: newer managers
// may send orders in a form that this version doesn't know.
func testIncompleteOrder(t *testing.T, s Subject) {
	for _, kind := range []fsm.OrderKind{fsm.BackupOrder, fsm.RestoreOrder, fsm.VerifyOrder, fsm.ForgetOrder} {
		out, _, err := runOrder(t.Context(), t, s.Role, fsm.Order{
			ID:      "roletest-" + string(kind),
			Kind:    kind,
			Role:    s.Role.Name(),
			Attempt: 1,
		})
		if err == nil && out.Status != fsm.Failed {
			t.Errorf("%s: the role accepted it: %+v", kind, out)
		}
	}
}
