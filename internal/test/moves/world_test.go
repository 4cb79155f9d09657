package moves_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
	"bcm/internal/test/sesamgrid"
)

// setting says how the servers of a world are made.
type setting struct {
	seed   uint64 // 0 gives the plain servers of the fixed histories
	strict string // the names of the strict servers, such as "AB"
}

// world is a cluster with the servers A and B. The client erp is on A.
type world struct {
	setting
	t      *testing.T
	random *rand.Rand
	state  *machine.FSM

	mu      sync.Mutex // the history holds it, except while time passes
	index   uint64
	a, b    *server
	servers map[string]*server
	leader  *leader
	outage  time.Duration      // between the next two leaders
	onCall  func(c call) fault // may be nil
	history []string
	records
}

// live runs a history in a new world, and prints it if it fails.
func live(t *testing.T, s setting, history func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{
			setting: s,
			t:       t,
			random:  rand.New(rand.NewPCG(s.seed, 0)),
			state:   machine.New(hclog.NewNullLogger()),
			servers: make(map[string]*server),
		}

		w.mu.Lock()
		defer w.mu.Unlock()

		var leaders sync.WaitGroup
		t.Cleanup(func() {
			if leaders.Wait(); t.Failed() {
				t.Logf("history of %+v:\n%s", s, strings.Join(w.history, "\n"))
			}
		})

		w.initCluster()
		leaders.Go(func() { w.lead(t.Context()) })
		w.fill()
		history(w)
	})
}

// liveEach runs each history with the plain servers.
func liveEach(t *testing.T, histories map[string]func(*world)) {
	for name, history := range histories {
		t.Run(name, func(t *testing.T) { live(t, setting{}, history) })
	}
}

func (w *world) initCluster() {
	check(w.apply("system:init", sesamgrid.InitCommand("chief", fsm.Version)))
	check(w.apply("plan:members", &command.MarkNode{ID: "m1", From: fsm.Joining, To: fsm.Online}))
}

func (w *world) apply(by string, cmd fsm.Command) error {
	e := must(machine.NewEntry(context.Background(), by, cmd))
	w.index, e.At = w.index+1, table.At(time.Now())
	_, err := must(w.state.Replay(w.index, e)).At(0)
	w.expect(err == nil || fsm.CodeOf(err) != fsm.Internal, "%T: %v", cmd, err)

	return err
}

// try applies a person's command.
func (w *world) try(cmd fsm.Command) error {
	err := w.apply("user:chief", cmd)
	w.logf("%T %+[1]v: %v", cmd, err)
	return err
}

func (w *world) run(cmd fsm.Command) {
	w.t.Helper()
	w.accept(w.try(cmd))
}

func (w *world) accept(err error) {
	if w.t.Helper(); err != nil {
		w.t.Fatalf("refused: %v", err)
	}
}

func (w *world) pass(d time.Duration) {
	w.mu.Unlock()
	defer w.mu.Lock()
	time.Sleep(d)
}

// restart replaces the leader, and waits until the new one has read all lists.
func (w *world) restart(outage time.Duration) {
	w.outage = outage
	w.leader.kill()
	w.pass(outage)
	w.rest()
}

// notice waits until the present leader has read all lists.
func (w *world) notice() {
	w.pass(4 * sesamgrid.ReadInterval)
	w.rest()
}

// rest waits until bcm can do no more by itself.
func (w *world) rest() {
	for start, index := time.Now(), uint64(0); index != w.index || w.isBusy(); w.pass(2 * time.Second) {
		if index = w.index; time.Since(start) > 20*time.Minute {
			w.t.Fatalf("bcm doesn't come to rest: %+v", w.status())
		}
	}
}

func (w *world) isBusy() bool {
	v := w.state.Now()
	for s := range v.Servers.All() {
		if s.Reachable() != w.servers[s.ID].diedAt.IsZero() {
			return true
		}
	}

	for j := range v.Jobs.All() {
		if !j.Status.Ended() && sesamclient.IsReached(v.Tables, j.Server) {
			return true
		}
	}

	for m := range v.ClientMoves.All() {
		if sesamclient.NextOf(v.Tables, m).Do != "" {
			return true
		}
	}

	return false
}

func (w *world) logf(format string, args ...any) {
	line := strings.NewReplacer(`\"`, "", `"`, "").Replace(fmt.Sprintf(format, args...))
	w.history = append(w.history, time.Now().Format("04:05.000 ")+line)
}

func (w *world) expect(ok bool, format string, args ...any) {
	if !ok {
		w.t.Helper()
		w.t.Errorf(format, args...)
		w.logf("(wrong)")
	}
}

func (w *world) expectText(got any, part string) {
	w.t.Helper()
	w.expect(strings.Contains(fmt.Sprint(got), part), "got %v; want %q in it", got, part)
}

func (w *world) expectSame(what string, got, want any) {
	w.t.Helper()
	w.expect(fmt.Sprint(got) == fmt.Sprint(want), "%s: got %v; want %v", what, got, want)
}

// check is for faults of the test itself, in any goroutine.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
